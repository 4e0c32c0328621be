package io.tidemark.entities.internal.journal;

import akka.actor.AbstractActor;
import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.Terminated;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.persistence.DeleteMessagesFailure;
import akka.persistence.DeleteMessagesSuccess;
import akka.persistence.JournalProtocol;
import akka.persistence.JournalProtocol.DeleteMessagesTo;
import akka.persistence.JournalProtocol.ReplayMessages;
import akka.persistence.JournalProtocol.WriteMessages;
import akka.persistence.Persistence;
import com.typesafe.config.Config;
import io.tidemark.client.internal.FailureCauses;
import io.tidemark.cluster.internal.journal.EntityHeads;
import io.tidemark.cluster.internal.journal.StoredEvent;
import io.tidemark.cluster.internal.journal.store.EntityIncarnation;
import io.tidemark.cluster.internal.journal.store.EventReplay;
import io.tidemark.entities.internal.failover.CustomDispatchers;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Akka's journal plugin. It keeps the order of each entity's calls, and runs none of the
 * application's code itself. It is no {@code AsyncWriteJournal}, which orders the replies to all
 * entities: one slow write would stop them all.
 */
public final class JournalPlugin extends AbstractActor {
  public static final String ID = "tidemark.entities.journal";

  /** The names of a migration's actors begin with it. They can read a closed journal. */
  public static final String MIGRATION = "tidemark-migration-";

  /** Akka's replay has no back-pressure. So the next page waits while so many are queued. */
  private static final int MAX_QUEUED_PAGES = 4;

  private static final Duration QUEUE_CHECK = Duration.ofMillis(10);

  private final ActorSystem<?> system = Adapter.toTyped(context().system());
  private final boolean publishes =
      system.settings().config().hasPath("akka.persistence.publish-plugin-commands")
          && system.settings().config().getBoolean("akka.persistence.publish-plugin-commands");
  private final PerEntitySequencer order = new PerEntitySequencer();
  private final JournalStores stores;
  private final PersistentEventConverter format;

  /** Made by Akka. */
  public JournalPlugin(Config settings, String pluginId) {
    stores = JournalStores.of(system, pluginId);
    format =
        new PersistentEventConverter(
            new PayloadSerialization(system),
            Persistence.get(system).adaptersFor(pluginId, settings.atPath(pluginId)));
  }

  @Override
  public void preStart() {
    FatalFailureMonitor.get(context().system()).watch(self());
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .match(WriteMessages.class, this::write)
        .match(ReplayMessages.class, this::replay)
        .match(DeleteMessagesTo.class, this::delete)
        .match(Terminated.class, it -> stores.incarnations().remove(it.actor()))
        .build();
  }

  private EntityIncarnation begin(ActorRef actor, String persistenceId) {
    CustomDispatchers.entityStarts(actor);
    EntityIncarnation fresh = new EntityIncarnation(persistenceId);
    stores.incarnations().put(getContext().watch(actor), fresh);
    return fresh;
  }

  private void write(WriteMessages request) {
    WriteBatch batch = new WriteBatch(request);
    String id = batch.persistenceId();
    EntityIncarnation known = stores.incarnations().get(request.persistentActor());
    boolean continues = known != null && (id == null || id.equals(known.persistenceId()));
    EntityIncarnation writer =
        continues ? known : begin(request.persistentActor(), id == null ? "" : id);
    ActorRef self = self();
    // The actor sends its next batch after the first reply, so the replies are in the order, too.
    CompletionStage<?> written =
        order.run(
            writer.persistenceId(),
            () ->
                stores
                    .callAsync(it -> batch.store(it.events(), writer, format))
                    .whenComplete((done, failure) -> batch.reply(failure, self)));
    stores.writes().track(writer.persistenceId(), written);
  }

