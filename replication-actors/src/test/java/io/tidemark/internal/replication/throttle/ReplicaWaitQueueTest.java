package io.tidemark.internal.replication.throttle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReplicaWaitQueueTest {
  private static final int REPLICAS = 10_000;

  private long comparisons;

  private final class Replica {
    private final int number;

    Replica(int number) {
      this.number = number;
    }

    @Override
    public boolean equals(Object other) {
      comparisons++;
      return this == other;
    }

    @Override
    public int hashCode() {
      return number;
    }
  }

  private final List<Replica> replicas =
      IntStream.range(0, REPLICAS).mapToObj(Replica::new).toList();

  private double requestsPerSecond(ToLongFunction<Replica> pauseNanos) {
    return replicas.stream()
        .mapToLong(pauseNanos)
        .filter(pause -> pause > 0)
        .mapToDouble(pause -> 1e9 / pause)
        .sum();
  }

  @Test
  void waiting_replicas_cause_no_linear_search() {
    ReplicaWaitQueue line = new ReplicaWaitQueue();

    replicas.forEach(it -> line.pollPosition(it, 0));
    replicas.forEach(line::remove);

    assertThat(comparisons).as(comparisons + " comparisons").isLessThanOrEqualTo(REPLICAS);
  }

  @Test
  void replicas_waiting_for_a_catch_up_turn_poll_rarely() {
    CatchUpScheduler turns = new CatchUpScheduler(1);

    assertThat(requestsPerSecond(it -> turns.requestTurn(it, 0))).isLessThan(REPLICAS / 2);
  }

  @Test
  void queue_positions_are_exact_at_the_front_and_never_underestimated_further_back() {
    ReplicaWaitQueue line = new ReplicaWaitQueue();
    replicas.forEach(it -> line.pollPosition(it, 0));
    replicas.stream().filter(it -> it.number % 2 == 1).forEach(line::remove);

    for (int place = 0; place < REPLICAS / 2; place++) {
      int told = line.pollPosition(replicas.get(2 * place), 0);
      if (place <= ReplicaWaitQueue.EXACT_POSITIONS) {
        assertEquals(place, told);
      }
      assertThat(told).isGreaterThanOrEqualTo(place).isLessThan(REPLICAS / 2);
    }
  }
}
