package io.tidemark.entities;

import akka.persistence.query.Offset;
import io.tidemark.stream.FieldReader;
import io.tidemark.stream.FieldWriter;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How far a query by tag or by slices has read: one log offset for each partition of its range. A
 * query that starts here continues after the event that had this offset, also inside an atomic
 * write.
 */
public final class JournalOffset extends Offset {
  private final int firstPartition;

  /** The record to read next, and how many of its matching events were emitted already. */
  private final long[] next;

  private final int[] emitted;

  private JournalOffset(int firstPartition, long[] next, int[] emitted) {
    this.firstPartition = firstPartition;
    this.next = next;
    this.emitted = emitted;
  }

  /**
   * @throws IllegalArgumentException when the offset is of another kind, or lacks a partition
   */
  static JournalOffset startOf(Offset from, int first, int last) {
    if (from.equals(Offset.noOffset())) {
      return new JournalOffset(first, new long[last - first + 1], new int[last - first + 1]);
    }
    if (!(from instanceof JournalOffset it)) {
      throw new IllegalArgumentException(
          "%s is an offset of another journal. Start with NoOffset, or give the projection a new name"
              .formatted(from));
    }
    if (!it.has(first) || !it.has(last)) {
      throw new IllegalArgumentException(
          ("%s lacks some of the partitions %d to %d, which these slices need. A projection cannot"
                  + " widen its range; give it a new name")
              .formatted(it, first, last));
    }
    int begin = first - it.firstPartition;
    int end = last - it.firstPartition + 1;
    return new JournalOffset(
        first, Arrays.copyOfRange(it.next, begin, end), Arrays.copyOfRange(it.emitted, begin, end));
  }

  private boolean has(int partition) {
    return firstPartition <= partition && partition < firstPartition + next.length;
  }

  long next(int partition) {
    return next[partition - firstPartition];
  }

  int emitted(int partition, long offset) {
    return offset == next(partition) ? emitted[partition - firstPartition] : 0;
  }

  JournalOffset with(int partition, long nextOffset, int emittedEvents) {
    JournalOffset moved = new JournalOffset(firstPartition, next.clone(), emitted.clone());
    moved.next[partition - firstPartition] = nextOffset;
    moved.emitted[partition - firstPartition] = emittedEvents;
    return moved;
  }

  /** Returns whether the query has passed the whole record at an offset of a partition. */
  boolean isAfter(int partition, long offset) {
    return has(partition) && next(partition) > offset;
  }

  byte[] toBytes() {
    FieldWriter out = new FieldWriter().number(firstPartition).number(next.length);
    for (int i = 0; i < next.length; i++) {
      out.number(next[i]).number(emitted[i]);
    }
    return out.toArray();
  }

  static JournalOffset of(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    int first = (int) in.number();
    List<long[]> all = in.list(it -> new long[] {it.number(), it.number()});
    return new JournalOffset(
        first,
        all.stream().mapToLong(it -> it[0]).toArray(),
        all.stream().mapToInt(it -> (int) it[1]).toArray());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof JournalOffset that && Arrays.equals(toBytes(), that.toBytes());
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(next);
  }

  @Override
  public String toString() {
    return "JournalOffset(from partition %d: %s)".formatted(firstPartition, Arrays.toString(next));
  }
}
