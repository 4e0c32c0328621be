package io.tidemark.entities.internal.query;

import io.tidemark.internal.entityjournal.LogPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The sorted persistence IDs that a scan of the journal has found, from which a node serves pages
 * of IDs. If not all IDs fit into its memory, it keeps a range that begins with the requested page.
 *
 * <p>Invariant: it has all IDs within its range that have been added and not removed. This class is
 * not thread-safe.
 */
final class SortedIds {
  private static final int OVERHEAD_BYTES_PER_ID = 88;

  /** A request for up to {@code limit} IDs after the given one. */
  record Page(Optional<String> afterId, long limit) {}

  /** The positions up to which the partitions have been scanned. */
  private final Map<Integer, LogPosition> positions = new HashMap<>();

  private final NavigableSet<String> ids = new TreeSet<>();
  private final long maxBytes;
  private long bytes;

  /** The exclusive start of the range, or null if no lower ID has been dropped. */
  private @Nullable String lowerBound;

  /** The exclusive end of the range, or null if no higher ID has been dropped. */
  private @Nullable String upperBound;

  /** Creates an empty set, which exceeds {@code maxBytes} only to hold a requested page. */
  SortedIds(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Adds an ID, and drops those that the page needs least if the memory is used up. */
  void add(String id, Page page) {
    boolean isInRange =
        (lowerBound == null || id.compareTo(lowerBound) > 0)
            && (upperBound == null || id.compareTo(upperBound) < 0);
    if (isInRange && ids.add(id)) {
      bytes += bytesOf(id);
    }
    while (bytes > maxBytes) {
      String first = ids.first();
      if (page.afterId().filter(it -> first.compareTo(it) <= 0).isPresent()) {
        lowerBound = first;
        remove(first);
      } else if (ids.size() > page.limit()) {
        upperBound = ids.last();
        remove(upperBound);
      } else {
        return;
      }
    }
  }

  void remove(String id) {
    if (ids.remove(id)) {
      bytes -= bytesOf(id);
    }
  }

  private static long bytesOf(String id) {
    return OVERHEAD_BYTES_PER_ID + 2L * id.length();
  }

  /** Returns the page's IDs, or null if some of them may lie outside the range. */
  @Nullable List<String> find(Page page) {
    Optional<String> afterId = page.afterId();
    if (lowerBound != null && (afterId.isEmpty() || afterId.get().compareTo(lowerBound) < 0)) {
      return null;
    }
    // Unlike a stream, an iterator does not count all later IDs first.
    List<String> found = new ArrayList<>();
    var later = afterId.map(it -> ids.tailSet(it, /* inclusive= */ false)).orElse(ids).iterator();
    while (found.size() < page.limit() && later.hasNext()) {
      found.add(later.next());
    }
    return upperBound == null || found.size() >= page.limit() ? found : null;
  }

  /** Returns the position up to which a partition has been scanned. */
  LogPosition positionIn(int partition) {
    return positions.getOrDefault(partition, LogPosition.START);
  }

  void advanceTo(int partition, LogPosition position) {
    positions.put(partition, position);
  }

  /** Returns the estimated size on the heap. */
  long bytes() {
    return bytes;
  }
}
