package io.tidemark.internal.record;

import static java.util.stream.Collectors.groupingBy;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Embeds in a producer ID which authenticated user (principal) it was issued to. The upper 23 bits
 * are a number assigned to the principal, and the lower 40 bits are unique.
 *
 * <p>Every replica can thus tell from a batch who owns its producer ID, without a lookup table.
 * When a log has too many producers, it evicts those of the principal that has the most, so that
 * one user cannot displace the producers of the others.
 */
public final class ProducerIds {
  /**
   * The principal number in the IDs issued to the application, to nodes and to unauthenticated
   * clients.
   */
  public static final int NO_PRINCIPAL = 0;

  public static final int MAX_PRINCIPAL = (1 << 23) - 1;

  /** How many IDs {@link #firstIdAt} sets aside for each second. */
  public static final int IDS_PER_SECOND = 256;

  private static final int COUNTER_BITS = 40;
  private static final long CLOCK_ORIGIN_MS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  /**
   * Keeps a clock that is far ahead from using up more than half of the IDs. The counter's highest
   * bit is reserved for topics that are restored under a new name.
   */
  private static final long MAX_CLOCK_SECONDS = (1L << (COUNTER_BITS - 2)) / IDS_PER_SECOND;

  private static final int EVICTION_DIVISOR = 100;

  private ProducerIds() {}

  /** Returns the producer ID with its principal number replaced by the given one. */
  public static long of(int principal, long producerId) {
    return ((long) principal << COUNTER_BITS) | (producerId & ((1L << COUNTER_BITS) - 1));
  }

  /**
   * Returns the lowest ID for a controller that becomes active at this time. It exceeds the IDs of
   * earlier controllers, even if the metadata has lost them, unless they assigned more than {@link
   * #IDS_PER_SECOND} on average. The result stops rising in 2060.
   *
   * @param wallClockMs the time in ms since 1970
   */
  public static long firstIdAt(long wallClockMs) {
    long elapsedMs = Math.max(0, wallClockMs - CLOCK_ORIGIN_MS);
    return Math.min(elapsedMs, MAX_CLOCK_SECONDS * 1_000) * IDS_PER_SECOND / 1_000;
  }

  public static int principalOf(long producerId) {
    return producerId < 0 ? NO_PRINCIPAL : (int) (producerId >> COUNTER_BITS);
  }

  /**
   * Chooses the producers to evict from a log that has too many: the longest idle ones of the
   * principal with the most producers. It evicts a hundredth of that principal's producers at once,
   * so that the next new producers need no search.
   *
   * @param lastOffset returns the offset at which a producer was last active
   */
  public static List<Long> selectForEviction(
      Stream<Long> candidates, ToLongFunction<Long> lastOffset) {
    List<Long> largestGroup = List.of();
    for (List<Long> ids :
        new TreeMap<>(candidates.collect(groupingBy(ProducerIds::principalOf))).values()) {
      if (ids.size() > largestGroup.size()) {
        largestGroup = ids;
      }
    }
    return largestGroup.stream()
        .map(id -> new LastActivity(id, lastOffset.applyAsLong(id)))
        .sorted(Comparator.comparingLong(LastActivity::offset))
        .limit(Math.max(1, largestGroup.size() / EVICTION_DIVISOR))
        .map(LastActivity::id)
        .toList();
  }

  private record LastActivity(long id, long offset) {}
}
