package io.tidemark.internal.partition.actor;

import static java.util.concurrent.TimeUnit.MINUTES;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.partition.PendingRequests;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.ReplicaMessage;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reads the records for a fetch that a replica has decided to serve, and sends the response. Recent
 * records come from memory at once. Older records and timestamp searches need the disk, and are
 * handled on another thread so that the replica's actor never blocks.
 */
public final class FetchResponder {

  /**
   * The result of a read from disk; pass it to {@link #completeRead}.
   *
   * @param failure null when the read succeeded
   */
  public record ReadCompleted(
      ReplicaEffect.Respond effect, boolean throttled, @Nullable Throwable failure)
      implements PartitionReplicaMessage {}

  /** Number of bytes that were sent to a throttled follower. */
  record RecordsSent(int bytes) implements PartitionReplicaMessage {}

  private static final Logger LOG = EscapingLogger.of(NodeLoggerNames.REPLICA);

  /**
   * Minimum interval between two error reports, because readers repeat failed fetches and timestamp
   * searches.
   */
  private static final long LOG_INTERVAL_NANOS = MINUTES.toNanos(1);

  private final ActorContext<ReplicaMessage> context;
  private final Supplier<String> partitionName;
  private final int broker;
  private final LogAccess log;
  private final PendingRequests pendingRequests;

  private long lastLoggedNanos = System.nanoTime() - LOG_INTERVAL_NANOS;

  /**
   * Creates the responder for the replica whose actor has this context.
   *
   * @param partitionName readable name of the partition
   */
  public FetchResponder(
      ActorContext<ReplicaMessage> context,
      Supplier<String> partitionName,
      int broker,
      LogAccess log,
      PendingRequests pendingRequests) {
    this.context = context;
    this.partitionName = partitionName;
    this.broker = broker;
    this.log = log;
    this.pendingRequests = pendingRequests;
  }

  /** Responds to a fetch from the cache, or starts reading its records from disk. */
  public void respond(ReplicaEffect.ReadAndRespond read) {
    ByteBuffer cached = log.readCached(read.fromOffset(), read.limitOffset(), read.maxBytes());
    if (cached != null) {
      sendResponse(
          new ReplicaEffect.Respond(read.token(), read.responseWith(cached)), read.throttled());
      return;
    }
    context.pipeToSelf(
        log.read(read),
        (response, failure) ->
            new ReadCompleted(
                new ReplicaEffect.Respond(
                    read.token(),
                    failure == null
                        ? read.revalidate(response, log.state())
                        : handleReadFailure(read, failure)),
                read.throttled(),
                failure));
  }

  /** Searches the disk for the first record with a timestamp. */
  public void respond(ReplicaEffect.SearchAndRespond search) {
    context.pipeToSelf(
        log.searchTimestamp(search),
        (found, failure) ->
            new ReadCompleted(
                new ReplicaEffect.Respond(
                    search.token(),
                    failure == null
                        ? search.revalidate(found, log.state())
                        : handleSearchFailure(search, failure)),
                false,
                failure));
  }

  /** Reads a page of the records of one entity or state machine from disk. */
  void respond(ReplicaEffect.ReadStreamAndRespond walk) {
    context.pipeToSelf(
        log.read(walk),
        (page, failure) -> {
          ReadStreamResponse response = page;
          if (failure != null) {
            response = ReadStreamResponse.failed(handleReadFailure(walk.walk().offset(), failure));
          }
          return new ReadCompleted(
              new ReplicaEffect.Respond(walk.token(), response), /* throttled= */ false, failure);
        });
  }

  /** Sends the response for a completed disk read. */
  public void completeRead(ReadCompleted read) {
    sendResponse(read.effect(), read.throttled());
  }

  /**
   * Sends a response and, for a throttled follower, has its records charged to the replication
   * quota.
   */
  private void sendResponse(ReplicaEffect.Respond effect, boolean throttled) {
    pendingRequests.respond(effect.token(), effect.response());
    if (throttled && effect.response() instanceof FetchResponse fetch) {
      context.getSelf().tell(new RecordsSent(fetch.records().remaining()));
    }
  }

  private FetchResponse handleReadFailure(ReplicaEffect.ReadAndRespond read, Throwable failure) {
    return read.errorResponse(handleReadFailure(read.fromOffset(), failure));
  }

  /** Returns true at most once a minute, which limits how often failed reads are logged. */
  private boolean mayLogFailure() {
    long now = System.nanoTime();
    if (now - lastLoggedNanos < LOG_INTERVAL_NANOS) {
      return false;
    }
    lastLoggedNanos = now;
    return true;
  }

  /** Logs a failed disk read, and returns the error code for its response. */
  private ErrorCode handleReadFailure(long offset, Throwable failure) {
    if (mayLogFailure()) {
      LOG.error(
          "cannot read {} on broker {} at offset {}; readers retry",
          partitionName.get(),
          broker,
          offset,
          failure);
    }
    return ErrorCode.KAFKA_STORAGE_ERROR;
  }

  /** Logs a failed timestamp search, and returns its error response. */
  ListOffsetsResponse handleSearchFailure(
      ReplicaEffect.SearchAndRespond search, Throwable failure) {
    if (mayLogFailure()) {
      LOG.error(
          "cannot search {} on broker {} for time {}; readers retry",
          partitionName.get(),
          broker,
          search.timestamp(),
          failure);
    }
    return ListOffsetsResponse.failed(
        ErrorCode.KAFKA_STORAGE_ERROR, search.notFound().currentLeader());
  }
}
