package io.tidemark.internal.entityjournal.state;

import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotPart;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotRange;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Tells without a read whether an entity's latest snapshot has the highest sequence number that the
 * entity has ever saved. That is nearly always so, and this class remembers only the exceptions,
 * such as a deleted or incomplete snapshot.
 *
 * <p>Invariant: if {@link #isHighestLoadable} is true, loading the entity's latest snapshot yields
 * the last complete snapshot with that sequence number.
 */
final class LatestSnapshots {
  private StreamIndex exceptions;

  /** The records below this offset have not been passed to {@link #apply}. */
  private long knownFromOffset;

  LatestSnapshots(UUID salt) {
    this.exceptions = new StreamIndex(salt);
  }

  void markUnknownBelow(long offset) {
    knownFromOffset = offset;
  }

  /** Applies a record of the stream of snapshots with this key. */
  void apply(
      ByteBuffer key,
      ScannedRecord record,
      @Nullable JournalRecord content,
      long previousSequenceNr) {
    long highest = record.link().sequenceNr();
    if (record.isPurge() || (highest > 0 && completesSnapshot(content, highest))) {
      exceptions.remove(key);
    } else if (highest != previousSequenceNr
        || record.link().previousOffset() < knownFromOffset
        || mayDelete(content, highest)) {
      exceptions.put(key, new StreamHead(highest, record.offset()));
    }
  }

  /** Returns whether a record is the last part of a loadable snapshot with this sequence number. */
  static boolean completesSnapshot(@Nullable JournalRecord content, long sequenceNr) {
    return content instanceof SnapshotPart part
        && part.isLast()
        && part.sequenceNr() == sequenceNr
        && SnapshotRange.ALL.contains(part);
  }

  private static boolean mayDelete(@Nullable JournalRecord content, long sequenceNr) {
    if (content instanceof SnapshotRange deletion) {
      return deletion.minSequenceNr() <= sequenceNr && sequenceNr <= deletion.maxSequenceNr();
    }
    return content == null;
  }

  /** Returns whether the snapshot with the sequence number of a stream's head is sure to exist. */
  boolean isHighestLoadable(ByteBuffer key, StreamHead head) {
    return head.offset() >= knownFromOffset
        && (exceptions.size() == 0 || exceptions.get(key).offset() < 0);
  }

  long bytes() {
    return exceptions.bytes();
  }

  /** Writes the last field of the checkpoint's section, on another thread since it can be large. */
  void writeCheckpoint(CheckpointWriter out) {
    out.sample.writeVarlong(knownFromOffset);
    StreamIndex copy = exceptions.copy();
    out.defer(() -> out.sample.writeBytes(copy.encode()));
  }

  void readCheckpoint(FieldReader in) {
    knownFromOffset = in.readVarlong();
    exceptions = StreamIndex.decode(in.readBytes());
  }
}
