package io.tidemark.internal.entityjournal.projection;

import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.LogPosition;
import java.util.List;
import java.util.Optional;

/**
 * The stored progress of a projection's instance, of one of its tags, or of one partition of a
 * projection by slices.
 *
 * @param positions how far the projection has come in the partitions of its source, if that source
 *     is in Tidemark. A partition without a position is unprocessed from its beginning
 * @param offset the offset as Akka Projections serialize it. It is empty if the positions of a
 *     query say everything, and has several entries for a {@code MergeableOffset}
 * @param migratedSelections the tags or entity types to which the positions of a {@link
 *     ProjectionRecordId.Migrated} record apply. It is empty in all other records
 * @param owners one instance for each range of slices that has saved its progress in this record.
 *     The last entry is the instance that has most recently taken the record over
 */
public record ProjectionRecord(
    ProjectionSource source,
    Phase phase,
    boolean isPaused,
    List<Position> positions,
    List<SerializedOffset> offset,
    List<IndexKey> migratedSelections,
    List<Owner> owners) {

  public static final ProjectionRecord NEW =
      new ProjectionRecord(
          ProjectionSource.UNKNOWN,
          Phase.NEW,
          /* isPaused= */ false,
          List.of(),
          List.of(),
          List.of(),
          List.of());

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

  /**
   * An instance of a projection that has taken a record over.
   *
   * @param slices the instance's range of slices, such as {@code 0-255}, or empty in its own record
   * @param actorPath the path of an actor that lives for as long as the instance runs
   */
  public record Owner(String key, String slices, String actorPath) {}

  /** Returns the instance that has most recently taken the record over. */
  public Optional<Owner> owner() {
    return owners.stream().reduce((earlier, later) -> later);
  }

  public ProjectionRecord withOwners(List<Owner> newOwners) {
    return new ProjectionRecord(
        source, phase, isPaused, positions, offset, migratedSelections, newOwners);
  }

  public ProjectionRecord withSource(ProjectionSource newSource) {
    return new ProjectionRecord(
        newSource, phase, isPaused, positions, offset, migratedSelections, owners);
  }

  public ProjectionRecord withPaused(boolean paused) {
    return new ProjectionRecord(
        source, phase, paused, positions, offset, migratedSelections, owners);
  }

  public ProjectionRecord withProgress(
      Phase newPhase, List<Position> newPositions, List<SerializedOffset> newOffset) {
    return new ProjectionRecord(
        source, newPhase, isPaused, newPositions, newOffset, migratedSelections, owners);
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
}
