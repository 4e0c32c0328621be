package io.tidemark.client.internal.metrics;

import static io.tidemark.client.internal.metrics.LabelledCounters.MAX_LABELS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LabelledCountersTest {
  private final LabelledCounters<String, AtomicLong> counters =
      new LabelledCounters<>("others", AtomicLong::new);

  @Test
  void shared_counters_stay_until_their_last_client_closes_even_if_one_closes_twice() {
    var first = counters.open("orders");
    var second = counters.open("orders");
    first.counters().addAndGet(3);

    first.close();
    first.close();

    assertThat(counters.snapshot().get("orders")).hasValue(3);
    second.close();
    assertThat(counters.snapshot()).isEmpty();
  }

  @Test
  void clients_beyond_the_limit_are_counted_together_and_known_labels_are_not() {
    var leases = IntStream.range(0, MAX_LABELS + 50).mapToObj(i -> counters.open("t" + i)).toList();
    leases.forEach(lease -> lease.counters().incrementAndGet());

    assertThat(counters.snapshot()).hasSize(MAX_LABELS + 1);
    assertThat(counters.snapshot().get("others")).hasValue(50);
    assertThat(counters.open("t0").counters()).isSameAs(leases.getFirst().counters());
    leases.forEach(LabelledCounters.Lease::close);
    assertThat(counters.snapshot()).containsOnlyKeys("t0");
  }
}
