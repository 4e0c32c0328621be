package io.tidemark.migration.internal.journal;

import static io.tidemark.cluster.internal.journal.JournalCommand.ANY;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.journal.JournalCommand.Append;
import io.tidemark.cluster.internal.journal.JournalCommand.Entry;
import io.tidemark.cluster.internal.journal.LogPosition;
import io.tidemark.cluster.internal.journal.MigrationJournalPartitions;
import io.tidemark.cluster.internal.journal.ScanPage;
import io.tidemark.cluster.internal.journal.ScanRequest;
import io.tidemark.cluster.internal.journal.StreamId;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.stream.StreamHead;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Each partition's note that a migration from one source has finished. From then on, a difference
 * may be the application's work: its snapshots, deletions and purges name no writer.
 */
record MigrationCompletionMarkers(
    ActorSystem<?> system, MigrationJournalPartitions streams, int origin) {
  // The numbers of the note's stream.
  private static final long SOME_ENTITIES = 1;
  private static final long ALL_ENTITIES = 2;

  void add(boolean hasAllEntities) {
    long number = hasAllEntities ? ALL_ENTITIES : SOME_ENTITIES;
    var note = List.of(new Entry(number, Entry.KEEP_NONE, ByteBuffer.allocate(0)));
    // A second note would hide the purges before it.
    partitions()
        .filter(it -> noteIn(it).number() < number)
        .forEach(
            it ->
                BlockingAwait.await(
                    system, streams.run(it, new Append(key(), ANY, ANY, ANY, note))));
  }

  boolean movedAllBefore(int partition, long offset) {
    StreamHead note = noteIn(partition);
    return note.number() == ALL_ENTITIES && note.offset() < offset;
  }

  boolean isEmpty() {
    return partitions().allMatch(it -> noteIn(it).offset() < 0);
  }

  /** Returns whether all entities have moved, or one of these was purged after some had. */
  boolean forbidCopyOf(List<String> ids) {
    return partitions().anyMatch(it -> forbidCopyOf(ids, it));
  }

  private boolean forbidCopyOf(List<String> ids, int partition) {
    StreamHead note = noteIn(partition);
    if (note.number() != SOME_ENTITIES) {
      return note.number() == ALL_ENTITIES;
    }
    return scan(partition, ScanRequest.check(LogPosition.START)).lastPurge() > note.offset()
        && ids.stream()
            .flatMap(id -> Stream.of(StreamId.Kind.values()).map(it -> it.of(id)))
            .filter(it -> streams.journal().partitionOf(it) == partition)
            .flatMap(it -> scan(partition, ScanRequest.lastPurgeOf(it)).entries().stream())
            .anyMatch(purge -> purge.offset() > note.offset());
  }

  private ScanPage scan(int partition, ScanRequest scan) {
    return BlockingAwait.await(system, streams.scan(SessionRequest.Kind.READ, partition, scan));
  }

  private StreamHead noteIn(int partition) {
    return BlockingAwait.await(system, streams.head(partition, key()));
  }

  private IntStream partitions() {
    return IntStream.range(0, streams.journal().partitions());
  }

  private String key() {
    return "migrations/" + origin;
  }
}
