package io.tidemark.bench.budget;

import java.util.List;

/**
 * Lists the workloads that the performance regression check {@code bench budget} runs. {@link
 * BudgetCommand} itself adds the measurements of an idle cluster, of growing data, and of each
 * {@link FeatureCount}.
 */
public final class BudgetWorkloads {
  private BudgetWorkloads() {}

  public static List<BudgetWorkload> all() {
    return List.of(
        ProduceWorkload.lone(),
        ProduceWorkload.batches("batches"),
        new BacklogReadWorkload(),
        new SequentialCommandWorkload(),
        new EntityEventWorkload(),
        new ConcurrentCommandWorkload(),
        new FixedRateOrderWorkload());
  }
}
