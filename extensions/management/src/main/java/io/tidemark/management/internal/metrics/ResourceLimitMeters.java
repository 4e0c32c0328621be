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
  private final MultiGauge usedMemory;
  private volatile Map<Tags, Long> usedBytesByTags = Map.of();

  public ResourceLimitMeters(MeterRegistry registry, Node node, MemoryBudget memory) {

    this.memory = memory;
    this.usedMemory =
        MultiGauge.builder("tidemark.memory.used")
            .baseUnit("bytes")
            .description("Heap that Tidemark holds")
            .register(registry);
    for (MemoryCategory category : MemoryCategory.values()) {
      if (!category.isResident() || category == MemoryCategory.INDEXES) {
        Gauge.builder("tidemark.memory.limit", () -> memory.limit(category))
            .baseUnit("bytes")
            .tag("pool", category.poolName())
            .description("The part of tidemark.memory that a pool may hold now")
            .register(registry);
      }
    }
    registerUsedRatio(registry, "memory", memory::residentRatio);
    for (CapacityLimit limit : CapacityLimit.values()) {
      registerUsedRatio(registry, limit.label(), () -> memory.usedRatio(limit));
    }
    ClusterLimits.USAGE_RATIOS.forEach(
        (name, usedRatio) ->
            registerUsedRatio(
                registry, name, () -> usedRatio.applyAsDouble(node.broker().image())));
  }

  private static void registerUsedRatio(
      MeterRegistry registry, String limit, Supplier<Number> value) {
    Gauge.builder("tidemark.limit.used.ratio", value)
        .tag("limit", limit)
        .description("How much of a limit is used, from 0 to 1")
        .register(registry);
  }

  /**
   * Updates the heap usage of each owner, and adds or removes time series if the largest owners
   * have changed.
   */
  public void update() {
    Map<Tags, Long> usage = new HashMap<>();
    for (MemoryCategory category : MemoryCategory.values()) {
      var owners = new ArrayList<>(memory.usedBytesByOwner(category).entrySet());
      owners.sort(Map.Entry.<String, Long>comparingByValue().reversed());
      for (int i = 0; i < owners.size(); i++) {
        String owner = i < MAX_OWNERS ? owners.get(i).getKey() : "(others)";
        usage.merge(
            Tags.of("pool", category.poolName(), "use", category.label(), "owner", owner),
            owners.get(i).getValue(),
            Long::sum);
      }
    }
    usedBytesByTags = usage;
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    usage
        .keySet()
        .forEach(it -> rows.add(MultiGauge.Row.of(it, () -> usedBytesByTags.getOrDefault(it, 0L))));
    usedMemory.register(rows);
  }
}
