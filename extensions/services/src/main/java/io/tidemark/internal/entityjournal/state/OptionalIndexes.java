package io.tidemark.internal.entityjournal.state;

import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StreamHead;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the indexes of a journal partition that only make queries faster (J20 to J22).
 *
 * <p>They are saved in the section of a checkpoint that release 0.1.0 neither reads nor writes
 * back, so they cannot become outdated during a rollback. Invariant: the indexes claim nothing
 * about the records that a checkpoint without this section covers.
 */
final class OptionalIndexes {
  final TimestampIndex timestamps = new TimestampIndex();
  final WaypointIndex waypoints;
  final LatestSnapshots snapshots;

  OptionalIndexes(UUID salt) {
    this.waypoints = new WaypointIndex(salt);
    this.snapshots = new LatestSnapshots(salt);
  }

  /**
   * Applies a committed record of an entity.
   *
   * @param content the record's decoded value, or null if it is empty or malformed
   * @param previousSequenceNr the stream's highest sequence number before this record
   */
  void apply(
      ByteBuffer key,
      ScannedRecord record,
      @Nullable JournalRecord content,
      long previousSequenceNr) {
    if (record.id().kind() == StreamId.Kind.SNAPSHOTS) {
      snapshots.apply(key, record, content, previousSequenceNr);
      return;
    }
    addTimestamps(record, content);
    if (record.id().kind() == StreamId.Kind.STATE) {
      return;
    }
    if (content == null || content instanceof JournalRecord.EventsDeleted) {
      waypoints.removeAll(key, previousSequenceNr);
    } else {
      waypoints.add(
          key, previousSequenceNr, new StreamHead(record.link().sequenceNr(), record.offset()));
    }
  }

  private void addTimestamps(ScannedRecord record, @Nullable JournalRecord content) {
    long offset = record.offset();
    switch (content) {
      case JournalRecord.Events write ->
          write.events().forEach(it -> timestamps.add(offset, it.timestamp()));
      case JournalRecord.State state -> timestamps.add(offset, state.timestamp());
      // The timestamps of a large value are spread over its parts.
      case JournalRecord.LargeValuePart _, JournalRecord.LargeValueCommit _ ->
          timestamps.add(offset, TimestampIndex.UNKNOWN);
      case null -> {
        // A query must fail at a malformed record, instead of skipping it.
        if (record.value().hasRemaining()) {
          timestamps.add(offset, TimestampIndex.UNKNOWN);
        }
      }
      case JournalRecord.EventsDeleted _,
          JournalRecord.SnapshotPart _,
          JournalRecord.SnapshotRange _ -> {}
    }
  }

  /** Returns false if the record at the offset is certainly no part of a large value. */
  boolean mayBeLargeValuePart(long offset) {
    return timestamps.maxTimestampAround(offset) == TimestampIndex.UNKNOWN;
  }

  long bytes() {
    return waypoints.bytes() + snapshots.bytes();
  }

  void writeCheckpoint(CheckpointWriter out) {
    timestamps.writeCheckpoint(out.sample);
    waypoints.writeCheckpoint(out.sample);
    snapshots.writeCheckpoint(out);
  }

  /** Loads the indexes from a checkpoint whose last record of an entity is at the given offset. */
  void readCheckpoint(CheckpointReader in, long lastEntityOffset) {
    if (in.sample.remainingBytes().hasRemaining()) {
      timestamps.readCheckpoint(in.sample);
      waypoints.readCheckpoint(in.sample);
      snapshots.readCheckpoint(in.sample);
    } else if (lastEntityOffset >= 0) {
      timestamps.add(0, TimestampIndex.UNKNOWN);
      snapshots.markUnknownBelow(lastEntityOffset + 1);
    }
  }
}
