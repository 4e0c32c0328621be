package io.tidemark.internal.entityjournal;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The value of a record in the replicated journal's topic: an entity's events, part of a snapshot,
 * a durable state or a deletion. {@code docs/internals/formats.md} specifies the encoding.
 */
public sealed interface JournalRecord {
  /**
   * The length of a value's prefix that suffices to decode its leading numeric fields, for readers
   * that do not need the payload.
   */
  int LEADING_FIELDS_BYTES = 64;

  /**
   * One atomic write. Without events, it only raises the entity's highest sequence number.
   *
   * @param node the writer's broker ID
   */
  record Events(int node, List<StoredEvent> events) implements JournalRecord {}

  /**
   * One chunk of a value that exceeds a record. It counts only once a {@link LargeValueCommit}
   * follows.
   */
  record LargeValuePart(ByteBuffer bytes) implements JournalRecord {}

  /**
   * Completes a write of {@link Events} or a {@link State} that was split into chunks because it
   * exceeds the record size. See {@code LargeValueStore}.
   *
   * @param firstPart the offset of the value's first chunk
   * @param tags the distinct tags of the events or the state
   */
  record LargeValueCommit(long firstPart, long lastPart, List<String> tags)
      implements JournalRecord {}

  /** Hides the earlier events up to this sequence number. */
  record EventsDeleted(
      long toSequenceNr, @SinceFeatureLevel(value = 2, ignorable = true) DeletionSummary summary)
      implements JournalRecord {}

  /**
   * A part of a snapshot. The parts are consecutive in their stream, and the snapshot becomes
   * visible only when its last part is stored.
   *
   * @param index the part's position in the snapshot, starting at 0
   */
  record SnapshotPart(long sequenceNr, long timestamp, int index, int count, ByteBuffer bytes)
      implements JournalRecord {
    public boolean isLast() {
      return index + 1 == count;
    }
  }

  /**
   * Selects snapshots by inclusive bounds. As a record, it deletes the matching snapshots that
   * precede it. It also serves as the criteria for loading a snapshot.
   */
  record SnapshotRange(long minSequenceNr, long maxSequenceNr, long minTimestamp, long maxTimestamp)
      implements JournalRecord {
    public static final SnapshotRange ALL = new SnapshotRange(0, Long.MAX_VALUE, 0, Long.MAX_VALUE);

    public boolean contains(SnapshotPart part) {
      return minSequenceNr <= part.sequenceNr()
          && part.sequenceNr() <= maxSequenceNr
          && minTimestamp <= part.timestamp()
          && part.timestamp() <= maxTimestamp;
    }
  }

  /**
   * A durable state. It replaces all records before it.
   *
   * @param value empty for a deleted state
   */
  record State(
      int node, long revision, long timestamp, String tag, Optional<SerializedPayload> value)
      implements JournalRecord {}

  default ByteBuffer encode() {
    FieldWriter out = new FieldWriter();
    switch (this) {
      case Events write ->
          out.writeVarlong(1)
              .writeVarlong(write.node())
              .writeList(write.events(), StoredEvent::write);
      case EventsDeleted deletion ->
          deletion.summary().write(out.writeVarlong(2).writeVarlong(deletion.toSequenceNr()));
      case SnapshotPart part -> {
        out.writeVarlong(3).writeVarlong(part.sequenceNr()).writeVarlong(part.timestamp());
        out.writeVarlong(part.index()).writeVarlong(part.count()).writeRaw(part.bytes());
      }
      case SnapshotRange range -> {
        out.writeVarlong(4).writeVarlong(range.minSequenceNr()).writeVarlong(range.maxSequenceNr());
        out.writeVarlong(range.minTimestamp()).writeVarlong(range.maxTimestamp());
      }
      case State state -> {
        out.writeVarlong(5)
            .writeVarlong(state.node())
            .writeVarlong(state.revision())
            .writeVarlong(state.timestamp())
            .writeString(state.tag());
        SerializedPayload.writeOptional(out, state.value());
      }
      case LargeValuePart part -> out.writeVarlong(6).writeRaw(part.bytes());
      case LargeValueCommit commit -> {
        out.writeVarlong(7).writeVarlong(commit.firstPart()).writeVarlong(commit.lastPart());
        out.writeList(commit.tags(), FieldWriter::writeString);
      }
    }
    return out.toBuffer();
  }

  /**
   * Decodes a record of an event stream but leaves out its events, tags and summary, so the value
   * may be truncated to {@link #LEADING_FIELDS_BYTES}.
   */
  static JournalRecord decodeLeadingFields(ByteBuffer value) {
    FieldReader in = new FieldReader(value);
    int kind = (int) in.readVarlong();
    return switch (kind) {
      case 1 -> new Events((int) in.readVarlong(), List.of());
      case 2 -> new EventsDeleted(in.readVarlong(), DeletionSummary.NONE);
      case 7 -> new LargeValueCommit(in.readVarlong(), in.readVarlong(), List.of());
      default -> decode(value);
    };
  }

  /**
   * Returns the sequence number of an atomic write's first event without decoding the events. The
   * result is empty for a value of another kind, or with a malformed beginning.
   */
  static OptionalLong firstSequenceNrOf(ByteBuffer value) {
    FieldReader in = new FieldReader(value);
    try {
      if (in.readVarlong() != 1) {
        return OptionalLong.empty();
      }
      // Skip the writer's broker ID.
      in.readVarlong();
      return in.readVarlong() > 0
          ? OptionalLong.of(new FieldReader(in.readBytes()).readVarlong())
          : OptionalLong.empty();
    } catch (IllegalArgumentException e) {
      return OptionalLong.empty();
    }
  }

  static JournalRecord decode(ByteBuffer value) {
    FieldReader in = new FieldReader(value);
    int kind = (int) in.readVarlong();
    return switch (kind) {
      case 1 -> new Events((int) in.readVarlong(), in.readList(StoredEvent::read));
      case 2 -> new EventsDeleted(in.readVarlong(), DeletionSummary.read(in));
      case 3 ->
          new SnapshotPart(
              in.readVarlong(),
              in.readVarlong(),
              (int) in.readVarlong(),
              (int) in.readVarlong(),
              in.remainingBytes());
      case 4 ->
          new SnapshotRange(in.readVarlong(), in.readVarlong(), in.readVarlong(), in.readVarlong());
      case 5 ->
          new State(
              (int) in.readVarlong(),
              in.readVarlong(),
              in.readVarlong(),
              in.readString(),
              SerializedPayload.readOptional(in));
      case 6 -> new LargeValuePart(in.remainingBytes());
      case 7 ->
          new LargeValueCommit(
              in.readVarlong(), in.readVarlong(), in.readList(FieldReader::readString));
      default -> throw NewerFormatException.unknownKind("journal record", kind);
    };
  }
}
