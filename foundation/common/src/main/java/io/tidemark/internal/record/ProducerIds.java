package io.tidemark.internal.record;

import static java.util.stream.Collectors.groupingBy;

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

  private static final int COUNTER_BITS = 40;
  private static final int EVICTION_DIVISOR = 100;

  private ProducerIds() {}

  /** Returns the producer ID with its principal number replaced by the given one. */
  public static long of(int principal, long producerId) {
    return ((long) principal << COUNTER_BITS) | (producerId & ((1L << COUNTER_BITS) - 1));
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
