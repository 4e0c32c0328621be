package io.tidemark.bench.budget;

import java.util.List;

/** The works that have a budget, beside the idle minute. */
public final class BudgetWorkloads {
  private BudgetWorkloads() {}

  public static List<BudgetWorkload> all() {
    return List.of(
        ProduceWorkload.lone(),
        ProduceWorkload.batches("batches"),
        new BacklogReadWorkload(),
        new SequentialCommandWorkload(),
        new EntityEventWorkload(),
        new ConcurrentCommandWorkload());
  }
}
