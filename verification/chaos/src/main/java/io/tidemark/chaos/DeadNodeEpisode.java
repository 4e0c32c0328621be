package io.tidemark.chaos;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.chaos.fault.ChaosFault;
import io.tidemark.chaos.fault.FaultEpisode;
import io.tidemark.chaos.fault.Nemesis;

/**
 * Keeps one node dead while it restarts the other two, one after the other. The two must recover
 * from the death and from each restart <em>while the node is still dead</em>, because its return
 * would release anything that waits for it, and hide that wait. The node therefore stays dead for
 * longer than planned if the others are slow.
 */
final class DeadNodeEpisode {
  /** The operations of the chaos test that the episode needs. */
  interface Conductor {
    Nemesis.ActiveFault inject(ChaosFault fault) throws Exception;

    /** Waits until the given value of {@link System#nanoTime}. */
    void waitUntil(long deadlineNanos) throws Exception;

    /**
     * Waits until all nodes that no fault keeps down have recovered. After a timeout, it records a
     * violation and returns false.
     */
    boolean awaitRecovery(String cause) throws Exception;
  }

  private DeadNodeEpisode() {}

  /** Runs an episode whose first fault is the node's death, and whose others are the restarts. */
  static void run(FaultEpisode episode, Conductor conductor) throws Exception {
    ChaosFault death = episode.faults().get(0);
    long startNanos = System.nanoTime();
    Nemesis.ActiveFault deadNode = conductor.inject(death);
    boolean hasRecovered = conductor.awaitRecovery(death.label());
    for (int i = 1; hasRecovered && i < episode.faults().size(); i++) {
      ChaosFault restart = episode.faults().get(i);
      conductor.waitUntil(startNanos + MILLISECONDS.toNanos(restart.startMs()));
      Nemesis.ActiveFault stoppedNode = conductor.inject(restart);
      conductor.waitUntil(
          System.nanoTime() + MILLISECONDS.toNanos(restart.endMs() - restart.startMs()));
      stoppedNode.end();
      hasRecovered = conductor.awaitRecovery(restart.label() + " beside " + death.label());
    }
    conductor.waitUntil(startNanos + MILLISECONDS.toNanos(death.endMs()));
    deadNode.end();
  }
}
