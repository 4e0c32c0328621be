package io.tidemark.machines.internal.core.state;

import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.CapacityLimited;
import io.tidemark.internal.memory.MemoryAccount;
import java.util.HashMap;
import java.util.Map;

/**
 * Reports how close the fullest state machine of a partition is to a fixed limit, such as the
 * maximum number of waiters for a lock, so that operators can be warned before requests fail. It
 * covers only states that report their usage by implementing {@link CapacityLimited}, and for which
 * this leader has run commands.
 */
public final class FullestMachineTracker {
  /**
   * State machines that use less than this share of their limit are not tracked, to save memory.
   */
  private static final double MIN_TRACKED_RATIO = 0.1;

  private final MemoryAccount account;
  private final Map<String, Double> usedRatios = new HashMap<>();

  public FullestMachineTracker(MemoryAccount account) {
    this.account = account;
  }

  /**
   * Records how much of its limit a state uses after a command, and reports the partition's highest
   * usage.
   */
  public void updateUsage(String machineId, Object state) {
    if (state instanceof CapacityLimited limited) {
      usedRatios.compute(
          machineId,
          (key, old) -> limited.usedRatio() < MIN_TRACKED_RATIO ? null : limited.usedRatio());
      account.report(limited.limit(), usedRatios.values().stream().reduce(0.0, Math::max));
    }
  }

  public void stepDown() {
    usedRatios.clear();
    for (CapacityLimit limit : CapacityLimit.values()) {
      account.report(limit, 0);
    }
  }
}
