package io.tidemark.entities;

import akka.persistence.query.Offset;
import io.tidemark.cluster.internal.journal.JournalTopic;
import io.tidemark.cluster.internal.journal.LogPosition;
import io.tidemark.cluster.internal.journal.StreamId;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * How far a query by tag or by slices has read: one log offset for each partition of its range. A
 * query that starts here continues after the event that had this offset, also inside an atomic
 * write.
 *
 * <p>It is valid only in its own journal, and while that has all the events that the query has
 * emitted. After a restore to an earlier moment, a query from here fails with a {@code
 * JournalException}, each time.
 */
public final class JournalOffset extends Offset {
  /** Inclusive. The query has passed the other slices of its partitions without emitting them. */
  private record Slices(int min, int max) {}

  private final Slices slices;
  private final int firstPartition;

  private final QueryStartPosition[] starts;

  private JournalOffset(Slices slices, int firstPartition, QueryStartPosition[] starts) {
    this.slices = slices;
    this.firstPartition = firstPartition;
    this.starts = starts;
  }

  /**
   * @throws IllegalArgumentException when the offset is of another kind, or lacks a slice
   */
  static JournalOffset startOf(Offset from, JournalTopic journal, int minSlice, int maxSlice) {
    Slices slices = new Slices(minSlice, maxSlice);
    int first = journal.partitionOf(minSlice);
    int last = journal.partitionOf(maxSlice);
    if (from.equals(Offset.noOffset())) {
      return new JournalOffset(
          slices,
          first,
          Collections.nCopies(last - first + 1, QueryStartPosition.FIRST)
              .toArray(QueryStartPosition[]::new));
    }
    if (!(from instanceof JournalOffset it)) {
      throw new IllegalArgumentException(
          "%s is an offset of another journal. Give the projection a new name. To keep its read model after a migration, let it read from JournalQueries.AFTER_MIGRATION"
              .formatted(from));
    }
    if (minSlice < it.slices.min()
        || maxSlice > it.slices.max()
        || !it.has(first)
        || !it.has(last)) {
      throw new IllegalArgumentException(
          ("%s lacks some of the slices %s to %s. A projection cannot"
                  + " widen its range; give it a new name")
              .formatted(it, minSlice, maxSlice));
    }
    QueryStartPosition[] all = it.starts().values().toArray(QueryStartPosition[]::new);
    int begin = first - it.firstPartition;
    int end = last - it.firstPartition + 1;
    return new JournalOffset(slices, first, Arrays.copyOfRange(all, begin, end));
  }

  private boolean has(int partition) {
    return firstPartition <= partition && partition < firstPartition + starts.length;
  }

  /** Each has the journal's ID, also those of partitions without an emitted event. */
  Map<Integer, QueryStartPosition> starts() {
    Map<Integer, QueryStartPosition> all = new TreeMap<>();
    for (int i = 0; i < starts.length; i++) {
      LogPosition at = starts[i].position();
      all.put(
          firstPartition + i,
          new QueryStartPosition(
              new LogPosition(journal(), at.offset(), at.epoch()), starts[i].emitted()));
    }
    return all;
  }

  private int journal() {
    return Arrays.stream(starts)
        .mapToInt(it -> it.position().journal())
        .filter(it -> it != 0)
        .findAny()
        .orElse(0);
  }

  /** How many elements of the record before a position were emitted already. */
  int emitted(int partition, LogPosition after) {
    QueryStartPosition start = starts[partition - firstPartition];
    return start.position().offset() == after.offset() ? start.emitted() : 0;
  }

  JournalOffset with(int partition, LogPosition after, int emitted) {
    QueryStartPosition[] moved = starts.clone();
    moved[partition - firstPartition] = new QueryStartPosition(after, emitted);
    return new JournalOffset(slices, firstPartition, moved);
  }

  /** Returns whether the query has passed the whole record at an offset of a partition. */
  public boolean isAfter(int partition, long offset) {
    if (!has(partition)) {
      return false;
    }
    QueryStartPosition start = starts[partition - firstPartition];
    return start.position().offset() > offset + (start.emitted() > 0 ? 1 : 0);
  }

  /** The records before it, in all partitions. */
  long records() {
    return Arrays.stream(starts).mapToLong(it -> it.position().offset()).sum();
  }

  /** Akka Projection has room for 189 bytes. Epochs leap at a restore, so they get 4 bytes each. */
  byte[] toBytes() {
    ByteBuffer fixed = ByteBuffer.allocate(Integer.BYTES * (1 + starts.length)).putInt(journal());
    FieldWriter out = new FieldWriter().number(firstPartition).number(starts.length);
    for (QueryStartPosition it : starts) {
      out.number(it.position().offset()).number(it.emitted());
      fixed.putInt(it.position().epoch());
    }
    out.rest(fixed.flip());
    boolean hasAllSlices = slices.min() == 0 && slices.max() == StreamId.SLICES - 1;
    return (hasAllSlices ? out : out.number(slices.min()).number(slices.max())).toArray();
  }

  public static JournalOffset of(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    int first = (int) in.number();
    List<long[]> all = in.list(it -> new long[] {it.number(), it.number()});
    ByteBuffer fixed = in.rest();
    int journal = fixed.getInt();
    QueryStartPosition[] starts = new QueryStartPosition[all.size()];
    for (int i = 0; i < starts.length; i++) {
      starts[i] =
          new QueryStartPosition(
              new LogPosition(journal, all.get(i)[0], fixed.getInt()), (int) all.get(i)[1]);
    }
    FieldReader range = new FieldReader(fixed.slice());
    Slices slices =
        fixed.hasRemaining()
            ? new Slices((int) range.number(), (int) range.number())
            : new Slices(0, StreamId.SLICES - 1);
    return new JournalOffset(slices, first, starts);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof JournalOffset that && Arrays.equals(toBytes(), that.toBytes());
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(toBytes());
  }

  @Override
  public String toString() {
    return "JournalOffset(from partition %s: %s)"
        .formatted(
            firstPartition, Arrays.stream(starts).map(it -> it.position().offset()).toList());
  }
}
