package io.tidemark.migration.internal.journal;

import akka.actor.AbstractActor;
import akka.actor.ActorRef;
import akka.actor.ExtendedActorSystem;
import akka.actor.Props;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Receive;
import akka.persistence.AtomicWrite;
import akka.persistence.DeleteMessagesSuccess;
import akka.persistence.JournalProtocol;
import akka.persistence.Persistence;
import akka.persistence.PersistentEnvelope;
import akka.persistence.PersistentRepr;
import akka.persistence.SaveSnapshotSuccess;
import akka.persistence.SelectedSnapshot;
import akka.persistence.SnapshotMetadata;
import akka.persistence.SnapshotProtocol;
import akka.persistence.SnapshotSelectionCriteria;
import akka.persistence.state.DurableStateStoreRegistry;
import akka.persistence.state.javadsl.DurableStateStore;
import akka.persistence.state.javadsl.GetObjectResult;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.DurableStateOperations;
import io.tidemark.entities.internal.journal.JournalPlugin;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * A blocking client for any Akka Persistence journal, snapshot store and durable state store. It
 * sends the plugins the same requests that a persistent actor would.
 *
 * <p>A journal migration uses it to see exactly what an entity would recover, without starting the
 * entity, and to copy data to or from journals whose storage format it does not know.
 */
public final class PersistencePluginClient {
  /** The timeout between two replies. A whole replay may take longer. */
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final ActorSystem<?> system;
  private final String journalId;
  private final @Nullable String snapshotStoreId;
  private final @Nullable String stateStoreId;

  /**
   * Creates a client for the plugins with these IDs. The ID is null for a store that the journal
   * does not have.
   */
  public PersistencePluginClient(
      ActorSystem<?> system,
      String journalId,
      @Nullable String snapshotStoreId,
      @Nullable String stateStoreId) {
    this.system = system;
    this.journalId = journalId;
    this.snapshotStoreId = snapshotStoreId;
    this.stateStoreId = stateStoreId;
  }

  public boolean hasEventAdapters() {
    Config config = system.settings().config();
    String path = journalId + ".event-adapter-bindings";
    return config.hasPath(path) && !config.getObject(path).isEmpty();
  }

  /** Reads the entity's highest sequence number, by requesting a replay of no events. */
  public long readHighestSequenceNr(String persistenceId) {
    return replay(
        persistenceId,
        /* fromSequenceNr= */ 1,
        /* toSequenceNr= */ 0,
        /* maxEvents= */ 0,
        event -> {});
  }

  /**
   * Replays the entity's events to the receiver, and returns its highest sequence number. Some
   * plugins return 0 if that is below {@code fromSequenceNr}.
   */
  public long replay(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long maxEvents,
      Consumer<PersistentRepr> receiver) {
    return sendAndAwait(
            persistenceId,
            journal(),
            replyTo ->
                new JournalProtocol.ReplayMessages(
                    fromSequenceNr, toSequenceNr, maxEvents, persistenceId, replyTo),
            JournalProtocol.RecoverySuccess.class,
            receiver)
        .highestSequenceNr();
  }

  /** Writes an event, and blocks until the plugin has stored it. */
  void write(PersistentRepr event) {
    var writes =
        CollectionConverters.asScala(List.<PersistentEnvelope>of(AtomicWrite.apply(event)))
            .toList();
    sendAndAwait(
        event.persistenceId(),
        journal(),
        replyTo -> new JournalProtocol.WriteMessages(writes, replyTo, 0),
        JournalProtocol.WriteMessageSuccess.class,
        ignored -> {});
  }

  void deleteEventsTo(String persistenceId, long toSequenceNr) {
    sendAndAwait(
        persistenceId,
        journal(),
        replyTo -> new JournalProtocol.DeleteMessagesTo(persistenceId, toSequenceNr, replyTo),
        DeleteMessagesSuccess.class,
        ignored -> {});
  }

  public Optional<SelectedSnapshot> loadLatestSnapshot(String persistenceId) {
    if (snapshotStoreId == null) {
      return Optional.empty();
    }
    var load =
        new SnapshotProtocol.LoadSnapshot(
            persistenceId, SnapshotSelectionCriteria.latest(), Long.MAX_VALUE);
    return OptionConverters.toJava(
        sendAndAwait(
                persistenceId,
                snapshotStore(),
                replyTo -> load,
                SnapshotProtocol.LoadSnapshotResult.class,
                ignored -> {})
            .snapshot());
  }

