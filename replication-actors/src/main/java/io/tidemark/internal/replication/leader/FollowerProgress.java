package io.tidemark.internal.replication.leader;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.protocol.replica.FetchResponse;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What a leader has learned from one follower's fetches in the current leader epoch: how far the
 * follower's log reaches, and when it last fetched and was last caught up. The leader computes the
 * high watermark from these offsets, and detects lagging followers from these times.
 *
 * <p>Invariant: {@link #endOffset()} is an offset that was on the follower's disk when it sent its
 * last valid fetch of this epoch, or {@link #UNKNOWN}.
 */
public final class FollowerProgress {
  public static final long UNKNOWN = -1;

  private static final int MAX_WAKE_UP_DOUBLINGS = 5;

  private long endOffset = UNKNOWN;
  private long brokerEpoch = -1;
  private @Nullable UUID directoryId;
  private long startOffset;
  private long caughtUpNanos;
  private boolean everCaughtUp;
  private long lastFetchNanos;
  private long leaderEndAtLastFetch = Long.MAX_VALUE;
  private long highWatermarkSentNanos;
  private boolean everSentHighWatermark;
  private long lastContactNanos;
  private int wakeUps;

  final PushWindow pushWindow = new PushWindow();

  /**
   * How far the log was uploaded to the object store according to the last response to this
   * follower.
   */
  private FetchResponse.Archived archived = FetchResponse.Archived.NONE;

  /**
   * Starts tracking a follower that has not fetched yet. At the start of an epoch, members of the
   * ISR count as caught up, and others do not.
   */
  public static FollowerProgress initial(long nowNanos, boolean inSync) {
    FollowerProgress progress = new FollowerProgress();
    progress.everCaughtUp = inSync;
    progress.caughtUpNanos = nowNanos;
    return progress;
  }

  /**
   * Records a valid fetch. A follower has caught up if it is at the leader's current end, or at the
   * end as of its previous fetch (KIP-16). The caught-up time never decreases, even if the clock
   * jumps.
   */
  void recordFetch(long ackOffset, long fetchBrokerEpoch, long leaderEndOffset, long nowNanos) {
    if (fetchBrokerEpoch != brokerEpoch && brokerEpoch >= 0) {
      // The follower's broker has restarted and may have lost records, so its earlier
      // acknowledgements no longer count.
      endOffset = UNKNOWN;
      everCaughtUp = false;
      leaderEndAtLastFetch = Long.MAX_VALUE;
    }
    if (ackOffset >= leaderEndOffset) {
      markCaughtUpAt(nowNanos);
    } else if (ackOffset >= leaderEndAtLastFetch) {
      markCaughtUpAt(lastFetchNanos);
    }
    endOffset = ackOffset;
    brokerEpoch = fetchBrokerEpoch;
    lastFetchNanos = nowNanos;
    leaderEndAtLastFetch = leaderEndOffset;
    lastContactNanos = nowNanos;
    wakeUps = 0;
  }

  /**
   * Records that the leader has responded to a fetch, and so expects the follower to fetch again.
   */
  void recordResponse(long nowNanos) {
    lastContactNanos = nowNanos;
  }

  /**
   * Returns when to send a wake-up request if the follower has not fetched by then. The delay
   * doubles with each wake-up, up to a limit.
   */
  public long nextWakeUpNanos(long firstDelayNanos) {
    return lastContactNanos + (firstDelayNanos << Math.min(wakeUps, MAX_WAKE_UP_DOUBLINGS));
  }

  /**
   * Records that the leader has sent a wake-up request, which prompts the follower to fetch again.
   */
  public void recordWakeUp(long nowNanos) {
    lastContactNanos = nowNanos;
    wakeUps++;
  }

  /**
   * Discards the follower's acknowledgement, because the follower may be about to empty its log.
   */
  void forgetEndOffset() {
    endOffset = UNKNOWN;
  }

  /** Records that the follower had all of the leader's records at the given time. */
  public void markCaughtUpAt(long nanos) {
    if (!everCaughtUp || nanos - caughtUpNanos > 0) {
      caughtUpNanos = nanos;
    }
    everCaughtUp = true;
  }

  public long endOffset() {
    return endOffset;
  }

  /**
   * Returns the broker epoch in the follower's last fetch, which changes when its broker restarts.
   */
  public long brokerEpoch() {
    return brokerEpoch;
  }

  /**
   * Returns the ID of the data directory to which {@link #endOffset()} refers (KIP-853). Only
   * members of the controller quorum send it, so it is null for a partition.
   */
  public @Nullable UUID directoryId() {
    return directoryId;
  }

  void setDirectoryId(@Nullable UUID directory) {
    directoryId = directory;
  }

  void setStartOffset(long offset) {
    startOffset = offset;
  }

  public long startOffset() {
    return startOffset;
  }

  /**
   * Returns whether the offset lies within the follower's log, so that a consumer can read there.
   */
  public boolean containsOffset(long offset) {
    return hasFetched() && startOffset <= offset && offset <= endOffset;
  }

  public boolean hasFetched() {
    return endOffset != UNKNOWN;
  }

  /**
   * Returns when the follower last had all of the leader's records, or {@link Long#MAX_VALUE} if it
   * has them now. If it has never caught up, its lag counts from when this leader began to track
   * it.
   */
  public long laggingSinceNanos(long leaderEndOffset) {
    return Math.max(0, endOffset) >= leaderEndOffset ? Long.MAX_VALUE : caughtUpNanos;
  }

  /**
   * Returns whether the follower has all of the leader's records, or had all of them within the
   * maximum lag time.
   */
  public boolean isCaughtUp(long leaderEndOffset, long nowNanos, long lagTimeNanos) {
    return endOffset == leaderEndOffset
        || (everCaughtUp && nowNanos - caughtUpNanos <= lagTimeNanos);
  }

  /** Returns whether the follower has fetched within the last {@code nanos}. */
  public boolean hasFetchedWithin(long nanos, long nowNanos) {
    return hasFetched() && nowNanos - lastFetchNanos <= nanos;
  }

  /**
   * Describes this follower as a member of the quorum, for operators. If its fetch named no
   * directory, which the wire format allows, the directory ID is all zeros.
   */
  public QuorumDescription.Replica describe(int brokerId, long nowNanos) {
    return new QuorumDescription.Replica(
        brokerId,
        directoryId == null ? new UUID(0, 0) : directoryId,
        endOffset,
        NANOSECONDS.toMillis(nowNanos - lastFetchNanos),
        everCaughtUp ? NANOSECONDS.toMillis(nowNanos - caughtUpNanos) : -1);
  }

  public long lastFetchNanos() {
    return lastFetchNanos;
  }

  /** Returns when the next response with only a newer high watermark may be sent. */
  long nextHighWatermarkUpdate(long intervalNanos, long nowNanos) {
    return everSentHighWatermark ? highWatermarkSentNanos + intervalNanos : nowNanos;
  }

  void recordHighWatermarkSent(long nowNanos) {
    everSentHighWatermark = true;
    highWatermarkSentNanos = nowNanos;
  }

  /**
   * Records how far the log was uploaded to the object store according to a response to this
   * follower.
   */
  void recordArchivedSent(FetchResponse.Archived sent) {
    archived = sent;
  }

  /** Returns whether the last response to this follower carried this upload progress. */
  boolean knowsArchived(FetchResponse.Archived current) {
    return archived.equals(current);
  }
}
