package io.tidemark.internal.replication.throttle;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.log.compaction.CompactionSizes;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CompactionPermitTest {
  private final CompactionPermit permit = new CompactionPermit(CompactionSizes.DEFAULT);
  private final List<String> wakeUps = new ArrayList<>();

  private boolean tryAcquire(String replica) {
    return permit.tryAcquire(replica, () -> wakeUps.add(replica));
  }

  @Test
  void a_release_wakes_only_the_replica_that_has_waited_longest() {
    assertThat(tryAcquire("a")).isTrue();
    assertThat(tryAcquire("b")).isFalse();
    assertThat(tryAcquire("c")).isFalse();
    assertThat(tryAcquire("b")).isFalse();

    permit.release("a");

    assertThat(wakeUps).containsExactly("b");
    assertThat(tryAcquire("c")).isFalse();
    assertThat(tryAcquire("b")).isTrue();
  }

  @Test
  void a_replica_that_stops_waiting_or_never_asked_wakes_nobody() {
    List.of("a", "b", "c").forEach(this::tryAcquire);

    permit.release("b");
    permit.release("stranger");

    assertThat(wakeUps).isEmpty();
    assertThat(tryAcquire("a")).isTrue();
  }

  @Test
  void a_woken_replica_that_does_not_use_the_permit_passes_it_on() {
    List.of("a", "b", "c").forEach(this::tryAcquire);

    List.of("a", "b", "c").forEach(permit::release);

    assertThat(wakeUps).containsExactly("b", "c");
  }
}
