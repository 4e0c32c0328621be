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
 * <p>Applications treat offsets as opaque, so this class keeps their format out of the API.
 */
public final class QueryPosition {
  /**
   * The inclusive range of slices for which the position is valid. The query has skipped the events
   * of other slices in the same partitions.
   */
  private record Slices(int min, int max) {}

  /** What fits into the offset column of Akka Projection. */
  private static final int MAX_BYTES = 189;

  private final Slices slices;
  private final int firstPartition;

  private final QueryStartPosition[] startPositions;

  /** See {@link DeletionBaselines}. A missing partition has the baseline 0. */
  private final Map<Integer, Long> baselines;

  private QueryPosition(
      Slices slices,
      int firstPartition,
      QueryStartPosition[] startPositions,
      Map<Integer, Long> baselines) {
    this.baselines = baselines;
    this.slices = slices;
    this.firstPartition = firstPartition;
    this.startPositions = startPositions;
  }

  /** Returns the position before the first event of an inclusive range of slices. */
  public static QueryPosition beginning(JournalTopic journal, int minSlice, int maxSlice) {
    int first = journal.partitionOf(minSlice);
    QueryStartPosition[] startPositions =
        new QueryStartPosition[journal.partitionOf(maxSlice) - first + 1];
    Arrays.fill(startPositions, QueryStartPosition.BEGINNING);
    return new QueryPosition(new Slices(minSlice, maxSlice), first, startPositions, Map.of());
  }

  /**
   * Returns the part of this position that covers an inclusive range of slices.
   *
   * @throws IllegalArgumentException if this position does not cover the whole range
   */
  public QueryPosition narrowedTo(JournalTopic journal, int minSlice, int maxSlice) {
    int first = journal.partitionOf(minSlice);
    int last = journal.partitionOf(maxSlice);
    requireSlices(minSlice, maxSlice);
    if (!coversPartition(first) || !coversPartition(last)) {
      throw missingSlicesException(minSlice, maxSlice);
    }
    QueryStartPosition[] all = startPositions().values().toArray(QueryStartPosition[]::new);
    int begin = first - firstPartition;
    int end = last - firstPartition + 1;
    return new QueryPosition(
        new Slices(minSlice, maxSlice), first, Arrays.copyOfRange(all, begin, end), baselines);
  }

  /** Throws an {@link IllegalArgumentException} unless this position covers the inclusive range. */
  public void requireSlices(int minSlice, int maxSlice) {
    if (minSlice < slices.min() || maxSlice > slices.max()) {
      throw missingSlicesException(minSlice, maxSlice);
    }
  }

  private IllegalArgumentException missingSlicesException(int minSlice, int maxSlice) {
    return new IllegalArgumentException(
        ("%s lacks some of the slices %s to %s. A projection cannot"
                + " widen its range; give it a new name")
            .formatted(this, minSlice, maxSlice));
  }

  private boolean coversPartition(int partition) {
    return firstPartition <= partition && partition < firstPartition + startPositions.length;
  }

  /**
   * Returns where to resume in each partition. All positions carry the journal's ID, even for
   * partitions from which no event was emitted.
   */
  public Map<Integer, QueryStartPosition> startPositions() {
    Map<Integer, QueryStartPosition> byPartition = new TreeMap<>();
    for (int i = 0; i < startPositions.length; i++) {
      LogPosition position = startPositions[i].position();
      byPartition.put(
          firstPartition + i,
          new QueryStartPosition(
              new LogPosition(journalId(), position.offset(), position.epoch()),
              startPositions[i].emittedElements()));
    }
    return byPartition;
  }

  /**
   * Returns the hash that identifies the journal's topic, or 0 if no partition has been read yet.
   */
  private int journalId() {
    return Arrays.stream(startPositions)
        .mapToInt(it -> it.position().journal())
        .filter(it -> it != 0)
        .findAny()
        .orElse(0);
  }

  /**
   * Returns how many elements a resumed query must skip in the record just before {@code
   * nextPosition}. This is 0 unless the query stopped in the middle of that record.
   */
  public int emittedElements(int partition, LogPosition nextPosition) {
    QueryStartPosition start = startPositions[partition - firstPartition];
    return start.position().offset() == nextPosition.offset() ? start.emittedElements() : 0;
  }

  /**
   * Returns a copy with a new position in one partition.
   *
   * @param emittedElements how many elements of the record just before {@code nextPosition} have
   *     been emitted, or 0 if that record is complete
   */
  public QueryPosition withPosition(int partition, LogPosition nextPosition, int emittedElements) {
    QueryStartPosition[] moved = startPositions.clone();
    moved[partition - firstPartition] = new QueryStartPosition(nextPosition, emittedElements);
    return new QueryPosition(slices, firstPartition, moved, baselines);
  }

