package io.tidemark.machine.core;

import io.tidemark.memory.Limit;
import io.tidemark.memory.Limited;
import io.tidemark.memory.MemoryAccount;
import java.util.HashMap;
import java.util.Map;

/** Reports the fullest {@link Limited} state among those whose commands this leader has run. */
final class FullestMachines {
  /** Only the few machines above it need an entry. */
  private static final double LEAST_RATIO = 0.1;

  private final MemoryAccount account;
  private final Map<String, Double> ratios = new HashMap<>();

  FullestMachines(MemoryAccount account) {
    this.account = account;
  }

  void ran(String id, Object state) {
    if (state instanceof Limited it) {
      ratios.compute(id, (same, old) -> it.usedRatio() < LEAST_RATIO ? null : it.usedRatio());
      account.report(it.limit(), ratios.values().stream().reduce(0.0, Math::max));
    }
  }

  void stepDown() {
    ratios.clear();
    for (Limit limit : Limit.values()) {
      account.report(limit, 0);
    }
  }
}
