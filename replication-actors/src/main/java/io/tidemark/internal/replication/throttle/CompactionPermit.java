package io.tidemark.internal.replication.throttle;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.log.compaction.CompactionSizes;

/**
 * Lets only one replica of a node compact its log at a time, which bounds the memory and disk
 * bandwidth that compaction uses. Replicas get the permit in the order in which they asked.
 *
 * <p>All replicas of a node share one object. Not thread-safe: for actors, {@code
 * replica.actor.ThreadSafeThrottle} adds the lock.
 */
public class CompactionPermit {
  private static final long POLL_DELAY_PER_POSITION_NANOS = MILLISECONDS.toNanos(20);
  private static final long MAX_POLL_DELAY_NANOS = SECONDS.toNanos(10);

  private final CompactionSizes sizes;

  /** The replicas that want to compact. The first in the queue holds the permit. */
  private final ReplicaWaitQueue queue = new ReplicaWaitQueue();

  public CompactionPermit(CompactionSizes sizes) {
    this.sizes = sizes;
  }

  /** Returns the sizes of the buffers that the holder of the permit may use. */
  public CompactionSizes sizes() {
    return sizes;
  }

  /**
   * Requests the permit. The caller keeps its place until it calls {@link #release}.
   *
   * @return 0 if the caller holds the permit; otherwise the nanoseconds until it should ask again
   */
  public long tryAcquire(Object replica) {
    // A place here never expires, so the time does not matter.
    return Math.min(
        MAX_POLL_DELAY_NANOS, POLL_DELAY_PER_POSITION_NANOS * queue.pollPosition(replica, 0));
  }

  /** Releases the permit, or removes the replica from the queue if it was still waiting. */
  public void release(Object replica) {
    queue.remove(replica);
  }
}
