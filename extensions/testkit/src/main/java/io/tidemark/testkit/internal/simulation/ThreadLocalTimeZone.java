package io.tidemark.testkit.internal.simulation;

import static java.util.Objects.requireNonNull;

import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Date;
import java.util.TimeZone;
import org.jspecify.annotations.Nullable;

/**
 * Temporarily changes the JVM's default time zone for the calling thread only, so that parallel
 * tests are not affected. The test kit runs event handlers in two zones that are 26 hours apart, to
 * detect handlers that read the current date, for example with {@code LocalDate.now()}.
 */
final class ThreadLocalTimeZone extends TimeZone {
  private final transient Thread thread = Thread.currentThread();
  private final TimeZone original;

  /**
   * The zone that {@link #thread} sees, or null while this instance is being installed as the
   * default.
   */
  private transient volatile @Nullable TimeZone override;

  private ThreadLocalTimeZone(TimeZone original) {
    this.original = original;
    setID(original.getID());
  }

  /** Runs the code in two zones that never have the same date. */
  static synchronized void runOnTwoDates(Runnable code) {
    ThreadLocalTimeZone zone = new ThreadLocalTimeZone(TimeZone.getDefault());
    TimeZone.setDefault(zone);
    try {
      for (int hours : new int[] {-12, 14}) {
        zone.override = TimeZone.getTimeZone(ZoneOffset.ofHours(hours));
        code.run();
      }
    } finally {
      TimeZone.setDefault(zone.original);
      zone.override = zone.original;
    }
  }

  private TimeZone zoneOfCurrentThread() {
    if (!Thread.currentThread().equals(thread)) {
      return original;
    }
    return requireNonNull(override, "the zone is chosen before any handler runs");
  }

  /**
   * Returns a copy of the calling thread's zone, because the JDK clones the default zone on every
   * read. The JDK also clones a zone when it is installed, and must then get this instance itself.
   */
  @Override
  public Object clone() {
    boolean isBeingInstalled = Thread.currentThread().equals(thread) && override == null;
    return isBeingInstalled ? this : zoneOfCurrentThread().clone();
  }

  @Override
  public ZoneId toZoneId() {
    return zoneOfCurrentThread().toZoneId();
  }

  @Override
  public int getOffset(int era, int year, int month, int day, int weekday, int ms) {
    return zoneOfCurrentThread().getOffset(era, year, month, day, weekday, ms);
  }

  @Override
  public int getRawOffset() {
    return zoneOfCurrentThread().getRawOffset();
  }

  @Override
  public void setRawOffset(int ms) {
    throw new UnsupportedOperationException("only its clones can be changed");
  }

  @Override
  public boolean useDaylightTime() {
    return zoneOfCurrentThread().useDaylightTime();
  }

  @Override
  public boolean inDaylightTime(Date date) {
    return zoneOfCurrentThread().inDaylightTime(date);
  }
}
