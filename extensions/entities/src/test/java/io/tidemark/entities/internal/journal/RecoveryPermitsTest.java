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
  void
      lending_permits_batches_short_recoveries_eight_times_better_without_exceeding_the_replay_limit() {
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
  void
      lent_permits_start_no_extra_recoveries_before_any_recovery_finishes_unless_a_partition_is_unavailable() {
    RecoveryPermits<Integer> permits = requested(2, 10);
    permits.grant(0).forEach(permits::lend);
    assertThat(permits.grant(0)).isEmpty();

    stalled = 2;

    assertThat(permits.grant(0)).containsExactly(2, 3);
  }

  @Test
  void a_recovery_that_lent_its_permit_to_a_long_replay_gets_a_permit_back_after_20_seconds() {
    RecoveryPermits<Integer> permits = requested(1, 10);
    permits.grant(0).forEach(it -> permits.release(it, 0));
    permits.grant(0).forEach(permits::lend);
    assertThat(permits.grant(0)).containsExactly(2);

    permits.reclaim(1, 0);

    assertThat(permits.grant(19 * SECOND)).isEmpty();
    assertThat(permits.grant(20 * SECOND)).containsExactly(1);
  }
}
