package io.tidemark.internal.replica.actor;

import org.jspecify.annotations.Nullable;
import static java.util.concurrent.TimeUnit.MINUTES;
import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.replica.PendingRequests;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.ReplicaMessage;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Reads the records for a fetch that a replica has decided to serve, and sends the response.
 * Recent records come from memory at once. Older records and timestamp searches need the disk, and
 * are handled on another thread so that the replica's actor never blocks.
 */
public final class FetchResponder {

  /**
   * The result of a read from disk; pass it to {@link #wasRead}.
   *
   * @param failure null when the read succeeded
   */
  public record ReadCompleted(ReplicaEffect.Answer answer, boolean throttled, @Nullable Throwable failure)
      implements ReplicaMessage.Local {}

  /** Continues a timestamp search on the disk, because the object store has no matching record. */
  record SearchDisk(ReplicaEffect.FindAndAnswer find) implements ReplicaMessage.Local {}

  /** Number of bytes that were sent to a throttled follower. */
  record Sent(int bytes) implements ReplicaMessage.Local {}

  private static final Logger LOG = EscapingLogger.of(NodeLoggerNames.REPLICA);

  /**
   * Minimum interval between two error reports, because readers repeat failed fetches and timestamp
   * searches.
   */
  private static final long QUIET_NANOS = MINUTES.toNanos(1);

  private final ActorContext<ReplicaMessage> context;
  private final Supplier<String> name;
  private final int broker;
  private final LogAccess log;
  private final PendingRequests pendingRequests;

  private long loggedAt = System.nanoTime() - QUIET_NANOS;

  /**
   * Creates the responder for the replica whose actor has this context.
   *
   * @param name readable name of the partition
   */
  public FetchResponder(
      ActorContext<ReplicaMessage> context,
      Supplier<String> name,
      int broker,
      LogAccess log,
      PendingRequests pendingRequests) {
    this.context = context;
    this.name = name;
    this.broker = broker;
    this.log = log;
    this.pendingRequests = pendingRequests;
  }

  /** Responds to a fetch from the cache, or starts reading its records from disk. */
  public void answer(ReplicaEffect.ReadAndAnswer read) {
    ByteBuffer cached = log.cached(read.from(), read.limit(), read.maxBytes());
    if (cached != null) {
      answer(new ReplicaEffect.Answer(read.token(), read.answerWith(cached)), read.throttled());
      return;
    }
    context.pipeToSelf(
        log.read(read),
        (response, failure) ->
            new ReadCompleted(
                new ReplicaEffect.Answer(
                    read.token(),
                    failure == null
                        ? read.checked(response, log.state())
                        : readFailed(read, failure)),
                read.throttled(),
                failure));
  }

  /** Searches the disk for the first record with a timestamp. */
  public void answer(ReplicaEffect.FindAndAnswer find) {
    context.pipeToSelf(
        log.find(find),
        (found, failure) ->
            new ReadCompleted(
                new ReplicaEffect.Answer(
                    find.token(),
                    failure == null
                        ? find.checked(found, log.state())
                        : searchFailed(find, failure)),
                false,
                failure));
  }

  /** Reads a page of the records of one entity or state machine from disk. */
  void answer(ReplicaEffect.WalkAndAnswer walk) {
    context.pipeToSelf(
        log.read(walk),
        (page, failure) ->
            new ReadCompleted(
                new ReplicaEffect.Answer(
                    walk.token(),
                    failure == null
                        ? page
                        : ReadStreamResponse.failed(readFailed(walk.walk().offset(), failure))),
                false,
                failure));
  }

  /** Sends the response for a completed disk read. */
  public void wasRead(ReadCompleted read) {
    answer(read.answer(), read.throttled());
  }

  /** Sends a response and, for a throttled follower, has its records charged to the replication quota. */
  private void answer(ReplicaEffect.Answer answer, boolean throttled) {
    pendingRequests.answer(answer.token(), answer.response());
    if (throttled && answer.response() instanceof FetchResponse fetch) {
      context.getSelf().tell(new Sent(fetch.records().remaining()));
    }
  }

  private FetchResponse readFailed(ReplicaEffect.ReadAndAnswer read, Throwable failure) {
    return read.failed(readFailed(read.from(), failure));
  }

  /** Returns true at most once a minute, which limits how often failed reads are logged. */
  private boolean mayLogFailure() {
    long now = System.nanoTime();
    if (now - loggedAt < QUIET_NANOS) {
      return false;
    }
    loggedAt = now;
    return true;
  }

  /** Logs a failed disk read, and returns the error code for its response. */
  private ErrorCode readFailed(long offset, Throwable failure) {
    if (mayLogFailure()) {
      LOG.error(
          "cannot read {} on broker {} at offset {}; readers retry",
          name.get(),
          broker,
          offset,
          failure);
    }
    return ErrorCode.KAFKA_STORAGE_ERROR;
  }

  /** Logs a failed timestamp search, and returns its error response. */
  ListOffsetsResponse searchFailed(ReplicaEffect.FindAndAnswer find, Throwable failure) {
    if (mayLogFailure()) {
      LOG.error(
          "cannot search {} on broker {} for time {}; readers retry",
          name.get(),
          broker,
          find.timestamp(),
          failure);
    }
    return ListOffsetsResponse.failed(
        ErrorCode.KAFKA_STORAGE_ERROR, find.notFound().currentLeader());
  }
}