  public void saveSnapshot(SnapshotMetadata metadata, Object snapshot) {
    sendAndAwait(
        metadata.persistenceId(),
        snapshotStore(),
        replyTo -> new SnapshotProtocol.SaveSnapshot(metadata, snapshot),
        SaveSnapshotSuccess.class,
        ignored -> {});
  }

  /** Loads the entity's durable state. The journal must have a durable state store. */
  public GetObjectResult<?> loadState(String persistenceId) {
    if (stateStoreId == null) {
      throw new IllegalStateException("the journal " + journalId + " has no durable state store");
    }
    // The plugin's getObject counts as a recovery, which Tidemark's journal rejects while a
    // migration has closed it. Read the state directly instead.
    if (system
        .settings()
        .config()
        .getString(journalId + ".class")
        .equals(JournalPlugin.class.getName())) {
      return await(
          persistenceId,
          stateStoreId,
          new DurableStateOperations(JournalStores.of(system, stateStoreId))
              .readCommitted(persistenceId)
              .toCompletableFuture());
    }
    DurableStateStore<?> store =
        DurableStateStoreRegistry.get(system)
            .getDurableStateStoreFor(DurableStateStore.class, stateStoreId);
    CompletableFuture<GetObjectResult<?>> result = new CompletableFuture<>();
    ForeignStages.detach(store.getObject(persistenceId))
        .thenApply(result::complete)
        .exceptionally(result::completeExceptionally);
    return await(
        persistenceId, stateStoreId, result.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
  }

  private ActorRef journal() {
    return Persistence.get(system).journalFor(journalId, ConfigFactory.empty());
  }

  private ActorRef snapshotStore() {
    return Persistence.get(system).snapshotStoreFor(snapshotStoreId, ConfigFactory.empty());
  }

  /**
   * Sends a request to a plugin from a temporary actor, and blocks until the final reply arrives.
   *
   * @param request builds the request, given the actor that receives the replies
   * @param receiver receives the events that are replayed before the final reply
   */
  private <T> T sendAndAwait(
      String persistenceId,
      ActorRef plugin,
      Function<ActorRef, Object> request,
      Class<T> finalReplyType,
      Consumer<PersistentRepr> receiver) {
    CompletableFuture<Object> result = new CompletableFuture<>();
    ActorRef replies =
        ((ExtendedActorSystem) system.classicSystem())
            .systemActorOf(
                Props.create(
                    ReplyReceiver.class, () -> new ReplyReceiver(result, finalReplyType, receiver)),
                JournalPlugin.MIGRATION_ACTOR_PREFIX + UUID.randomUUID());
    plugin.tell(request.apply(replies), replies);
    return finalReplyType.cast(await(persistenceId, plugin.path().name(), result));
  }

  /**
   * Waits for a plugin's result, and wraps a failure in an exception that names the entity and the
   * plugin.
   */
  private <T> T await(String persistenceId, String plugin, CompletableFuture<T> result) {
    try {
      return BlockingAwait.await(system, result);
    } catch (CompletionException e) {
      Throwable cause = FailureCauses.unwrap(e);
      throw new JournalException(
          cause instanceof JournalException it ? it.error() : ErrorCode.EXTERNAL_JOURNAL_FAILED,
          "Entity %s: the plugin %s has failed: %s".formatted(persistenceId, plugin, cause),
          cause);
    }
  }

  private static final class ReplyReceiver extends AbstractActor {
    private final CompletableFuture<Object> result;
    private final Class<?> finalReplyType;
    private final Consumer<PersistentRepr> receiver;

    ReplyReceiver(
        CompletableFuture<Object> result,
        Class<?> finalReplyType,
        Consumer<PersistentRepr> receiver) {
      this.result = result;
      this.finalReplyType = finalReplyType;
      this.receiver = receiver;
      getContext().setReceiveTimeout(TIMEOUT);
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder().matchAny(this::onReply).build();
    }

    private void onReply(Object reply) {
      if (reply instanceof JournalProtocol.ReplayedMessage it) {
        receiver.accept(it.persistent());
      } else if (finalReplyType.isInstance(reply)) {
        result.complete(reply);
      } else if (reply instanceof JournalProtocol.ReplayMessagesFailure it) {
        result.completeExceptionally(it.cause());
      } else if (!(reply instanceof JournalProtocol.WriteMessagesSuccessful$)) {
        result.completeExceptionally(new IllegalStateException(reply.toString()));
      }
      if (result.isDone()) {
        getContext().stop(getSelf());
      }
    }

    @Override
    public void preRestart(Throwable reason, Optional<Object> message) {
      result.completeExceptionally(reason);
    }
  }
}
