package io.tidemark.replication;

import io.tidemark.log.compaction.CleanerSizes;
import java.util.ArrayList;
import java.util.List;

/**
 * Lets a node run one cleaning pass at a time, which bounds their memory and their use of the disk.
 * Replicas get the turn in the order of their requests.
 *
 * <p>All replicas of a node share one object. Not thread-safe: for actors, {@code
 * replica.actor.SharedThrottle} adds the lock.
 */
public class CleanerTurn {
  private static final long PAUSE_NANOS = 20_000_000;
  private static final long PAUSE_MAX_NANOS = 1_000_000_000;

  private final CleanerSizes sizes;

  /** The first one has the turn. */
  private final List<Object> queue = new ArrayList<>();

  public CleanerTurn(CleanerSizes sizes) {
    this.sizes = sizes;
  }

  /** The memory that the holder of the turn may use. */
  public CleanerSizes sizes() {
    return sizes;
  }

  /**
   * Requests the turn. The caller keeps its place until it calls {@link #leave}.
   *
   * @return 0 if the caller has the turn; otherwise the nanoseconds until it should ask again
   */
  public long await(Object who) {
    int place = queue.indexOf(who);
    if (place < 0) {
      place = queue.size();
      queue.add(who);
    }
    return Math.min(PAUSE_MAX_NANOS, PAUSE_NANOS * place);
  }

  public void leave(Object who) {
    queue.remove(who);
  }
}
