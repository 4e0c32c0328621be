package io.tidemark.internal.storage.plugin;

import akka.actor.ActorRef;
import akka.persistence.AtomicWrite;
import akka.persistence.JournalProtocol.LoopMessageSuccess;
import akka.persistence.JournalProtocol.WriteMessageFailure;
import akka.persistence.JournalProtocol.WriteMessageRejected;
import akka.persistence.JournalProtocol.WriteMessageSuccess;
import akka.persistence.JournalProtocol.WriteMessages;
import akka.persistence.JournalProtocol.WriteMessagesFailed;
import akka.persistence.JournalProtocol.WriteMessagesSuccessful$;
import akka.persistence.NonPersistentRepr;
import akka.persistence.PersistentEnvelope;
import akka.persistence.PersistentRepr;
import java.util.List;
import org.jspecify.annotations.Nullable;
import scala.collection.Iterator;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Wraps a persistent actor's write request to the local journal ({@link SegmentJournal}), and sends
 * the success, rejection or failure replies that Akka Persistence expects for each event.
 *
 * <p>Akka's {@code AsyncWriteJournal} sends each response through two dispatcher tasks and an actor
 * that restores the order. That is not needed here. A persistent actor has only one request in
 * flight, so the thread that finishes the write can send all responses in order.
 */
final class JournalWriteRequest {
  private final WriteMessages request;
  private final ActorRef journal;

  /** The lock that is held while the responses to one request are sent. */
  private final Object responseLock;

  private final List<PersistentEnvelope> messages;
  private final boolean confirmsBatch;

  /**
   * Wraps a request that the journal actor has received.
   *
   * @param responseLock the lock that all requests to one journal share
   * @param confirmsBatch whether to send {@code WriteMessagesSuccessful}, which a classic
   *     persistent actor needs, but a typed one ignores
   */
  JournalWriteRequest(
      WriteMessages request, ActorRef journal, Object responseLock, boolean confirmsBatch) {
    this.confirmsBatch = confirmsBatch;
    this.request = request;
    this.journal = journal;
    this.responseLock = responseLock;
    this.messages = CollectionConverters.asJava(request.messages());
  }

  /**
   * Returns the request's atomic writes, without the messages of Akka's {@code defer}, which are
   * not stored.
   */
  List<AtomicWrite> writes() {
    if (messages.size() == 1 && messages.get(0) instanceof AtomicWrite only) {
      return List.of(only);
    }
    return messages.stream()
        .filter(AtomicWrite.class::isInstance)
        .map(AtomicWrite.class::cast)
        .toList();
  }

  /**
   * Tells the persistent actor, for each event in order, that it was stored or rejected.
   *
   * @param rejections for each atomic write, the reason why it was rejected, or null if it was
   *     stored; an empty list if all were stored
   */
  void respondWithResults(List<@Nullable Throwable> rejections) {
    synchronized (responseLock) {
      if (confirmsBatch) {
        respond(WriteMessagesSuccessful$.MODULE$, journal);
      }
      int writeIndex = 0;
      for (PersistentEnvelope message : messages) {
        if (message instanceof AtomicWrite atomic) {
          Throwable rejection = rejections.isEmpty() ? null : rejections.get(writeIndex);
          writeIndex++;
          for (Iterator<PersistentRepr> events = atomic.payload().iterator(); events.hasNext(); ) {
            PersistentRepr event = events.next();
            respond(
                rejection == null
                    ? new WriteMessageSuccess(event, request.actorInstanceId())
                    : new WriteMessageRejected(event, rejection, request.actorInstanceId()),
                event.sender());
          }
        } else {
          returnDeferredMessage(message);
        }
      }
    }
  }

  /** Tells the persistent actor that the request and each of its events have failed. */
  void respondWithFailure(Throwable cause) {
    synchronized (responseLock) {
      respond(new WriteMessagesFailed(cause, writes().size()), journal);
      for (PersistentEnvelope message : messages) {
        if (message instanceof AtomicWrite atomic) {
          for (Iterator<PersistentRepr> events = atomic.payload().iterator(); events.hasNext(); ) {
            PersistentRepr event = events.next();
            respond(
                new WriteMessageFailure(event, cause, request.actorInstanceId()), event.sender());
          }
        } else {
          returnDeferredMessage(message);
        }
      }
    }
  }

  /**
   * Returns a message of Akka's {@code defer} to the persistent actor, which then runs the deferred
   * handler.
   */
  private void returnDeferredMessage(PersistentEnvelope message) {
    NonPersistentRepr deferred = (NonPersistentRepr) message;
    respond(
        new LoopMessageSuccess(deferred.payload(), request.actorInstanceId()), deferred.sender());
  }

  private void respond(Object response, ActorRef sender) {
    request.persistentActor().tell(response, sender);
  }
}
