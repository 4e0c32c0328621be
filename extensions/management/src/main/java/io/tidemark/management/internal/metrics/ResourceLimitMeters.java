package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.controller.ClusterLimits;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Registers Micrometer gauges for Tidemark's heap usage on this node, by purpose (such as requests
 * or indexes) and by owner (such as a topic), and for the used fraction of each of Tidemark's
 * capacity limits, such as its memory budget. They let an operator add capacity before a limit is
 * reached and requests are rejected.
 */
public final class ResourceLimitMeters {
  /**
   * How many of the largest owners in each category get their own time series. The rest share one.
   */
  private static final int MAX_OWNERS = 10;

  private final MemoryBudget memory;
  private final MultiGauge used;
  private volatile Map<Tags, Long> bytes = Map.of();

  public ResourceLimitMeters(MeterRegistry registry, Node node, MemoryBudget memory) {

    this.memory = memory;
    this.used =
        MultiGauge.builder("tidemark.memory.used")
            .baseUnit("bytes")
            .description("Heap that Tidemark holds")
            .register(registry);
    for (MemoryCategory use : MemoryCategory.values()) {
      if (!use.isResident() || use == MemoryCategory.INDEXES) {
        Gauge.builder("tidemark.memory.limit", () -> memory.limit(use))
            .baseUnit("bytes")
            .tag("pool", use.pool())
            .description("The part of tidemark.memory that a pool may hold now")
            .register(registry);
      }
    }
    ratio(registry, "memory", memory::residentRatio);
    for (CapacityLimit limit : CapacityLimit.values()) {
      ratio(registry, limit.label(), () -> memory.usedRatio(limit));
    }
    ClusterLimits.RATIOS.forEach(
        (name, of) -> ratio(registry, name, () -> of.applyAsDouble(node.broker().image())));
  }

  private static void ratio(MeterRegistry registry, String limit, Supplier<Number> value) {
    Gauge.builder("tidemark.limit.used.ratio", value)
        .tag("limit", limit)
        .description("How much of a limit is used, from 0 to 1")
        .register(registry);
  }

  /** Updates the heap usage of each owner, and adds or removes time series if the largest owners have changed. */
  public void update() {
    Map<Tags, Long> all = new HashMap<>();
    for (MemoryCategory use : MemoryCategory.values()) {
      var owners = new ArrayList<>(memory.byOwner(use).entrySet());
      owners.sort(Map.Entry.<String, Long>comparingByValue().reversed());
      for (int i = 0; i < owners.size(); i++) {
        String owner = i < MAX_OWNERS ? owners.get(i).getKey() : "(others)";
        all.merge(
            Tags.of("pool", use.pool(), "use", use.label(), "owner", owner),
            owners.get(i).getValue(),
            Long::sum);
      }
    }
    bytes = all;
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    all.keySet().forEach(it -> rows.add(MultiGauge.Row.of(it, () -> bytes.getOrDefault(it, 0L))));
    used.register(rows);
  }
}