  private void delete(DeleteMessagesTo request) {
    String id = request.persistenceId();
    long to = request.toSequenceNr();
    long since = stores.since(request.persistentActor(), id);
    // It follows the earlier writes. Later ones wait only until "all" is a number below theirs.
    CompletionStage<?> deleted =
        stores
            .call(
                order,
                id,
                it ->
                    to == Long.MAX_VALUE
                        ? it.events().head(id).thenApply(StreamHead::number)
                        : CompletableFuture.completedFuture(to))
            .thenCompose(last -> stores.call(it -> it.events().delete(id, last, since)));
    stores.writes().track(id, deleted);
    deleted
        .handle(
            (done, failure) ->
                failure == null
                    ? new DeleteMessagesSuccess(to)
                    : new DeleteMessagesFailure(FailureCauses.cause(failure), to))
        .thenAccept(reply -> request.persistentActor().tell(reply, ActorRef.noSender()))
        .thenRun(() -> publish(request));
  }

  private void replay(ReplayMessages request) {
    String id = request.persistenceId();
    long from = request.fromSequenceNr();
    RecoveryAttempt recovery = RecoveryPermitsMailbox.recoveryOf(system, request.persistentActor());
    EntityIncarnation actor = begin(request.persistentActor(), id);
    boolean onlyReads = request.persistentActor().path().name().startsWith(MIGRATION);
    Optional<EntityHeads> known = recovery.validHeads(id, stores.writes());
    stores
        .read(
            order,
            id,
            it ->
                onlyReads
                    ? it.events().head(id)
                    : recovery.withoutPermit(actor.recover(it.events(), from - 1, known)))
        .thenCompose(
            head ->
                stores
                    .call(
                        it ->
                            deliver(
                                request,
                                recovery,
                                it.events().replay(id, head, from, request.toSequenceNr()),
                                request.max(),
                                Integer.MAX_VALUE))
                    .thenApply(done -> head.number()))
        .handle(
            (highest, failure) ->
                failure == null
                    ? new JournalProtocol.RecoverySuccess(highest)
                    : new JournalProtocol.ReplayMessagesFailure(FailureCauses.cause(failure)))
        .thenAccept(recovery::tell)
        .thenRun(() -> publish(request));
  }

  private void publish(Object request) {
    if (publishes) {
      system.classicSystem().eventStream().publish(request);
    }
  }

  /** Passes the pages of a replay to the recovering actor. */
  private CompletionStage<Void> deliver(
      ReplayMessages request,
      RecoveryAttempt recovery,
      EventReplay replay,
      long max,
      int maxQueued) {
    if (max <= 0 || !replay.hasNext() || recovery.hasEnded()) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> room = new CompletableFuture<>();
    awaitRoom(request.persistentActor(), maxQueued, room);
    return room.thenCompose(done -> replay.next())
        .thenCompose(
            events ->
                recovery
                    .requireNoGap(
                        request.persistenceId(), request.fromSequenceNr(), replay.deletedTo())
                    .thenApply(done -> events))
        .thenComposeAsync(
            events ->
                send(request, recovery, events, max)
                    .thenCompose(
                        done ->
                            deliver(
                                request,
                                recovery,
                                replay,
                                max - events.size(),
                                MAX_QUEUED_PAGES * Math.max(1, events.size()))),
            stores.serializers());
  }

  private CompletionStage<Void> send(
      ReplayMessages request, RecoveryAttempt recovery, List<StoredEvent> events, long max) {
    CompletionStage<Void> sent = CompletableFuture.completedFuture(null);
    for (StoredEvent event : events.subList(0, (int) Math.min(max, events.size()))) {
      // A failure must not overtake the earlier events.
      var read =
          CompletableFuture.completedFuture(event)
              .thenCompose(it -> format.replayed(request.persistenceId(), it));
      sent =
          sent.thenAcceptBoth(
              read,
              (done, all) ->
                  all.forEach(it -> recovery.tell(new JournalProtocol.ReplayedMessage(it))));
    }
    return sent;
  }

  private void awaitRoom(ActorRef actor, int maxQueued, CompletableFuture<Void> room) {
    if (actor instanceof ActorRefWithCell local
        && local.underlying().numberOfMessages() > maxQueued) {
      system
          .scheduler()
          .scheduleOnce(
              QUEUE_CHECK, () -> awaitRoom(actor, maxQueued, room), system.executionContext());
    } else {
      room.complete(null);
    }
  }
}
