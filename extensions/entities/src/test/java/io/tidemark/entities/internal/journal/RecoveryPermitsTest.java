package io.tidemark.entities.internal.journal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RecoveryPermitsTest {
  private static final long SECOND = 1_000_000_000L;

  private int stalled;

  private RecoveryPermits<Integer> requested(int max, int entities) {
    RecoveryPermits<Integer> permits = new RecoveryPermits<>(max, () -> stalled);
    IntStream.range(0, entities).forEach(permits::request);
    return permits;
  }

  @Test
  void short_recoveries_need_an_eighth_of_the_batches_while_replays_stay_limited() {
    RecoveryPermits<Integer> permits = requested(50, 10_000);
    Set<Integer> started = new HashSet<>();
    int batches = 0;
    for (int recovered = 0; recovered < 10_000; batches++) {
      long now = batches * SECOND / 100;
      List<Integer> batch = new ArrayList<>();
      Deque<Integer> holders = new ArrayDeque<>(permits.grant(now));
      while (!holders.isEmpty()) {
        assertThat(holders.size()).isLessThanOrEqualTo(50);
        int entity = holders.remove();
        if (started.add(entity)) {
          permits.lend(entity);
          batch.add(entity);
        } else {
          permits.release(entity, now);
          recovered++;
        }
        holders.addAll(permits.grant(now));
      }
      assertThat(batch.size()).isLessThanOrEqualTo(500);
      batch.forEach(it -> permits.reclaim(it, now));
    }

    assertThat(batches).isLessThanOrEqualTo(10_000 / 50 / 8);
  }

  @Test
  void no_additional_recovery_starts_while_none_finishes_unless_a_partition_is_unavailable() {
    RecoveryPermits<Integer> permits = requested(2, 10);
    permits.grant(0).forEach(permits::lend);
    assertThat(permits.grant(0)).isEmpty();

    stalled = 2;

    assertThat(permits.grant(0)).containsExactly(2, 3);
  }

  @Test
  void a_long_replay_does_not_make_a_started_recovery_time_out() {
    RecoveryPermits<Integer> permits = requested(1, 10);
    permits.grant(0).forEach(it -> permits.release(it, 0));
    permits.grant(0).forEach(permits::lend);
    assertThat(permits.grant(0)).containsExactly(2);

    permits.reclaim(1, 0);

    assertThat(permits.grant(19 * SECOND)).isEmpty();
    assertThat(permits.grant(20 * SECOND)).containsExactly(1);
  }
}
