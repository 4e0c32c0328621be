package io.tidemark.recipes.internal;

import akka.actor.typed.ActorSystem;
import akka.stream.KillSwitches;
import akka.stream.SharedKillSwitch;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.machines.MachineRef;
import java.util.HashMap;
import java.util.Map;

/**
 * Notifies the callers in this process that wait for a distributed lock when it is their turn. All
 * waiters for one lock share a single subscription to its current holder, so a handover costs one
 * notification and wakes only the next holder. This class is thread-safe.
 */
public final class LockWaiters {
  private static final class Watch {
    private final SharedKillSwitch killSwitch = KillSwitches.shared("lock");
    private final Map<String, Runnable> callbacksByClaim = new HashMap<>();
    private String head = "";
    private boolean isRunning;
  }

  private final ActorSystem<?> system;
  private final Map<String, Watch> watchesByLock = new HashMap<>();

  public LockWaiters(ActorSystem<?> system) {
    this.system = system;
  }

  /**
   * Registers a waiting claim. Call this after each renewal, so that a failed watch is restarted.
   *
   * @param onFirstInQueue runs when the claim is first in the lock's queue, and must not block
   */
  public synchronized void add(
      MachineRef<LockMachine.Queue> lock, String claim, Runnable onFirstInQueue) {
    Watch watch = watchesByLock.computeIfAbsent(lock.id(), it -> new Watch());
    if (watch.callbacksByClaim.put(claim, onFirstInQueue) == null && watch.head.equals(claim)) {
      onFirstInQueue.run();
    }
    if (!watch.isRunning) {
      watch.isRunning = true;
      ForeignStages.detach(
              lock.watch(new LockMachine.GetHead())
                  .via(watch.killSwitch.flow())
                  .runForeach(head -> handleNewHolder(watch, head.claim()), system))
          .whenComplete((done, failure) -> handleWatchEnded(watch));
    }
  }

  /** Unregisters a waiting claim, and stops watching the lock if it was the last one. */
  public synchronized void remove(String lockName, String claim) {
    Watch watch = watchesByLock.get(lockName);
    if (watch != null
        && watch.callbacksByClaim.remove(claim) != null
        && watch.callbacksByClaim.isEmpty()) {
      watchesByLock.remove(lockName);
      watch.killSwitch.shutdown();
    }
  }

  /** Records the lock's new holder, and notifies it if it is one of this process's waiters. */
  private synchronized void handleNewHolder(Watch watch, String head) {
    watch.head = head;
    watch.callbacksByClaim.getOrDefault(head, () -> {}).run();
  }

  private synchronized void handleWatchEnded(Watch watch) {
    watch.isRunning = false;
  }
}
