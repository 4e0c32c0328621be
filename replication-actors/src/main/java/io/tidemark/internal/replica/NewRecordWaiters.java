package io.tidemark.internal.replica;

import io.tidemark.common.IsolationLevel;
import java.util.ArrayList;
import java.util.List;

/**
 * Notifies callers in this process when a replica has new committed records. A Kafka fetch can
 * cover many partitions and must return as soon as any of them has data, so it registers one
 * callback with each replica instead of leaving a fetch waiting at each.
 */
public final class NewRecordWaiters {

  /** A waiting caller, possibly at many replicas at the same time. */
  public interface WakeUp {
    /** Called on a replica's thread. */
    void wake();

    /** Returns whether the caller no longer waits. */
    boolean isOver();
  }

  private record Waiting(long beyond, IsolationLevel isolation, WakeUp wakeUp) {}

  private final ReplicaCore core;
  private List<Waiting> waiting = new ArrayList<>();

  public NewRecordWaiters(ReplicaCore core) {
    this.core = core;
  }

  /**
   * Adds a caller, and removes those that another replica has already notified. So the list stays
   * short.
   */
  public void add(long beyond, IsolationLevel isolation, WakeUp wakeUp) {
    waiting.removeIf(each -> each.wakeUp().isOver());
    if (readableEnd(isolation) > beyond) {
      wakeUp.wake();
    } else {
      waiting.add(new Waiting(beyond, isolation, wakeUp));
    }
  }

  public void advanced() {
    if (!waiting.isEmpty()) {
      waiting.removeIf(
          each -> {
            boolean isDue = readableEnd(each.isolation()) > each.beyond();
            if (isDue) {
              each.wakeUp().wake();
            }
            return isDue;
          });
    }
  }

  private long readableEnd(IsolationLevel isolation) {
    return isolation == IsolationLevel.READ_COMMITTED && core.log() != null
        ? core.log().lastStableOffset(core.highWatermark())
        : core.highWatermark();
  }

  public void all() {
    List<Waiting> woken = waiting;
    waiting = new ArrayList<>();
    woken.forEach(each -> each.wakeUp().wake());
  }
}
