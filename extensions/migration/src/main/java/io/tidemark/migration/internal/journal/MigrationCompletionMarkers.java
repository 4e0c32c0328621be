package io.tidemark.migration.internal.journal;

import static io.tidemark.internal.entityjournal.JournalCommand.ANY;

import akka.actor.typed.ActorSystem;
import io.tidemark.internal.entityjournal.JournalCommand.Append;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.MigrationJournalPartitions;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.stream.StreamHead;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Writes and reads the marker records that say, in each partition of a Tidemark journal, that a
 * migration from a particular source journal has finished.
 *
 * <p>Until it has finished, the migration may replace its own earlier copies where they differ from
 * the source. Afterwards, a difference may be the application's newer work. The migration could not
 * always tell, because snapshots, deletions and purges (erasures of entities) do not record who
 * made them. The markers keep an accidental second run from undoing that work or bringing erased
 * entities back.
 */
record MigrationCompletionMarkers(
    ActorSystem<?> system, MigrationJournalPartitions streams, int sourceHash) {
  // A marker's sequence number says whether the migration covered some entities or all.
  private static final long SOME_ENTITIES = 1;
  private static final long ALL_ENTITIES = 2;

  /**
   * Appends a marker to each partition, unless the partition's marker already covers as much.
   *
   * @param hasAllEntities whether the migration covered all entities, rather than only named ones
   */
  void write(boolean hasAllEntities) {
    long sequenceNr = hasAllEntities ? ALL_ENTITIES : SOME_ENTITIES;
    var marker = List.of(new Entry(sequenceNr, Entry.KEEP_NONE, ByteBuffer.allocate(0)));
    // Do not repeat a marker, because only purges after the latest marker are detected.
    partitions()
        .filter(it -> readMarker(it).sequenceNr() < sequenceNr)
        .forEach(
            partition ->
                BlockingAwait.await(
                    system,
                    streams.runCommand(partition, new Append(markerKey(), ANY, ANY, ANY, marker))));
  }

  /** Returns whether a migration of all entities finished before this offset of the partition. */
  boolean finishedAllBefore(int partition, long offset) {
    StreamHead marker = readMarker(partition);
    return marker.sequenceNr() == ALL_ENTITIES && marker.offset() < offset;
  }

  /** Returns whether no partition has a marker for this source journal. */
  boolean isEmpty() {
    return partitions().allMatch(it -> readMarker(it).offset() < 0);
  }

  /**
   * Returns whether copying could undo the application's work, because a migration of all entities
   * has finished, or one of these entities was purged after a partial migration.
   */
  boolean forbidCopyOf(List<String> ids) {
    return partitions().anyMatch(it -> forbidCopyOf(ids, it));
  }

  private boolean forbidCopyOf(List<String> ids, int partition) {
    StreamHead marker = readMarker(partition);
    if (marker.sequenceNr() != SOME_ENTITIES) {
      return marker.sequenceNr() == ALL_ENTITIES;
    }
    return scan(partition, ScanRequest.positionCheck(LogPosition.START)).lastPurge()
            > marker.offset()
        && ids.stream()
            .flatMap(id -> Stream.of(StreamId.Kind.values()).map(it -> it.of(id)))
            .filter(it -> streams.journal().partitionOf(it) == partition)
            .flatMap(it -> scan(partition, ScanRequest.lastPurgeOf(it)).entries().stream())
            .anyMatch(purge -> purge.offset() > marker.offset());
  }

  private ScanPage scan(int partition, ScanRequest scan) {
    return BlockingAwait.await(system, streams.scan(OperationKind.READ, partition, scan));
  }

  private StreamHead readMarker(int partition) {
    return BlockingAwait.await(system, streams.readHead(partition, markerKey()));
  }

  private IntStream partitions() {
    return IntStream.range(0, streams.journal().partitions());
  }

  private String markerKey() {
    return "migrations/" + sourceHash;
  }
}
