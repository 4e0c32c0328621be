package io.tidemark.internal.readers;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Remembers roughly where and when a partition's log got the records that let compaction remove
 * events, such as a purge's tombstone. Only these deletions have to wait for a reader, so a paused
 * reader costs nothing in a log that deletes no events.
 *
 * <p>Invariant: every deletion lies within one of a bounded number of periods.
 */
final class DeletionHistory {
  private static final int MAX_PERIODS = 128;

  /** The offsets of the first and last deletion in a period, and the time of the first. */
  record Period(long firstOffset, long lastOffset, long startMs) {}

  private final long periodMs;
  private final List<Period> periods = new ArrayList<>();

  DeletionHistory(long periodMs) {
    this.periodMs = periodMs;
  }

  void add(long offset, long timeMs) {
    int last = periods.size() - 1;
    if (last >= 0 && timeMs - periods.get(last).startMs() < periodMs) {
      extend(last, offset);
    } else {
      periods.add(new Period(offset, offset, timeMs));
      if (periods.size() > MAX_PERIODS) {
        extend(0, periods.remove(1).lastOffset());
      }
    }
  }

  private void extend(int index, long lastOffset) {
    Period old = periods.get(index);
    periods.set(index, new Period(old.firstOffset(), lastOffset, old.startMs()));
  }

  /** Returns the period of the first deletion at or above an offset, or null if there is none. */
  @Nullable Period firstFrom(long offset) {
    Period first = null;
    for (int i = periods.size() - 1; i >= 0 && periods.get(i).lastOffset() >= offset; i--) {
      first = periods.get(i);
    }
    return first;
  }

  void writeCheckpoint(FieldWriter fields) {
    fields.writeList(
        periods,
        (out, it) ->
            out.writeVarlong(it.firstOffset).writeVarlong(it.lastOffset).writeVarlong(it.startMs));
  }

  void readCheckpoint(FieldReader fields) {
    periods.addAll(
        fields.readList(in -> new Period(in.readVarlong(), in.readVarlong(), in.readVarlong())));
  }
}
