package io.tidemark.internal.replication.leader;

import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongConsumer;

/**
 * Tracks the records that a leader has pushed to one follower, that is, sent without waiting for a
 * fetch in order to lower commit latency. It limits the unacknowledged bytes, and recognizes
 * fetches for records that are already in transit, so that they are not sent twice.
 *
 * <p>Invariant: only fetches acknowledge records, so a lost push causes a delay but no data loss.
 */
final class PushWindow {
  /**
   * How long the leader holds a fetch for records that it has already pushed. If no newer fetch
   * arrives in that time, the push counts as lost and the records are sent again.
   */
  static final int RESEND_MS = 150;

  private record Push(long endOffset, int bytes, long sentAtNanos) {}

  private final Deque<Push> unacknowledged = new ArrayDeque<>();
  private long bytes;

  /** The size limit of the follower's last fetch; 0 while the follower accepts no pushes. */
  private int maxBytes;

  /** The offsets in [from, end) were pushed. Earlier records were sent in response to fetches. */
  private long pushedFromOffset;

  private long pushedEndOffset;
  private long highWatermark;

  /**
   * Processes a fetch's acknowledgement. Under steady writes, a distant follower never reaches the
   * leader's log end, so it counts as caught up as of the time when the acknowledged push was sent.
   */
  void recordFetch(
      FetchRequest request,
      Fetcher.Follower follower,
      boolean acceptsPushes,
      LongConsumer markCaughtUpAt) {
    maxBytes = acceptsPushes && !follower.offsetsOnly() ? request.maxBytes() : 0;
    while (!unacknowledged.isEmpty() && unacknowledged.peek().endOffset() <= follower.ackOffset()) {
      Push push = unacknowledged.remove();
      bytes -= push.bytes();
      markCaughtUpAt.accept(push.sentAtNanos());
    }
    if (request.fetchOffset() >= pushedEndOffset) {
      pushedFromOffset = request.fetchOffset();
      pushedEndOffset = pushedFromOffset;
    }
  }

  /**
   * Records that the leader has responded to a fetch with records below the limit. If those records
   * were sent before, the follower has dropped the later pushes too, so they no longer count as in
   * transit.
   */
  void recordResponse(long fetchOffset, long limit) {
    if (fetchOffset >= pushedEndOffset) {
      pushedFromOffset = limit;
      pushedEndOffset = limit;
    } else {
      pushedEndOffset = Math.min(pushedEndOffset, limit);
    }
  }

  /** Returns whether the follower accepts pushes, according to its last fetch. */
  boolean isOpen() {
    return maxBytes > 0;
  }

  /** Returns whether the records of this fetch are already on their way. */
  boolean isInTransit(FetchRequest request) {
    return isOpen()
        && pushedFromOffset <= request.fetchOffset()
        && request.fetchOffset() < pushedEndOffset;
  }

  /**
   * Returns whether an append at this offset continues what the follower was sent, and fits within
   * the limit of unacknowledged bytes.
   */
  boolean canPush(long offset, int appendBytes) {
    return offset == pushedEndOffset && bytes + appendBytes <= maxBytes;
  }

  /**
   * Records that the records up to this offset have been pushed, and await their acknowledgement.
   */
  void recordPush(long endOffset, int appendBytes, long now) {
    pushedEndOffset = endOffset;
    if (unacknowledged.isEmpty() || unacknowledged.peekLast().endOffset() < endOffset) {
      unacknowledged.add(new Push(endOffset, appendBytes, now));
      bytes += appendBytes;
    }
  }

  /** Returns the high watermark that was last sent to the follower, in a response or a push. */
  long highWatermark() {
    return highWatermark;
  }

  void recordHighWatermarkSent(long sent) {
    highWatermark = sent;
  }
}
