package io.tidemark.client.internal.core.consumer;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;

/**
 * An action that {@link ReaderCore} asks a partition reader's actor to perform: sending a request,
 * or delivering a result or an error to the caller.
 */
public sealed interface ReaderEffect {

  /**
   * Sends a request to a broker's replica. The response must be reported with the same {@code
   * requestId}.
   */
  record Send(long requestId, int broker, ReplicaRequest<?> request) implements ReaderEffect {}

  /**
   * Requests the topic's metadata.
   *
   * @param routine whether this is only a periodic check while a request awaits its response. The
   *     reader may then share a recent lookup of another reader
   */
  record RequestMetadata(boolean routine) implements ReaderEffect {}

  /** Asks the controller quorum to confirm that the partition has never reached this epoch. */
  record CheckEpochWithController(long requestId, PartitionId partition, int leaderEpoch)
      implements ReaderEffect {}

  /**
   * Delivers a fetch response to the caller. It has no records if none arrived within the fetch's
   * wait time.
   */
  record Deliver(FetchResponse response, int broker) implements ReaderEffect {}

  record DeliverOffset(long offset) implements ReaderEffect {}

  /** The log does not have the offset, or no longer has it. */
  record OutOfRange(long offset) implements ReaderEffect {}

  /**
   * The caller's position has a leader epoch that this partition has never reached, so it was
   * probably copied from another cluster.
   */
  record ForeignOffset(long offset, int lastEpoch) implements ReaderEffect {}

  /**
   * The last records that were read are no longer in the log, because an unclean leader has
   * replaced them (KIP-320).
   *
   * @param lastEpoch leader epoch of the record before {@code divergesAt}; −1 when there is none
   */
  record Truncated(long offset, long divergesAt, int lastEpoch) implements ReaderEffect {}

  /** The request failed, and repeating it would not help. */
  record Rejected(ErrorCode error) implements ReaderEffect {}

  /**
   * Logs a warning that a request is taking long, while the reader keeps trying. It is not repeated
   * until a request has completed.
   */
  record ReportError(ReadError lastFailure) implements ReaderEffect {}

  /** The reason why a request has no result yet. */
  record ReadError(ErrorCode error, String reason) {}
}
