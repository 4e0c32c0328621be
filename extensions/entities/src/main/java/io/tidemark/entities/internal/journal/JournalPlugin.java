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
import io.tidemark.entities.internal.failover.CustomDispatchers;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.store.EntityIncarnation;
import io.tidemark.internal.entityjournal.store.EventReplay;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The Akka Persistence journal plugin that writes, replays and deletes events in Tidemark's
 * replicated log.
 *
 * <p>It implements Akka's journal protocol directly. The usual base class, {@code
 * AsyncWriteJournal}, sends the write replies for all entities in one global order, so a single
 * partition without a leader would stall every entity on the node. This actor preserves the order
 * only for each entity. Serializers and event adapters run on other threads, because they may
 * block.
 */
public final class JournalPlugin extends AbstractActor {
  public static final String ID = JournalPluginSettings.DEFAULT_PLUGIN;

  /**
   * The name prefix of a journal migration's actors. They may replay from a journal that the
   * migration has closed to entities.
   */
  public static final String MIGRATION = "tidemark-migration-";

  /** Akka's replay has no backpressure, so it pauses while this many pages wait in the mailbox. */
  private static final int MAX_QUEUED_PAGES = 4;

  private static final Duration QUEUE_CHECK = Duration.ofMillis(10);

  private final ActorSystem<?> system = Adapter.toTyped(context().system());
  private final boolean publishes =
      system.settings().config().hasPath("akka.persistence.publish-plugin-commands")
          && system.settings().config().getBoolean("akka.persistence.publish-plugin-commands");
  private final PerEntitySequencer sequencer = new PerEntitySequencer();
  private final JournalStores stores;
  private final PersistentEventConverter converter;

  /** Called by Akka through reflection. */
  public JournalPlugin(Config settings, String pluginId) {
    stores =
        JournalStores.of(
            system, JournalPluginSettings.of(system.settings().config(), settings, pluginId));
    converter =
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

  private EntityIncarnation newIncarnation(ActorRef actor, String persistenceId) {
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
        continues ? known : newIncarnation(request.persistentActor(), id == null ? "" : id);
    ActorRef self = self();
    // The actor can send its next batch after the first reply. Replying inside the sequenced task
    // keeps the replies to two batches from interleaving.
    CompletionStage<?> written =
        sequencer.run(
            writer.persistenceId(),
            () ->
                stores
                    .callAsync(started -> batch.store(started.events(), writer, converter))
                    .whenComplete((done, failure) -> batch.reply(failure, self)));
    stores.writes().track(writer.persistenceId(), written);
  }

  private void delete(DeleteMessagesTo request) {
    String id = request.persistenceId();
    long to = request.toSequenceNr();
    long since = stores.since(request.persistentActor(), id);
    // The deletion waits for earlier writes. Later writes wait only until "delete all" has been
    // resolved to a sequence number, so that they are not deleted too.
    CompletionStage<?> deleted =
        stores
            .call(
                sequencer,
                id,
                started ->
                    to == Long.MAX_VALUE
                        ? started.events().head(id).thenApply(StreamHead::number)
                        : CompletableFuture.completedFuture(to))
            .thenCompose(last -> stores.call(started -> started.events().delete(id, last, since)));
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
    EntityIncarnation actor = newIncarnation(request.persistentActor(), id);
    boolean onlyReads = request.persistentActor().path().name().startsWith(MIGRATION);
    Optional<EntityHeads> known = recovery.validHeads(id, stores.writes());
    stores
        .read(
            sequencer,
            id,
            started ->
                onlyReads
                    ? started.events().head(id)
                    : recovery.withoutPermit(actor.recover(started.events(), from - 1, known)))
        .thenCompose(
            head ->
                stores
                    .call(
                        started ->
                            deliver(
                                request,
                                recovery,
                                started.events().replay(id, head, from, request.toSequenceNr()),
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
      // Capture a deserialization error in the stage instead of throwing it, so that the actor
      // receives the earlier events before the failure.
      var read =
          CompletableFuture.completedFuture(event)
              .thenCompose(it -> converter.replayed(request.persistenceId(), it));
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
