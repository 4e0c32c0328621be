package io.tidemark.internal.replication.follower;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Buffers records that a leader has pushed to a follower, until the follower has finished its
 * current disk write. For Tidemark's internal topics, such as those of state machines, the leader
 * sends each append to in-sync followers without waiting for the next fetch, as an additional
 * response to an earlier fetch. This lowers commit latency.
 *
 * <p>Invariant: pushed records are accepted only if the follower's log ends in the leader's epoch
 * and has not been truncated since that fetch. The log is then a prefix of the leader's, so any
 * batch that starts at its end offset is the correct continuation, however late it arrives.
 */
final class PushedRecordBuffer {
  private static final long NO_FETCH = Long.MAX_VALUE;

  private final int leaderEpoch;
  private final int maxBytes;
  private final List<RecordBatch> batches = new ArrayList<>();
  private long bytes;

  /** The latest response that added batches to the buffer; null while the buffer is empty. */
  private @Nullable FetchResponse lastResponse;

  /** The request ID of the oldest fetch whose responses may be treated as pushes. */
  private long firstFetchId = NO_FETCH;

  /** An offset up to which the leader is known to have sent records. */
  private long sentEndOffset;

  private long highWatermark;

  PushedRecordBuffer(int leaderEpoch, int maxBytes) {
    this.leaderEpoch = leaderEpoch;
    this.maxBytes = maxBytes;
  }

  /**
   * Accepts pushed records from now on as responses to the fetch with this ID, and to later
   * fetches.
   */
  void recordFetchSent(long requestId) {
    firstFetchId = Math.min(firstFetchId, requestId);
  }

  /**
   * Empties the buffer and ignores further responses to earlier fetches, because the log may no
   * longer be a prefix of the leader's.
   */
  void reset() {
    firstFetchId = NO_FETCH;
    sentEndOffset = 0;
    highWatermark = 0;
    clear();
  }

  /**
   * Checks whether a fetch response may be treated as a push, and if so remembers its offsets.
   *
   * @return the response's batches; null if it may not be treated as a push
   */
  @Nullable List<RecordBatch> inspectResponse(
      long requestId, FetchResponse response, LogState log) {
    if (requestId < firstFetchId
        || response.error() != ErrorCode.NONE
        || response.diverging() != null
        || log.lastEpoch() != leaderEpoch
        || log.isPartiallyCopied()
        || log.endOffset() < response.cleaned().highWatermark()) {
      return null;
    }
    try {
      List<RecordBatch> received = RecordBatches.parse(response.records());
      received.forEach(it -> sentEndOffset = Math.max(sentEndOffset, it.baseOffset() + 1));
      highWatermark = Math.max(highWatermark, response.highWatermark());
      return received;
    } catch (CorruptRecordException e) {
      // The follower fetches these records again, and reports them if they are still damaged.
      return null;
    }
  }

  /**
   * Buffers the batches of a response. If the buffer is full, they are dropped, and the follower
   * fetches them again later.
   */
  void add(FetchResponse response, List<RecordBatch> received) {
    if (!received.isEmpty() && (bytes == 0 || bytes + response.sizeInBytes() <= maxBytes)) {
      lastResponse = response;
      batches.addAll(received);
      bytes += response.sizeInBytes();
    }
  }

  /**
   * Empties the buffer, and returns the batches that continue the log as a single response, or null
   * if no batch continues the log.
   */
  @Nullable FetchResponse drain(long endOffset) {
    if (lastResponse == null) {
      return null;
    }
    List<RecordBatch> continuation = new ArrayList<>(batches.size());
    long expectedOffset = endOffset;
    for (RecordBatch batch : batches) {
      if (batch.baseOffset() == expectedOffset) {
        continuation.add(batch);
        expectedOffset = batch.nextOffset();
      }
    }
    FetchResponse joined =
        continuation.isEmpty() ? null : lastResponse.withRecords(RecordBatches.join(continuation));
    clear();
    return joined;
  }

  private void clear() {
    batches.clear();
    bytes = 0;
    lastResponse = null;
  }

  /** Returns whether records that the leader has sent were lost or dropped. */
  boolean hasMissingRecords(long endOffset) {
    return batches.isEmpty() && endOffset < sentEndOffset;
  }

  /**
   * Forgets that pushed records are missing. The leader has responded to a fetch without those
   * records, so fetching again without a wait would be a busy loop.
   */
  void forgetMissing() {
    sentEndOffset = 0;
  }

  /**
   * Returns the highest high watermark in the accepted responses, which may arrive in any order.
   */
  long highWatermark() {
    return highWatermark;
  }
}
