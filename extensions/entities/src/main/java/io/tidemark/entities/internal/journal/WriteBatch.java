package io.tidemark.entities.internal.journal;

import akka.actor.ActorRef;
import akka.persistence.AtomicWrite;
import akka.persistence.JournalProtocol;
import akka.persistence.JournalProtocol.WriteMessages;
import akka.persistence.PersistentEnvelope;
import akka.persistence.PersistentRepr;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.store.EntityIncarnation;
import io.tidemark.internal.entityjournal.store.EventStore;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Handles one {@code WriteMessages} request of a persistent actor for the journal plugin. It
 * serializes and stores the events, and sends the replies that Akka expects for each event and each
 * {@code defer}.
 *
 * <p>Akka distinguishes a rejection, which promises that an event was not stored, from a failure,
 * after which the actor must recover. Only errors before the write, such as a serialization error,
 * are rejections. A timeout is always a failure, because the event may have been stored.
 */
final class WriteBatch {
  private final WriteMessages request;
  private final List<AtomicWrite> writes;

  /** The reason for each rejected write, by the write's first sequence number. */
  private final Map<Long, Throwable> rejections = new ConcurrentHashMap<>();

  WriteBatch(WriteMessages request) {
    this.request = request;
    this.writes =
        CollectionConverters.asJava(request.messages()).stream()
            .filter(AtomicWrite.class::isInstance)
            .map(AtomicWrite.class::cast)
            .toList();
  }

  /**
   * Returns the persistence ID of the request's events, or null if the request has only {@code
   * defer} calls.
   */
  @Nullable String persistenceId() {
    return writes.isEmpty() ? null : writes.get(0).persistenceId();
  }

  /**
   * Serializes the request's atomic writes, and appends those that were not rejected to the
   * journal.
   */
  CompletionStage<Void> store(
      EventStore store, EntityIncarnation writer, PersistentEventConverter converter) {
    if (writes.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    long fromSequenceNr = writes.get(0).lowestSequenceNr();
    long toSequenceNr = writes.get(writes.size() - 1).highestSequenceNr();
    return PayloadSerialization.allOf(
            writes.stream().map(it -> serializeOrReject(it, store, converter)).toList())
        .thenCompose(
            entries ->
                writer.write(
                    store,
                    fromSequenceNr,
                    toSequenceNr,
                    entries.stream().filter(Objects::nonNull).toList()));
  }

  /**
   * Serializes one atomic write. If that fails, the write is recorded as rejected, and the stage
   * completes with null.
   */
  private CompletionStage<Entry> serializeOrReject(
      AtomicWrite write, EventStore store, PersistentEventConverter converter) {
    return CompletableFuture.completedFuture(CollectionConverters.asJava(write.payload()))
        .thenCompose(
            events ->
                PayloadSerialization.allOf(events.stream().map(converter::toStoredEvent).toList()))
        .thenApply(events -> store.encodeWrite(write.persistenceId(), events))
        .exceptionally(
            failure -> {
              rejections.put(
                  write.lowestSequenceNr(),
                  PayloadSerialization.asRejection(FailureCauses.unwrap(failure)));
              return null;
            });
  }

  /**
   * Sends the persistent actor the result of the whole request, and then a reply for each event and
   * each {@code defer}.
   *
   * @param failure why the request has failed, or null after a success
   */
  void sendReplies(@Nullable Throwable failure, ActorRef journal) {
    ActorRef actor = request.persistentActor();
    actor.tell(
        failure == null
            ? JournalProtocol.WriteMessagesSuccessful$.MODULE$
            : new JournalProtocol.WriteMessagesFailed(failure, writes.size()),
        journal);
    for (PersistentEnvelope message : CollectionConverters.asJava(request.messages())) {
      if (message instanceof AtomicWrite write) {
        Throwable rejection = rejections.get(write.lowestSequenceNr());
        CollectionConverters.asJava(write.payload())
            .forEach(it -> actor.tell(replyFor(it, failure, rejection), it.sender()));
      } else {
        actor.tell(
            new JournalProtocol.LoopMessageSuccess(message.payload(), request.actorInstanceId()),
            message.sender());
      }
    }
  }

  private Object replyFor(
      PersistentRepr event, @Nullable Throwable failure, @Nullable Throwable rejection) {
    int actorInstanceId = request.actorInstanceId();
    if (failure != null) {
      return new JournalProtocol.WriteMessageFailure(event, failure, actorInstanceId);
    }
    return rejection == null
        ? new JournalProtocol.WriteMessageSuccess(event, actorInstanceId)
        : new JournalProtocol.WriteMessageRejected(event, rejection, actorInstanceId);
  }
}
