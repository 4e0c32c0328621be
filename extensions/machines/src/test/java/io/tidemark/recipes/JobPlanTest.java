package io.tidemark.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.recipes.JobMachine.Plan;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;

class JobPlanTest {
  private final Plan ranOnDay5 = Plan.firstRunAfter(at(5, 3), daily(3), at(0, 0));

  private static Instant at(int day, int hour) {
    return Instant.ofEpochSecond((day * 24L + hour) * 3_600);
  }

  private static Schedule daily(int hour) {
    return Schedule.dailyAt(LocalTime.of(hour, 0), ZoneOffset.UTC);
  }

  @Test
  void a_changed_schedule_applies_from_its_deployment_and_an_older_node_does_not_revert_it() {
    Plan changed = ranOnDay5.replanIfOutdated(daily(5), at(5, 12), at(5, 12));

    assertEquals(at(6, 5), changed.due());
    assertEquals(changed, changed.replanIfOutdated(daily(3), at(5, 13), at(0, 0)));
  }

  @Test
  void a_changed_schedule_keeps_a_run_that_was_missed() {
    assertEquals(ranOnDay5, ranOnDay5.replanIfOutdated(daily(5), at(6, 4), at(6, 4)));
  }

  @Test
  void a_last_run_in_the_future_does_not_pause_the_job() {
    assertEquals(at(2, 3), ranOnDay5.replanIfOutdated(daily(3), at(1, 12), at(0, 0)).due());
  }

  @Test
  void a_failed_run_keeps_its_due_time_and_is_retried_with_a_backoff_of_at_most_one_minute() {
    Plan plan = ranOnDay5;
    for (int seconds : new int[] {1, 2, 4, 8, 16, 32, 60, 60}) {
      plan = plan.afterFailure(at(9, 0)).replanIfOutdated(daily(5), at(9, 0), at(9, 0));
      assertEquals(at(6, 3), plan.due());
      assertEquals(at(9, 0).plusSeconds(seconds), plan.attemptAt());
    }
  }

  @Test
  void a_changed_schedule_replaces_a_plan_that_the_old_release_made_during_the_deployment() {
    assertEquals(at(6, 1), ranOnDay5.replanIfOutdated(daily(1), at(5, 4), at(5, 2)).due());
  }

  @Test
  void a_schedule_that_returns_no_later_time_is_rejected() {
    assertThrows(
        IllegalStateException.class, () -> Plan.firstRunAfter(at(5, 3), it -> it, at(0, 0)));
    assertThrows(
        IllegalStateException.class, () -> Plan.firstRunAfter(at(5, 3), it -> null, at(0, 0)));
  }

  @Test
  void the_plan_of_a_rolled_back_canary_is_replaced_after_one_missed_run() {
    Schedule never = it -> Instant.MAX;
    Plan ofCanary = ranOnDay5.replanIfOutdated(never, at(5, 12), at(5, 12));

    Plan resumed = ofCanary.replanIfOutdated(daily(3), at(6, 4), at(0, 0));

    assertEquals(at(7, 3), resumed.due());
    assertEquals(Instant.MAX, resumed.replanIfOutdated(never, at(6, 4), at(5, 12)).due());
  }

  @Test
  void an_older_schedule_never_postpones_a_run() {
    Plan changed = ranOnDay5.replanIfOutdated(daily(5), at(5, 12), at(5, 12));

    assertEquals(changed, changed.replanIfOutdated(daily(3), at(6, 4), at(0, 0)));
  }
}
