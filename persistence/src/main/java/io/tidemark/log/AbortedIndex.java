package io.tidemark.log;

import java.util.ArrayList;
import java.util.List;
import org.pcollections.TreePVector;

/**
 * The aborted transactions of a log, in the order of their markers. It follows from the log alone,
 * so all replicas agree on it (KIP-98). Immutable.
 */
public record AbortedIndex(TreePVector<Entry> entries) {
  /**
   * @param openFrom no transaction with a later marker begins before this offset
   */
  public record Entry(long producerId, long firstOffset, long markerOffset, long openFrom) {
    static final int BYTES = 4 * Long.BYTES;
  }

  public static final AbortedIndex EMPTY = new AbortedIndex(TreePVector.empty());

  /** The aborted transactions that overlap the offsets [{@code from}, {@code until}). */
  public List<Entry> overlapping(long from, long until) {
    List<Entry> found = new ArrayList<>();
    for (int i = firstFrom(from); i < entries.size(); i++) {
      Entry entry = entries.get(i);
      if (entry.firstOffset() < until) {
        found.add(entry);
      }
      if (entry.openFrom() >= until) {
        break;
      }
    }
    return found;
  }

  AbortedIndex plus(Entry entry) {
    return new AbortedIndex(entries.plus(entry));
  }

  /** Keeps the entries whose markers are in [{@code from}, {@code until}). */
  AbortedIndex keep(long from, long until) {
    return new AbortedIndex(entries.subList(firstFrom(from), firstFrom(until)));
  }

  private int firstFrom(long offset) {
    return BinarySearch.first(entries, entry -> entry.markerOffset() >= offset);
  }
}
