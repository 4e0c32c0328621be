package io.tidemark.bench.budget;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Keeps the margins of {@code budget.txt} so narrow that the check notices a regression. */
class CostBudgetTest {
  private final CostBudget budget;

  CostBudgetTest() throws IOException {
    budget = CostBudget.load();
  }

  @Test
  void the_usual_counts_of_each_work_pass() {
    for (BudgetWorkload work : BudgetWorkloads.all()) {
      for (CostMetric count : work.counts()) {
        assertEquals(Optional.empty(), checkWithExtra(work.name(), count, 0));
      }
    }
  }

  @Test
  void one_more_copy_of_each_record_in_one_process_fails() {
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
  void one_more_message_or_flush_for_a_lone_record_fails() {
    assertTrue(checkWithExtra("lone", CostMetric.MESSAGES, 1).isPresent());
    assertTrue(checkWithExtra("lone", CostMetric.FLUSHES, 1).isPresent());
  }

  @Test
  void half_as_many_commands_in_a_flush_fail() {
    double usual = budget.lineOf("commands", CostMetric.OPERATIONS_PER_FLUSH).usual();
    assertTrue(checkWithExtra("commands", CostMetric.OPERATIONS_PER_FLUSH, -usual / 2).isPresent());
  }

  @Test
  void a_work_without_a_budget_fails() {
    assertThat(budget.check("new", CostMetric.MESSAGES, 0).orElseThrow()).contains("has no budget");
  }

  @Test
  void a_line_without_a_limit_is_rejected() {
    assertThrows(IllegalArgumentException.class, () -> new CostBudget("lone messages 20"));
  }

  private Optional<String> checkWithExtra(String work, CostMetric count, double extra) {
    return budget.check(work, count, budget.lineOf(work, count).usual() + extra);
  }
}
