package io.tidemark.machines.internal.core.model;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.standby.ReplicatedStateContext;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;

class MonotonicClusterTimeTest {
  private long nowMs;
  private final MonotonicClusterTime stopwatch =
      new MonotonicClusterTime(
          (ReplicatedStateContext)
              Proxy.newProxyInstance(
                  ReplicatedStateContext.class.getClassLoader(),
                  new Class<?>[] {ReplicatedStateContext.class},
                  (proxy, now, none) -> nowMs * 1_000_000));

  /** Otherwise a lock that the restarted leader has granted would end early on this replica. */
  @Test
  void a_follower_adopts_the_time_in_a_record_of_the_leader_even_if_that_time_is_earlier() {
    stopwatch.adoptLoggedReading(1_000);
    nowMs += 60_000;

    stopwatch.adoptLoggedReading(1_500);
    nowMs += 100;

    assertEquals(1_600, stopwatch.nowMs());
  }

  @Test
  void a_leader_does_not_set_its_time_back_when_it_applies_its_own_records() {
    stopwatch.setLeading(true);
    nowMs += 100;

    stopwatch.adoptLoggedReading(0);

    assertEquals(100, stopwatch.nowMs());
  }
}
