package io.tidemark.management.internal.monitor;

import io.tidemark.management.internal.status.GroupLagTracker.Range;
import io.tidemark.management.internal.status.RangeContent;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Remembers what the scans of {@link UnreadRecordsProbe} have found, and decides when a range needs
 * another scan. This class is thread-safe.
 *
 * <p>Invariant: a range is scanned again until a result is final, so a passing failure cannot make
 * a group look stalled for good.
 */
final class RangeContentCache {
  private record Entry(RangeContent content, boolean needsScan) {}

  private final Map<Range, Entry> entries = new HashMap<>();
  private final Set<Range> recentlyUsed = new HashSet<>();

  /**
   * Returns the last result for the range, or UNKNOWN until a scan has ended.
   *
   * @param startScan starts a scan in the background, and returns false if there is no room for it
   */
  synchronized RangeContent lookUp(Range range, Predicate<Range> startScan) {
    recentlyUsed.add(range);
    Entry entry = entries.getOrDefault(range, new Entry(RangeContent.UNKNOWN, true));
    if (entry.content() == RangeContent.OPEN_TRANSACTION) {
      // The transaction will end, so this result is used only once.
      entries.remove(range);
    } else if (entry.needsScan()) {
      entries.put(range, new Entry(entry.content(), !startScan.test(range)));
    }
    return entry.content();
  }

  synchronized void complete(Range range, RangeContent content) {
    entries.replace(range, new Entry(content, false));
  }

  /** Counts an unreadable range as containing records, because it blocks the consumers too. */
  synchronized void fail(Range range) {
    entries.replace(range, new Entry(RangeContent.RECORDS, true));
  }

  /** Removes the ranges that nobody has looked up since the last call. */
  synchronized void evictUnused() {
    entries.keySet().retainAll(recentlyUsed);
    recentlyUsed.clear();
  }
}
