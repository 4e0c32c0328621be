package io.tidemark.internal.entityjournal.projection;

import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The stored progress of a projection's instance, or of one partition of a projection by slices.
 *
 * @param positions how far the projection has come in the partitions of its source, if that source
 *     is in Tidemark. A partition without a position is unprocessed from its beginning
 * @param offset the offset as Akka Projections serialize it. It is empty if the positions of a
 *     query say everything, and has several entries for a {@code MergeableOffset}
 * @param migratedSelections the tags or entity types to which the positions of a {@link
 *     ProjectionRecordId.Migrated} record apply. It is empty if the source of the migration does
 *     not say what the projection had read, and in all other records
 */
public record ProjectionRecord(
    ProjectionSource source,
    Phase phase,
    boolean isPaused,
    List<Position> positions,
    List<SerializedOffset> offset,
    List<IndexKey> migratedSelections) {

  public static final ProjectionRecord NEW =
      new ProjectionRecord(
          ProjectionSource.UNKNOWN,
          Phase.NEW,
          /* isPaused= */ false,
          List.of(),
          List.of(),
          List.of());

  private static final int VERSION = 1;

  /** Where the record's offset comes from. */
  public enum Phase {
    /** There has never been an offset. */
    NEW,

    /**
     * An operator has cleared the offset, or has replaced it with one that the query has yet to
     * translate into positions, such as a time.
     */
    RESET,

    /** The positions are those at which the query began, and nothing has been processed since. */
    STARTED,

    /** A projection has saved the offset, or an operator has set an offset of the same kind. */
    SAVED,
    /** The projection was retired, so none of its instances may start. */
    RETIRED
  }

  /**
   * How far a projection has processed one partition of its source.
   *
   * @param next where to continue in the partition
   * @param emitted 0, or how many events of the atomic write before {@code next} were processed
   */
  public record Position(int partition, LogPosition next, int emitted) {}

  /**
   * An offset in the text form that Akka Projections use for storage.
   *
   * @param key the key of an entry of a {@code MergeableOffset}, or empty for any other offset
   */
  public record SerializedOffset(String key, String manifest, String value) {}

  public ProjectionRecord withSource(ProjectionSource newSource) {
    return new ProjectionRecord(newSource, phase, isPaused, positions, offset, migratedSelections);
  }

  public ProjectionRecord withPaused(boolean paused) {
    return new ProjectionRecord(source, phase, paused, positions, offset, migratedSelections);
  }

  public ProjectionRecord withProgress(
      Phase newPhase, List<Position> newPositions, List<SerializedOffset> newOffset) {
    return new ProjectionRecord(
        source, newPhase, isPaused, newPositions, newOffset, migratedSelections);
  }

  public Optional<Position> positionIn(int partition) {
    return positions.stream().filter(it -> it.partition() == partition).findFirst();
  }

  /**
   * Returns the offset of the first unprocessed record in a topic. {@code TidemarkSourceProvider}
   * stores a text that begins with the last processed offset, under the partition's name.
   */
  public long nextOffsetIn(ProjectionSource.Topic topic) {
    return offset.stream()
        .filter(entry -> entry.key().equals(topic.topic() + "-" + topic.partition()))
        .mapToLong(entry -> Long.parseLong(entry.value().split("\\D", 2)[0]) + 1)
        .findFirst()
        .orElse(0);
  }

  ByteBuffer encode() {
    FieldWriter out = new FieldWriter().writeVarlong(VERSION);
    ProjectionSource.write(out, source);
    out.writeString(phase.name())
        .writeVarlong(isPaused ? 1 : 0)
        .writeList(positions, ProjectionRecord::writePosition);
    out.writeList(
        offset,
        (entryOut, entry) ->
            entryOut
                .writeString(entry.key())
                .writeString(entry.manifest())
                .writeString(entry.value()));
    return out.writeList(migratedSelections, IndexKey::write).toBuffer();
  }

  private static void writePosition(FieldWriter out, Position position) {
    LogPosition next = position.next();
    out.writeVarlong(position.partition()).writeVarlong(next.journal()).writeVarlong(next.offset());
    out.writeVarlong(next.epoch()).writeVarlong(position.emitted());
  }

  static ProjectionRecord decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    int version = (int) in.readVarlong();
    if (version != VERSION) {
      throw NewerFormatException.unknownKind("projection offset", version);
    }
    return new ProjectionRecord(
        ProjectionSource.read(in),
        Phase.valueOf(in.readString()),
        in.readVarlong() == 1,
        in.readList(ProjectionRecord::readPosition),
        in.readList(
            entry ->
                new SerializedOffset(entry.readString(), entry.readString(), entry.readString())),
        in.readList(IndexKey::read));
  }

  private static Position readPosition(FieldReader in) {
    return new Position(
        (int) in.readVarlong(),
        new LogPosition((int) in.readVarlong(), in.readVarlong(), (int) in.readVarlong()),
        (int) in.readVarlong());
  }
}
