package io.tidemark.bench.features;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.bench.features.Rounds.Round;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RoundsTest {
  private final StringBuilder turns = new StringBuilder();

  @Test
  void slow_sides_warm_up_equally_and_then_take_turns_in_alternating_order() throws Exception {
    Rounds rounds = Rounds.measure(side('f'), side('p'), Double.MIN_NORMAL);

    assertThat(turns).hasToString("fp" + "fp" + "pf" + "fp");
    assertThat(rounds.all()).containsExactly(new Round(3, 4), new Round(6, 5), new Round(7, 8));
  }

  @Test
  void a_row_without_time_for_a_warmup_is_measured_once() throws Exception {
    assertThat(Rounds.measure(side('f'), side('p'), 0).all()).containsExactly(new Round(1, 2));
  }

  @ParameterizedTest
  @CsvSource({"10 15 20 90 90, yes", "90 15 20 21 90, nearly", "10 21 21 21 21, NO"})
  void the_median_ratio_meets_a_target_and_the_lower_quartile_nearly_meets_it(
      String costs, String verdict) {
    var rounds = Stream.of(costs.split(" ")).map(cost -> new Round(Double.parseDouble(cost), 10));

    assertThat(new Rounds(rounds.toList()).verdict(2)).isEqualTo(verdict);
  }

  /** Returns a side whose cost is the number of its turn. */
  private Callable<Double> side(char name) {
    return () -> (double) turns.append(name).length();
  }
}
