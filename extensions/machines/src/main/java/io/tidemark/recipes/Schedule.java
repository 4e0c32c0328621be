package io.tidemark.recipes;

import akka.annotation.ApiMayChange;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;

/**
 * Determines when a {@link ScheduledJob} is due. A schedule must give the same results on every
 * node.
 */
@FunctionalInterface
@ApiMayChange
public interface Schedule {
  /**
   * Returns the first due time strictly after the given time, or {@link Instant#MAX} if the job
   * should not run again.
   */
  Instant nextAfter(Instant time);

  /**
   * Returns a schedule that is due at every multiple of the interval since the Unix epoch. For
   * example, an hourly job runs on the hour in UTC, regardless of when it was started.
   *
   * @throws IllegalArgumentException if the interval is less than 1 ms
   */
  static Schedule every(Duration interval) {
    long intervalMs = interval.toMillis();
    if (intervalMs < 1) {
      throw new IllegalArgumentException("interval " + interval + "; allowed: from 1 ms");
    }
    return time ->
        Instant.ofEpochMilli((Math.floorDiv(time.toEpochMilli(), intervalMs) + 1) * intervalMs);
  }

  /**
   * Returns a schedule that is due once a day at a local time. If a daylight saving change skips
   * that time, the job runs later by the length of the gap. If the time occurs twice, the job runs
   * at the first occurrence.
   */
  static Schedule dailyAt(LocalTime timeOfDay, ZoneId zone) {
    return time -> {
      LocalDate day = LocalDate.ofInstant(time, zone);
      Instant today = day.atTime(timeOfDay).atZone(zone).toInstant();
      return today.isAfter(time)
          ? today
          : day.plusDays(1).atTime(timeOfDay).atZone(zone).toInstant();
    };
  }
}
