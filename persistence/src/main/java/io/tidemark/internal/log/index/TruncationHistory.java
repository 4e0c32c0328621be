package io.tidemark.internal.log.index;

import io.tidemark.internal.record.encoding.BinarySearch;
import java.util.ArrayList;
import java.util.List;

/**
 * Remembers where a replica's log was truncated, so that reads can skip the discarded batches. The
 * journal is append-only, so those batches stay in its files, followed by new batches with the same
 * offsets. This class is immutable.
 *
 * <p>Invariant: truncations strictly increase in offset and in journal sequence number. The first
 * truncation after an event is therefore the lowest one that affects it.
 */
public final class TruncationHistory {

  /**
   * Discards the records at or above {@code offset} in events before {@code firstLiveSequenceNr}.
   */
  public record Truncation(long offset, long firstLiveSequenceNr) {}

  public static final TruncationHistory NONE = new TruncationHistory(List.of());

  private final List<Truncation> truncations;

  public TruncationHistory(List<Truncation> truncations) {
    this.truncations = List.copyOf(truncations);
  }

  public List<Truncation> list() {
    return truncations;
  }

  /**
   * Adds a truncation to the offset. Earlier truncations to the same or a higher offset are
   * dropped, because the new one discards their batches too.
   */
  TruncationHistory add(long offset, long firstLiveSequenceNr) {
    List<Truncation> kept = new ArrayList<>(truncations);
    kept.removeIf(truncation -> truncation.offset() >= offset);
    kept.add(new Truncation(offset, firstLiveSequenceNr));
    return new TruncationHistory(kept);
  }

  /**
   * Removes all but the last of the truncations at or below the log's start, because they only
   * affect events that are no longer read.
   */
  TruncationHistory truncateFromStart(long startOffset) {
    if (truncations.isEmpty() || truncations.get(0).offset() > startOffset) {
      return this;
    }
    List<Truncation> kept = new ArrayList<>(truncations);
    int last = -1;
    for (int i = 0; i < kept.size() && kept.get(i).offset() <= startOffset; i++) {
      last = i;
    }
    // Keep the last of these truncations, because the batches that it discarded may have offsets
    // above the log's start, and would become readable again.
    return new TruncationHistory(kept.subList(last, kept.size()));
  }

  /**
   * Returns whether a batch that starts at {@code baseOffset} in event {@code sequenceNr} is still
   * part of the log.
   */
  public boolean isLive(long baseOffset, long sequenceNr) {
    int nextIndex =
        BinarySearch.firstIndex(
            truncations, truncation -> truncation.firstLiveSequenceNr() > sequenceNr);
    return nextIndex == truncations.size() || baseOffset < truncations.get(nextIndex).offset();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof TruncationHistory that && truncations.equals(that.truncations);
  }

  @Override
  public int hashCode() {
    return truncations.hashCode();
  }
}
