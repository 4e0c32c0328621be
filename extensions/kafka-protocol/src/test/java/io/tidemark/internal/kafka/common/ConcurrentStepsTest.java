package io.tidemark.internal.kafka.common;

import static io.tidemark.internal.kafka.common.ConcurrentSteps.MAX_EXTRA_STEPS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how many steps run at once, and what their requests return. */
class ConcurrentStepsTest {
  private final ConcurrentSteps steps = new ConcurrentSteps();
  private final Deque<CompletableFuture<Void>> running = new ArrayDeque<>();

  private static List<Integer> items(int count) {
    return IntStream.range(0, count).boxed().toList();
  }

  private CompletableFuture<List<Integer>> run(int count) {
    return steps.run(
        items(count),
        item -> {
          running.add(new CompletableFuture<>());
          return running.getLast().thenApply(_ -> item);
        });
  }

  private void completeNewestFirst() {
    while (!running.isEmpty()) {
      running.removeLast().complete(null);
    }
  }

  @Test
  void steps_start_together_and_their_results_keep_the_order_of_the_request() {
    var results = run(200);
    assertThat(running).hasSize(200);

    completeNewestFirst();

    assertThat(results).isCompletedWithValue(items(200));
    assertThat(run(0)).isCompletedWithValue(List.of());
  }

  @Test
  void a_huge_request_runs_a_limited_number_of_steps_and_leaves_one_to_each_other_request() {
    var huge = run(3 * MAX_EXTRA_STEPS);
    var small = run(10);
    assertThat(running).hasSize(MAX_EXTRA_STEPS + 2);

    completeNewestFirst();

    assertThat(huge).isCompletedWithValue(items(3 * MAX_EXTRA_STEPS));
    assertThat(small).isCompletedWithValue(items(10));
  }

  @Test
  void a_failed_step_fails_its_request_which_then_frees_its_share_of_the_limit() {
    var failed = run(MAX_EXTRA_STEPS + 1);
    running.removeFirst().completeExceptionally(new IllegalStateException("a fault"));
    completeNewestFirst();

    assertThat(failed).isCompletedExceptionally();
    assertThat(run(MAX_EXTRA_STEPS + 1)).isNotDone();
    assertThat(running).hasSize(MAX_EXTRA_STEPS + 1);
  }
}
