package io.tidemark.recipes;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;

/** The times at which a job is due. It must be the same on each node. */
@FunctionalInterface
public interface Schedule {
  /** Returns the first due time that is later than this time; {@link Instant#MAX} for none. */
  Instant nextAfter(Instant time);

  /**
   * At each multiple of the interval since 1970. So an hourly job runs on the hour.
   *
   * @param interval at least 1 ms
   */
  static Schedule every(Duration interval) {
    long millis = interval.toMillis();
    if (millis < 1) {
      throw new IllegalArgumentException("interval " + interval + "; allowed: from 1 ms");
    }
    return time -> Instant.ofEpochMilli((Math.floorDiv(time.toEpochMilli(), millis) + 1) * millis);
  }

  /** Once a day, also on the days when the zone's clocks change. */
  static Schedule dailyAt(LocalTime at, ZoneId zone) {
    return time -> {
      LocalDate day = LocalDate.ofInstant(time, zone);
      Instant today = day.atTime(at).atZone(zone).toInstant();
      return today.isAfter(time) ? today : day.plusDays(1).atTime(at).atZone(zone).toInstant();
    };
  }
}
