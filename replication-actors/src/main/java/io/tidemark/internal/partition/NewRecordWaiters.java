package io.tidemark.internal.partition;

import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.log.LogState;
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
    /** Tells the caller to fetch again. This runs on a replica's thread. */
    void wake();

    /** Returns whether the caller no longer waits. */
    boolean isDone();
  }

  private record Waiter(long offset, IsolationLevel isolation, WakeUp wakeUp) {}

  private final ReplicaCore core;
  private List<Waiter> waiters = new ArrayList<>();

  public NewRecordWaiters(ReplicaCore core) {
    this.core = core;
  }

  /**
   * Notifies the caller as soon as the record at this offset is readable. It also removes the
   * callers that another replica has already notified, so that the list stays short.
   */
  public void add(long offset, IsolationLevel isolation, WakeUp wakeUp) {
    waiters.removeIf(waiter -> waiter.wakeUp().isDone());
    if (readableEnd(isolation) > offset) {
      wakeUp.wake();
    } else {
      waiters.add(new Waiter(offset, isolation, wakeUp));
    }
  }

  /** Notifies the callers whose records have become readable. */
  public void wakeReady() {
    if (!waiters.isEmpty()) {
      waiters.removeIf(
          waiter -> {
            boolean isReadable = readableEnd(waiter.isolation()) > waiter.offset();
            if (isReadable) {
              waiter.wakeUp().wake();
            }
            return isReadable;
          });
    }
  }

  /** Returns the offset below which consumers with this isolation level may read. */
  private long readableEnd(IsolationLevel isolation) {
    LogState log = core.log();
    if (isolation == IsolationLevel.READ_COMMITTED && log != null) {
      return log.lastStableOffset(core.highWatermark());
    }
    return core.highWatermark();
  }

  /** Notifies all callers, so that they fetch again and notice a change of the replica's role. */
  public void wakeAll() {
    List<Waiter> woken = waiters;
    waiters = new ArrayList<>();
    woken.forEach(waiter -> waiter.wakeUp().wake());
  }
}
