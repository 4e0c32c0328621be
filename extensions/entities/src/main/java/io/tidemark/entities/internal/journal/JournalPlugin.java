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
import io.tidemark.failover.internal.CustomDispatchers;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.store.EntityIncarnation;
import io.tidemark.internal.entityjournal.store.EventReplay;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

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
   * How many pages of events may wait in a recovering actor's mailbox before the replay pauses.
   * Akka's replay protocol has no backpressure of its own.
   */
  private static final int MAX_QUEUED_PAGES = 4;

  private static final Duration MAILBOX_POLL_INTERVAL = Duration.ofMillis(10);

  private final ActorSystem<?> system = Adapter.toTyped(context().system());
  private final boolean publishesCommands =
      system.settings().config().hasPath("akka.persistence.publish-plugin-commands")
          && system.settings().config().getBoolean("akka.persistence.publish-plugin-commands");
  private final PerEntitySequencer sequencer = new PerEntitySequencer();
  private final MemoryAccount keptPages =
      MemoryBudgetExtension.of(system).open(MemoryCategory.READS, "recoveries");
  private final ReplayMemory replayMemory = new ReplayMemory(keptPages);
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
  public void postStop() {
    keptPages.close();
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .match(WriteMessages.class, this::onWriteMessages)
        .match(ReplayMessages.class, this::onReplayMessages)
        .match(DeleteMessagesTo.class, this::onDeleteMessagesTo)
        .match(Terminated.class, it -> stores.incarnations().remove(it.actor()))
        .build();
  }

  /**
   * Begins to track the sequence numbers of a persistent actor that has started or restarted, until
   * the actor terminates.
   */
  private EntityIncarnation newIncarnation(ActorRef actor, String persistenceId) {
    CustomDispatchers.registerIfEntity(actor);
    EntityIncarnation incarnation = new EntityIncarnation(persistenceId);
    stores.incarnations().put(getContext().watch(actor), incarnation);
    return incarnation;
  }

  /**
   * Returns the tracked sequence numbers of a writing actor, and begins to track them if the actor
   * has not recovered this entity.
   *
   * @param persistenceId null for a request without events, which does not name its entity
   */
  private EntityIncarnation incarnationOf(ActorRef actor, @Nullable String persistenceId) {
    EntityIncarnation current = stores.incarnations().get(actor);
    if (current != null
        && (persistenceId == null || persistenceId.equals(current.persistenceId()))) {
      return current;
    }
    return newIncarnation(actor, persistenceId == null ? "" : persistenceId);
  }

  private void onWriteMessages(WriteMessages request) {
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
                    .whenComplete((done, failure) -> batch.sendReplies(failure, self)));
    stores.writeTracker().track(writer.persistenceId(), written);
  }

  private void onDeleteMessagesTo(DeleteMessagesTo request) {
    String persistenceId = request.persistenceId();
    long toSequenceNr = request.toSequenceNr();
    long stateOffset = stores.stateOffsetOf(request.persistentActor(), persistenceId);
    // The deletion waits for earlier writes. Later writes wait only until "delete all" has been
    // resolved to a sequence number, so that they are not deleted too.
    CompletionStage<?> deleted =
        stores
            .callAsyncInOrder(
                sequencer,
                persistenceId,
                started -> {
                  if (toSequenceNr == Long.MAX_VALUE) {
                    return started
                        .events()
                        .readHead(persistenceId)
                        .thenApply(StreamHead::sequenceNr);
                  }
                  return CompletableFuture.completedFuture(toSequenceNr);
                })
            .thenCompose(
                lastSequenceNr ->
                    stores.call(
                        started ->
                            started.events().delete(persistenceId, lastSequenceNr, stateOffset)));
    stores.writeTracker().track(persistenceId, deleted);
    deleted
        .handle(
            (done, failure) ->
                failure == null
                    ? new DeleteMessagesSuccess(toSequenceNr)
                    : new DeleteMessagesFailure(FailureCauses.unwrap(failure), toSequenceNr))
        .thenAccept(reply -> request.persistentActor().tell(reply, ActorRef.noSender()))
        .thenRun(() -> publishIfEnabled(request));
  }

  private void onReplayMessages(ReplayMessages request) {
    String persistenceId = request.persistenceId();
    long fromSequenceNr = request.fromSequenceNr();
    RecoveryAttempt recovery = RecoveryPermitsMailbox.recoveryOf(system, request.persistentActor());
    EntityIncarnation incarnation = newIncarnation(request.persistentActor(), persistenceId);
    Optional<EntityHeads> cachedHeads = recovery.validHeads(persistenceId, stores.writeTracker());
    stores
        .callInOrder(
            sequencer,
            persistenceId,
            started ->
                recovery.lendPermitDuring(
                    incarnation.recover(started.events(), fromSequenceNr - 1, cachedHeads)))
        .thenCompose(
            head ->
                stores
                    .call(
                        started ->
                            replayMemory.run(
                                started
                                    .events()
                                    .replay(
                                        persistenceId,
                                        head,
                                        fromSequenceNr,
                                        request.toSequenceNr()),
                                replay ->
                                    replayPages(
                                        request,
                                        recovery,
                                        replay,
                                        request.max(),
                                        Integer.MAX_VALUE)))
                    .thenApply(done -> head.sequenceNr()))
        .handle(
            (highestSequenceNr, failure) ->
                failure == null
                    ? new JournalProtocol.RecoverySuccess(highestSequenceNr)
                    : new JournalProtocol.ReplayMessagesFailure(FailureCauses.unwrap(failure)))
        .thenAccept(recovery::tell)
        .thenRun(() -> publishIfEnabled(request));
  }

  /**
   * Publishes a handled request on the event stream if {@code
   * akka.persistence.publish-plugin-commands} is enabled, as Akka's plugin tests require.
   */
  private void publishIfEnabled(Object request) {
    if (publishesCommands) {
      system.classicSystem().eventStream().publish(request);
    }
  }

  /**
   * Reads the remaining pages of a replay, and sends their events to the recovering actor.
   *
   * @param maxQueuedMessages the next page is read only when the actor's mailbox has at most this
   *     many messages
   */
  private CompletionStage<Void> replayPages(
      ReplayMessages request,
      RecoveryAttempt recovery,
      EventReplay replay,
      long maxEvents,
      int maxQueuedMessages) {
    if (maxEvents <= 0 || !replay.hasNext() || recovery.hasEnded()) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> mailboxDrained = new CompletableFuture<>();
    awaitMailboxDrained(request.persistentActor(), maxQueuedMessages, mailboxDrained);
    return mailboxDrained
        .thenCompose(done -> replay.next())
        .thenCompose(
            events ->
                recovery
                    .requireNoGap(
                        request.persistenceId(),
                        request.fromSequenceNr(),
                        replay.deletedToSequenceNr())
                    .thenApply(done -> events))
        .thenComposeAsync(
            events ->
                sendReplayedEvents(request, recovery, events, maxEvents)
                    .thenCompose(
                        done ->
                            replayPages(
                                request,
                                recovery,
                                replay,
                                maxEvents - events.size(),
                                MAX_QUEUED_PAGES * Math.max(1, events.size()))),
            stores.serializationExecutor());
  }

  /**
   * Deserializes up to {@code maxEvents} events of one page, and sends them to the recovering actor
   * in order.
   */
  private CompletionStage<Void> sendReplayedEvents(
      ReplayMessages request, RecoveryAttempt recovery, List<StoredEvent> events, long maxEvents) {
    CompletionStage<Void> sent = CompletableFuture.completedFuture(null);
    for (StoredEvent event : events.subList(0, (int) Math.min(maxEvents, events.size()))) {
      // Capture a deserialization error in the stage instead of throwing it, so that the actor
      // receives the earlier events before the failure.
      var deserialized =
          CompletableFuture.completedFuture(event)
              .thenCompose(it -> converter.toReplayedEvents(request.persistenceId(), it));
      sent =
          sent.thenAcceptBoth(
              deserialized,
              (done, adaptedEvents) ->
                  adaptedEvents.forEach(
                      it -> recovery.tell(new JournalProtocol.ReplayedMessage(it))));
    }
    return sent;
  }

  /**
   * Polls the actor's mailbox, and completes {@code mailboxDrained} when it has at most {@code
   * maxQueuedMessages} messages.
   */
  private void awaitMailboxDrained(
      ActorRef actor, int maxQueuedMessages, CompletableFuture<Void> mailboxDrained) {
    if (actor instanceof ActorRefWithCell local
        && local.underlying().numberOfMessages() > maxQueuedMessages) {
      system
          .scheduler()
          .scheduleOnce(
              MAILBOX_POLL_INTERVAL,
              () -> awaitMailboxDrained(actor, maxQueuedMessages, mailboxDrained),
              system.executionContext());
    } else {
      mailboxDrained.complete(null);
    }
  }
}
