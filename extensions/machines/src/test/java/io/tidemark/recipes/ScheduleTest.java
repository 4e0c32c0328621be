package io.tidemark.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScheduleTest {
  @Test
  void an_hourly_job_is_due_on_the_next_hour() {
    Schedule hourly = Schedule.every(Duration.ofHours(1));
    Instant noon = Instant.parse("2030-01-01T12:00:00Z");

    assertEquals(noon, hourly.nextAfter(noon.minusNanos(1)));
    assertEquals(noon.plusSeconds(3_600), hourly.nextAfter(noon));
  }

  @ParameterizedTest
  @CsvSource({
    "2030-01-01T01:29:59Z, 2030-01-01T01:30:00Z",
    "2030-03-30T01:30:00Z, 2030-03-31T01:30:00Z",
    "2030-03-31T01:30:00Z, 2030-04-01T00:30:00Z",
    "2030-10-27T00:30:00Z, 2030-10-28T01:30:00Z"
  })
  void a_daily_job_is_due_once_a_day_across_daylight_saving_changes(Instant after, Instant due) {
    assertEquals(
        due, Schedule.dailyAt(LocalTime.of(2, 30), ZoneId.of("Europe/Berlin")).nextAfter(after));
  }
}
