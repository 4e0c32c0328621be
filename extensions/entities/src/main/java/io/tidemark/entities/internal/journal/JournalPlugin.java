package io.tidemark.entities.internal.journal;

import org.jspecify.annotations.Nullable;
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

  /** How many pages of events may wait in a recovering actor's mailbox before the replay pauses. Akka's replay protocol has no backpressure of its own. */
  private static final int MAX_QUEUED_PAGES = 4;

  private static final Duration QUEUE_CHECK = Duration.ofMillis(10);

  private final ActorSystem<?> system = Adapter.toTyped(context().system());
  private final boolean publishes =
      system.settings().config().hasPath("akka.persistence.publish-plugin-commands")
          && system.settings().config().getBoolean("akka.persistence.publish-plugin-commands");
  private final PerEntitySequencer sequencer = new PerEntitySequencer();
  private final JournalStores stores;
  private final PersistentEventConverter converter;

  /** Creates the plugin from its configuration. Akka calls this constructor through reflection. */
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

  /** Begins to track the sequence numbers of a persistent actor that has started or restarted, until the actor terminates. */
  private EntityIncarnation newIncarnation(ActorRef actor, String persistenceId) {
    CustomDispatchers.entityStarts(actor);
    EntityIncarnation fresh = new EntityIncarnation(persistenceId);
    stores.incarnations().put(getContext().watch(actor), fresh);
    return fresh;
  }

  /**
 * Returns the tracked sequence numbers of a writing actor, and begins to track them if the actor has not recovered this entity.
 *
 * @param persistenceId null for a request without events, which does not name its entity
 */
private EntityIncarnation incarnationOf(ActorRef actor, @Nullable String persistenceId) {
EntityIncarnation current = stores.incarnations().get(actor);
if (current != null && (persistenceId == null || persistenceId.equals(current.persistenceId()))) { return current; }
return newIncarnation(actor, persistenceId == null ? "" : persistenceId);
}

private void write(WriteMessages request) {
WriteBatch batch = new WriteBatch(request);
EntityIncarnation writer = incarnationOf(request.persistentActor(), batch.persistenceId());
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
                started -> {
if (to == Long.MAX_VALUE) { return started.events().head(id).thenApply(StreamHead::number); }
return CompletableFuture.completedFuture(to);
})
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
            started -> {
if (onlyReads) { return started.events().head(id); }
return recovery.withoutPermit(actor.recover(started.events(), from - 1, known));
})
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

  /** Publishes a handled request on the event stream if {@code akka.persistence.publish-plugin-commands} is enabled, as Akka's plugin tests require. */
  private void publish(Object request) {
    if (publishes) {
      system.classicSystem().eventStream().publish(request);
    }
  }

  /**
   * Reads the remaining pages of a replay, and sends their events to the recovering actor.
   *
   * @param maxQueued the next page is read only when the actor's mailbox has at most this many messages
   */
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

  /** Deserializes up to {@code max} events of one page, and sends them to the recovering actor in order. */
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

  /** Polls the actor's mailbox, and completes {@code room} when it has at most {@code maxQueued} messages. */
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
