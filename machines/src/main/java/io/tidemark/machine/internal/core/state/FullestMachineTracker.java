package io.tidemark.machine.internal.core.state;

import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.CapacityLimited;
import io.tidemark.internal.memory.MemoryAccount;
import java.util.HashMap;
import java.util.Map;

/**
 * Reports the fullest {@link CapacityLimited} state among those whose commands this leader has run.
 */
public final class FullestMachineTracker {
  /** Only the few machines above it need an entry. */
  private static final double LEAST_RATIO = 0.1;

  private final MemoryAccount account;
  private final Map<String, Double> ratios = new HashMap<>();

  public FullestMachineTracker(MemoryAccount account) {
    this.account = account;
  }

  public void ran(String id, Object state) {
    if (state instanceof CapacityLimited it) {
      ratios.compute(id, (same, old) -> it.usedRatio() < LEAST_RATIO ? null : it.usedRatio());
      account.report(it.limit(), ratios.values().stream().reduce(0.0, Math::max));
    }
  }

  public void stepDown() {
    ratios.clear();
    for (CapacityLimit limit : CapacityLimit.values()) {
      account.report(limit, 0);
    }
  }
}
