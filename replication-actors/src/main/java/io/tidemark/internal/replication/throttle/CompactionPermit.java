package io.tidemark.internal.replication.throttle;

import io.tidemark.internal.log.compaction.CompactionSizes;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Lets only one replica of a node compact its log at a time, which bounds the memory and disk
 * bandwidth that compaction uses. Replicas get the permit in the order in which they asked. They do
 * not poll for it, because a small log is compacted in much less time than thousands of replicas
 * could afford between their polls.
 *
 * <p>All replicas of a node share one object. Not thread-safe: for actors, {@code
 * replica.actor.ThreadSafeThrottle} adds the lock.
 *
 * <p>Invariant: the holder of the permit either got it when it asked, or has been woken up.
 */
public class CompactionPermit {
  private final CompactionSizes sizes;

  /** The replicas that want to compact, each with its wake-up call. The first holds the permit. */
  private final SequencedMap<Object, Runnable> queue = new LinkedHashMap<>();

  public CompactionPermit(CompactionSizes sizes) {
    this.sizes = sizes;
  }

  /** Returns the sizes of the buffers that the holder of the permit may use. */
  public CompactionSizes sizes() {
    return sizes;
  }

  /**
   * Requests the permit, and returns whether the caller holds it. The caller keeps the permit, or
   * its place in the queue, until it calls {@link #release}.
   *
   * @param wakeUp runs when the permit passes to the caller. It runs during a step of another
   *     replica, so it may only send a message
   */
  public boolean tryAcquire(Object replica, Runnable wakeUp) {
    queue.putIfAbsent(replica, wakeUp);
    return isHeldBy(replica);
  }

  /** Passes the permit on, or removes the replica from the queue if it was still waiting. */
  public void release(Object replica) {
    boolean wasHolder = isHeldBy(replica);
    queue.remove(replica);
    if (wasHolder && !queue.isEmpty()) {
      queue.firstEntry().getValue().run();
    }
  }

  private boolean isHeldBy(Object replica) {
    return !queue.isEmpty() && queue.firstEntry().getKey().equals(replica);
  }
}