  /** Returns the {@link DeletionBaselines} of the partitions that have one. */
  public Map<Integer, Long> baselines() {
    Map<Integer, Long> covered = new TreeMap<>(baselines);
    covered.keySet().removeIf(partition -> !coversPartition(partition));
    return covered;
  }

  public QueryPosition withBaselines(Map<Integer, Long> newBaselines) {
    return new QueryPosition(slices, firstPartition, startPositions, newBaselines);
  }

  /**
   * Encodes the position compactly, because Akka Projection has room for only 189 bytes. Leader
   * epochs jump at a restore, so they get a fixed size of 4 bytes.
   */
  public byte[] toBytes() {
    ByteBuffer fixedSizeFields =
        ByteBuffer.allocate(Integer.BYTES * (1 + startPositions.length)).putInt(journalId());
    FieldWriter out =
        new FieldWriter().writeVarlong(firstPartition).writeVarlong(startPositions.length);
    for (QueryStartPosition start : startPositions) {
      out.writeVarlong(start.position().offset()).writeVarlong(start.emittedElements());
      fixedSizeFields.putInt(start.position().epoch());
    }
    out.writeRaw(fixedSizeFields.flip());
    boolean hasAllSlices = slices.min() == 0 && slices.max() == StreamId.SLICES - 1;
    long[] neededBaselines = neededBaselines();
    if (Arrays.stream(neededBaselines).anyMatch(it -> it != 0)) {
      for (int shift = 0; shift < Long.SIZE - 1; shift++) {
        byte[] bytes = withSlicesAndBaselines(out.toBuffer(), neededBaselines, shift);
        if (bytes.length <= MAX_BYTES) {
          return bytes;
        }
      }
    }
    if (!hasAllSlices) {
      out.writeVarlong(slices.min()).writeVarlong(slices.max());
    }
    return out.toArray();
  }

  /** Returns each partition's baseline, or 0 if the query has passed it. */
  private long[] neededBaselines() {
    long[] needed = new long[startPositions.length];
    for (int i = 0; i < needed.length; i++) {
      long baseline = baselines.getOrDefault(firstPartition + i, 0L);
      boolean isPassed =
          baseline != DeletionBaselines.UNKNOWN && baseline < startPositions[i].position().offset();
      needed[i] = isPassed ? 0 : baseline;
    }
    return needed;
  }

  /**
   * Appends the fields that follow the positions. To save space, it rounds each baseline up to a
   * multiple of 2 to the power of {@code shift}.
   */
  private byte[] withSlicesAndBaselines(ByteBuffer positions, long[] neededBaselines, int shift) {
    FieldWriter out = new FieldWriter().writeRaw(positions);
    out.writeVarlong(slices.min()).writeVarlong(slices.max()).writeVarlong(shift);
    for (long baseline : neededBaselines) {
      out.writeVarlong(baseline <= 0 ? baseline : Math.ceilDiv(baseline, 1L << shift));
    }
    return out.toArray();
  }

  public static QueryPosition fromBytes(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    int first = (int) in.readVarlong();
    List<long[]> offsetsAndCounts =
        in.readList(it -> new long[] {it.readVarlong(), it.readVarlong()});
    ByteBuffer fixedSizeFields = in.remainingBytes();
    int journalId = fixedSizeFields.getInt();
    QueryStartPosition[] startPositions = new QueryStartPosition[offsetsAndCounts.size()];
    for (int i = 0; i < startPositions.length; i++) {
      startPositions[i] =
          new QueryStartPosition(
              new LogPosition(journalId, offsetsAndCounts.get(i)[0], fixedSizeFields.getInt()),
              (int) offsetsAndCounts.get(i)[1]);
    }
    FieldReader range = new FieldReader(fixedSizeFields.slice());
    Slices slices = new Slices(0, StreamId.SLICES - 1);
    if (fixedSizeFields.hasRemaining()) {
      slices = new Slices((int) range.readVarlong(), (int) range.readVarlong());
    }
    Map<Integer, Long> baselines = new TreeMap<>();
    if (range.remainingBytes().hasRemaining()) {
      int shift = (int) range.readVarlong();
      for (int i = 0; i < startPositions.length; i++) {
        long stored = range.readVarlong();
        baselines.put(first + i, stored <= 0 ? stored : stored << shift);
      }
    }
    return new QueryPosition(slices, first, startPositions, baselines);
  }

  @Override
  public String toString() {
    return "JournalOffset(from partition %s: %s)"
        .formatted(
            firstPartition,
            Arrays.stream(startPositions).map(it -> it.position().offset()).toList());
  }
}
