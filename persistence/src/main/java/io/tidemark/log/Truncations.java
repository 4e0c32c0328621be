package io.tidemark.log;

import java.util.ArrayList;
import java.util.List;

/**
 * Records where a log was truncated. The journal only grows, so truncated events stay in it as dead
 * entries.
 *
 * <p>Immutable. Invariant: cuts strictly increase in offset and in sequence number. So the first
 * cut after an event is the lowest one that affects it.
 */
final class Truncations {

  /** Records at or above {@code offset} are dead in events before {@code firstLiveSequenceNr}. */
  record Cut(long offset, long firstLiveSequenceNr) {}

  static final Truncations NONE = new Truncations(List.of());

  private final List<Cut> cuts;

  Truncations(List<Cut> cuts) {
    this.cuts = List.copyOf(cuts);
  }

  List<Cut> list() {
    return cuts;
  }

  Truncations add(long offset, long firstLiveSequenceNr) {
    List<Cut> kept = new ArrayList<>(cuts);
    kept.removeIf(cut -> cut.offset() >= offset);
    kept.add(new Cut(offset, firstLiveSequenceNr));
    return new Truncations(kept);
  }

  /**
   * Removes cuts at or below the log's start, because they only affect events that are no longer
   * served.
   */
  Truncations truncateFromStart(long startOffset) {
    if (cuts.isEmpty() || cuts.get(0).offset() > startOffset) {
      return this;
    }
    List<Cut> kept = new ArrayList<>(cuts);
    int last = -1;
    for (int i = 0; i < kept.size() && kept.get(i).offset() <= startOffset; i++) {
      last = i;
    }
    // The last of them still marks dead records of older events above the start.
    return new Truncations(kept.subList(last, kept.size()));
  }

  /**
   * Returns whether a batch that starts at {@code baseOffset} in event {@code sequenceNr} is still
   * part of the log.
   */
  boolean isLive(long baseOffset, long sequenceNr) {
    int behind = BinarySearch.first(cuts, cut -> cut.firstLiveSequenceNr() > sequenceNr);
    return behind == cuts.size() || baseOffset < cuts.get(behind).offset();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Truncations that && cuts.equals(that.cuts);
  }

  @Override
  public int hashCode() {
    return cuts.hashCode();
  }
}
