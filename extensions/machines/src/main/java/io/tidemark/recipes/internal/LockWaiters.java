package io.tidemark.recipes.internal;

import akka.actor.typed.ActorSystem;
import akka.stream.KillSwitches;
import akka.stream.SharedKillSwitch;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.machine.MachineRef;
import java.util.HashMap;
import java.util.Map;

/**
 * Notifies the callers in this process that wait for a distributed lock when it is their turn. All
 * waiters for one lock share a single subscription to its current holder, so a handover costs one
 * notification and wakes only the next holder. This class is thread-safe.
 */
public final class LockWaiters {
  private static final class Watch {
    private final SharedKillSwitch stop = KillSwitches.shared("lock");
    private final Map<String, Runnable> claims = new HashMap<>();
    private String head = "";
    private boolean runs;
  }

  private final ActorSystem<?> system;
  private final Map<String, Watch> byLock = new HashMap<>();

  public LockWaiters(ActorSystem<?> system) {
    this.system = system;
  }

  /**
   * Registers a waiting claim. Call this after each renewal, so that a failed watch is restarted.
   *
   * @param seenFirst runs when the claim is first in the lock's queue, and must not block
   */
  public synchronized void add(
      MachineRef<LockMachine.Queue> lock, String claim, Runnable seenFirst) {
    Watch watch = byLock.computeIfAbsent(lock.id(), it -> new Watch());
    if (watch.claims.put(claim, seenFirst) == null && watch.head.equals(claim)) {
      seenFirst.run();
    }
    if (!watch.runs) {
      watch.runs = true;
      ForeignStages.detach(
              lock.watch(new LockMachine.GetHead())
                  .via(watch.stop.flow())
                  .runForeach(head -> seen(watch, head.claim()), system))
          .whenComplete((done, failure) -> ended(watch));
    }
  }

  /** Unregisters a waiting claim, and stops watching the lock if it was the last one. */
  public synchronized void remove(String lock, String claim) {
    Watch watch = byLock.get(lock);
    if (watch != null && watch.claims.remove(claim) != null && watch.claims.isEmpty()) {
      byLock.remove(lock);
      watch.stop.shutdown();
    }
  }

  /** Records the lock's new holder, and notifies it if it is one of this process's waiters. */
  private synchronized void seen(Watch watch, String head) {
    watch.head = head;
    watch.claims.getOrDefault(head, () -> {}).run();
  }

  private synchronized void ended(Watch watch) {
    watch.runs = false;
  }
}
