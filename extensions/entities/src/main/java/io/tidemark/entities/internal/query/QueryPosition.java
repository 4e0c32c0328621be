package io.tidemark.entities.internal.query;

import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The immutable contents of a {@code JournalOffset}, the Akka query offset of the replicated
 * journal: how far a query such as {@code eventsByTag} has read each partition.
 *
 * <p>Applications treat offsets as opaque, but the offset store of projections keeps the position
 * in each partition separately. This class gives it that access without making the format part of
 * the API.
 */
public final class QueryPosition {
  /**
   * The inclusive range of slices for which the position is valid. The query has skipped the events
   * of other slices in the same partitions.
   */
  private record Slices(int min, int max) {}

  private final Slices slices;
  private final int firstPartition;

  private final QueryStartPosition[] starts;

  private QueryPosition(Slices slices, int firstPartition, QueryStartPosition[] starts) {
    this.slices = slices;
    this.firstPartition = firstPartition;
    this.starts = starts;
  }

  /** Returns the position before the first event of an inclusive range of slices. */
  public static QueryPosition beginning(JournalTopic journal, int minSlice, int maxSlice) {
    int first = journal.partitionOf(minSlice);
    QueryStartPosition[] starts = new QueryStartPosition[journal.partitionOf(maxSlice) - first + 1];
    Arrays.fill(starts, QueryStartPosition.FIRST);
    return new QueryPosition(new Slices(minSlice, maxSlice), first, starts);
  }

  /**
   * Returns the part of this position that covers an inclusive range of slices.
   *
   * @throws IllegalArgumentException if this position does not cover the whole range
   */
  public QueryPosition narrowedTo(JournalTopic journal, int minSlice, int maxSlice) {
    int first = journal.partitionOf(minSlice);
    int last = journal.partitionOf(maxSlice);
    if (minSlice < slices.min() || maxSlice > slices.max() || !has(first) || !has(last)) {
      throw new IllegalArgumentException(
          ("%s lacks some of the slices %s to %s. A projection cannot"
                  + " widen its range; give it a new name")
              .formatted(this, minSlice, maxSlice));
    }
    QueryStartPosition[] all = starts().values().toArray(QueryStartPosition[]::new);
    int begin = first - firstPartition;
    int end = last - firstPartition + 1;
    return new QueryPosition(
        new Slices(minSlice, maxSlice), first, Arrays.copyOfRange(all, begin, end));
  }

  private boolean has(int partition) {
    return firstPartition <= partition && partition < firstPartition + starts.length;
  }

  /**
   * Returns where to resume in each partition. All positions carry the journal's ID, even for
   * partitions from which no event was emitted.
   */
  public Map<Integer, QueryStartPosition> starts() {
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

  /** Returns the hash that identifies the journal's topic, or 0 if no partition has been read yet. */
  private int journal() {
    return Arrays.stream(starts)
        .mapToInt(it -> it.position().journal())
        .filter(it -> it != 0)
        .findAny()
        .orElse(0);
  }

  /** Returns how many elements a resumed query must skip in the record just before {@code after}. This is 0 unless the query stopped in the middle of that record. */
  public int emitted(int partition, LogPosition after) {
    QueryStartPosition start = starts[partition - firstPartition];
    return start.position().offset() == after.offset() ? start.emitted() : 0;
  }

  /**
   * Returns a copy with a new position in one partition.
   *
   * @param emitted how many elements of the record just before {@code after} have been emitted, or 0 if that record is complete
   */
  public QueryPosition with(int partition, LogPosition after, int emitted) {
    QueryStartPosition[] moved = starts.clone();
    moved[partition - firstPartition] = new QueryStartPosition(after, emitted);
    return new QueryPosition(slices, firstPartition, moved);
  }

  /** Returns whether the query has passed the whole record at an offset of a partition. */
  public boolean isAfter(int partition, long offset) {
    if (!has(partition)) {
      return false;
    }
    QueryStartPosition start = starts[partition - firstPartition];
    return start.position().offset() > offset + (start.emitted() > 0 ? 1 : 0);
  }

  /**
   * Encodes the position compactly, because Akka Projection has room for only 189 bytes. Leader
   * epochs jump at a restore, so they get a fixed size of 4 bytes.
   */
  public byte[] toBytes() {
    ByteBuffer fixed = ByteBuffer.allocate(Integer.BYTES * (1 + starts.length)).putInt(journal());
    FieldWriter out = new FieldWriter().number(firstPartition).number(starts.length);
    for (QueryStartPosition start : starts) {
      out.number(start.position().offset()).number(start.emitted());
      fixed.putInt(start.position().epoch());
    }
    out.rest(fixed.flip());
    boolean hasAllSlices = slices.min() == 0 && slices.max() == StreamId.SLICES - 1;
    if (!hasAllSlices) { out.number(slices.min()).number(slices.max()); }
return out.toArray();
  }

  public static QueryPosition fromBytes(ByteBuffer bytes) {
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
    Slices slices = new Slices(0, StreamId.SLICES - 1);
if (fixed.hasRemaining()) { slices = new Slices((int) range.number(), (int) range.number()); }
    return new QueryPosition(slices, first, starts);
  }

  @Override
  public String toString() {
    return "JournalOffset(from partition %s: %s)"
        .formatted(
            firstPartition, Arrays.stream(starts).map(it -> it.position().offset()).toList());
  }
}
