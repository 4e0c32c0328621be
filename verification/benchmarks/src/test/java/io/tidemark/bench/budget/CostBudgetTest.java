package io.tidemark.bench.budget;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.bench.harness.RunResults;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Keeps the margins of {@code budget.txt} so narrow that the check notices a regression. */
class CostBudgetTest {
  private final CostBudget budget;

  CostBudgetTest() throws IOException {
    budget = CostBudget.load();
  }

  @Test
  void the_baseline_costs_of_each_workload_are_within_the_budget() {
    for (BudgetWorkload work : BudgetWorkloads.all()) {
      for (CostMetric count : work.counts()) {
        assertEquals(Optional.empty(), checkWithExtra(work.name(), count, 0));
      }
    }
  }

  @Test
  void each_count_of_a_feature_has_a_budget_that_its_baseline_meets() {
    for (FeatureCount count : FeatureCount.ALL) {
      assertEquals(Optional.empty(), checkWithExtra(count.work(), count.metric(), 0));
    }
  }

  @Test
  void an_extra_allocation_per_record_exceeds_the_budget() {
    for (String work : new String[] {"batches", "backlog"}) {
      assertTrue(
          checkWithExtra(work, CostMetric.ALLOCATED_BYTES, ProduceWorkload.RECORD_BYTES)
              .isPresent());
      assertTrue(
          checkWithExtra(work, CostMetric.CLIENT_ALLOCATED_BYTES, ProduceWorkload.RECORD_BYTES)
              .isPresent());
    }
  }

  @Test
  void an_extra_message_or_flush_for_an_unbatched_record_exceeds_the_budget() {
    assertTrue(checkWithExtra("lone", CostMetric.MESSAGES, 1).isPresent());
    assertTrue(checkWithExtra("lone", CostMetric.FLUSHES, 1).isPresent());
  }

  @Test
  void halving_the_commands_per_flush_violates_the_budget() {
    double usual = budget.lineOf("commands", CostMetric.OPERATIONS_PER_FLUSH).usual();
    assertTrue(checkWithExtra("commands", CostMetric.OPERATIONS_PER_FLUSH, -usual / 2).isPresent());
  }

  /** At the smaller size, a node stores 6 MB in the map, and 750 kB in each journal partition. */
  @ParameterizedTest(name = "{3}")
  @CsvSource({
    "day, READ_BYTES, 107000, one partition is scanned every week",
    "day, LOG_BYTES, 107000, one partition is rewritten every week",
    "restart, READ_BYTES, 6000000, a restart replays the map",
    "restart, LOG_BYTES, 750000, a restart rewrites one partition",
    "recovery, READ_BYTES, 75000, a recovery reads a tenth of its partition",
    "recovery, FLUSHES, 0.75, a recovery flushes once for each MB of its partition"
  })
  void a_cost_that_grows_with_the_amount_of_stored_data_exceeds_the_budget(
      String work, CostMetric metric, double extra, String regression) {
    var cost = new StoredSizeCosts.Cost(work, metric);
    double usual = budget.lineOf(work, metric).usual();

    assertThat(faultsAtTwoSizes(cost, usual, usual)).isEmpty();
    assertThat(faultsAtTwoSizes(cost, usual + extra, usual + 4 * extra))
        .as(regression)
        .anyMatch(fault -> fault.startsWith(work + "Growth " + metric + " is "));
  }

  @Test
  void a_workload_without_a_budget_fails_the_check() {
    assertThat(budget.check("new", CostMetric.MESSAGES, 0).orElseThrow()).contains("has no budget");
  }

  @Test
  void a_budget_file_line_without_a_limit_is_rejected() {
    assertThrows(IllegalArgumentException.class, () -> new CostBudget("lone messages 20"));
  }

  private List<String> faultsAtTwoSizes(StoredSizeCosts.Cost cost, double small, double large) {
    RunResults results = new RunResults();
    BudgetCommand.compareSizes(budget, Map.of(cost, small), Map.of(cost, large), results);
    return results.faults();
  }

  private Optional<String> checkWithExtra(String work, CostMetric count, double extra) {
    return budget.check(work, count, budget.lineOf(work, count).usual() + extra);
  }
}
