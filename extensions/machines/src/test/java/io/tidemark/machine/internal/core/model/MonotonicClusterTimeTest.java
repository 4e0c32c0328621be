package io.tidemark.machine.internal.core.model;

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
  void a_follower_goes_back_to_the_reading_of_a_leader_that_has_lost_time() {
    stopwatch.applied(1_000);
    nowMs += 60_000;

    stopwatch.applied(1_500);
    nowMs += 100;

    assertEquals(1_600, stopwatch.read());
  }

  @Test
  void a_leader_loses_no_time_while_its_readings_are_committed() {
    stopwatch.setLeading(true);
    nowMs += 100;

    stopwatch.applied(0);

    assertEquals(100, stopwatch.read());
  }
}
