package io.tidemark.internal.entityjournal;

import static java.util.Objects.requireNonNull;

import io.tidemark.common.Header;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.protocol.MayBeNull;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A record that a replica of the replicated journal returns to a query such as {@code eventsByTag},
 * with the entity that it belongs to and its place in the log. It can also report that the entity
 * was purged, that is, completely erased.
 *
 * @param link the record's sequence number (0 for a purge) and the offset of the entity's previous
 *     record
 * @param value the encoded events or state, or empty if there is no payload to return. For the
 *     purge of a durable state, it encodes a deletion, so that queries report the state as deleted
 * @param snapshotHint null unless the query has asked for hints and the replica has one
 */
public record ScannedRecord(
    StreamId id,
    long offset,
    int epoch,
    StreamLinkHeader link,
    Status status,
    ByteBuffer value,
    @MayBeNull @SinceFeatureLevel(value = 2, ignorable = true)
        @Nullable SnapshotHint snapshotHint) {
  /**
   * The header in which the tombstone of a purged durable state describes the deletion to queries.
   */
  private static final String PURGE_HEADER = "tidemark.purged";

  public static final ByteBuffer NO_VALUE = ByteBuffer.allocate(0);

  private static final int HEAP_OVERHEAD_BYTES = 224;
  private static final int MAX_PURGE_TAG_CHARS = 4_000;

  /** The record's meaning at the time of the scan. */
  public enum Status {
    VALID,
    PURGE,

    /** A superseded revision of a durable state, whose newest revision is beyond the scan's end. */
    REPLACED
  }

  /** Returns the tombstone header that makes queries report a purged durable state as deleted. */
  public static Header purgeHeader(long revision, long timestamp, String tag) {
    String storedTag = tag.length() > MAX_PURGE_TAG_CHARS ? "" : tag;
    return new Header(
        PURGE_HEADER,
        new JournalRecord.State(0, revision, timestamp, storedTag, Optional.empty()).encode());
  }

  /**
   * Converts a record of the journal's log, or returns null if the record belongs to no entity. A
   * tombstone becomes a purge.
   */
  public static @Nullable ScannedRecord of(Record record, int epoch) {
    StreamId id = StreamId.parse(record.key());
    if (id == null) {
      return null;
    }
    StreamLinkHeader link =
        record.value() == null ? null : StreamLinkHeader.findIn(record.headers());
    if (link != null) {
      return new ScannedRecord(
          id, record.offset(), epoch, link, Status.VALID, record.requireValue(), null);
    }
    ByteBuffer deletion = NO_VALUE;
    for (Header header : record.headers()) {
      if (header.key().equals(PURGE_HEADER)) {
        deletion =
            requireNonNull(header.value(), "the leader writes every purge header with a value");
      }
    }
    return purge(id, record.offset(), epoch, deletion);
  }

  /**
   * Creates the entry that reports an entity's purge at an offset.
   *
   * @param deletion the encoded deletion if a durable state was purged, and otherwise {@link
   *     #NO_VALUE}
   */
  public static ScannedRecord purge(StreamId id, long offset, int epoch, ByteBuffer deletion) {
    return new ScannedRecord(
        id, offset, epoch, new StreamLinkHeader(-1, 0), Status.PURGE, deletion, null);
  }

  public ScannedRecord with(Status newStatus, ByteBuffer newValue) {
    return new ScannedRecord(id, offset, epoch, link, newStatus, newValue, snapshotHint);
  }

  public ScannedRecord with(SnapshotHint hint) {
    return new ScannedRecord(id, offset, epoch, link, status, value, hint);
  }

  public boolean isPurge() {
    return status == Status.PURGE;
  }

  /** Decodes the value, or returns null if it is empty. */
  public @Nullable JournalRecord decodeValue() {
    return value.hasRemaining() ? JournalRecord.decode(value) : null;
  }

  /**
   * Decodes the value, or returns null if it is empty or malformed. The leader does not validate
   * values, so a malformed one must not crash every replica. Only the readers of this entity fail.
   */
  public @Nullable JournalRecord tryDecodeValue() {
    try {
      return decodeValue();
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  /** Estimates this record's heap usage. The estimate exceeds its encoded size. */
  public int estimatedHeapBytes() {
    int hintBytes = snapshotHint == null ? 0 : snapshotHint.estimatedHeapBytes();
    return HEAP_OVERHEAD_BYTES + 3 * id.persistenceId().length() + value.remaining() + hintBytes;
  }

  /**
   * Returns the keys under which queries find this record, possibly with duplicates. Chunks of an
   * incomplete snapshot or large value have none.
   */
  public List<IndexKey> indexKeys() {
    return indexKeys(tryDecodeValue());
  }

  /** Like {@link #indexKeys()}, for a caller that has the result of {@link #tryDecodeValue}. */
  public List<IndexKey> indexKeys(@Nullable JournalRecord content) {
    if (content instanceof JournalRecord.LargeValuePart
        || (content instanceof JournalRecord.SnapshotPart part && !part.isLast())) {
      return List.of();
    }
    List<IndexKey> indexKeys = new ArrayList<>();
    indexKeys.add(IndexKey.all(id.kind()));
    indexKeys.add(IndexKey.type(id.kind(), id.entityType()));
    indexKeys.add(IndexKey.entity(id));
    Consumer<String> addTag = tag -> indexKeys.add(IndexKey.tag(id.kind(), tag));
    if (content instanceof JournalRecord.Events write) {
      write.events().forEach(it -> it.tags().forEach(addTag));
    } else if (content instanceof JournalRecord.LargeValueCommit commit) {
      commit.tags().forEach(addTag);
    } else if (content instanceof JournalRecord.State state) {
      addTag.accept(state.tag());
    } else if (content instanceof JournalRecord.EventsDeleted deletion) {
      deletion
          .summary()
          .entries()
          .forEach(it -> indexKeys.add(DeletionSummary.indexKey(it.selector(), id.entityType())));
    }
    return indexKeys;
  }

  static void write(FieldWriter out, ScannedRecord record) {
    out.writeString(record.id.key()).writeVarlong(record.offset).writeVarlong(record.epoch);
    out.writeVarlong(record.link.previousOffset()).writeVarlong(record.link.sequenceNr());
    out.writeString(record.status.name()).writeBytes(record.value);
  }

  static ScannedRecord read(FieldReader in) {
    StreamId id = StreamId.parse(in.readBytes());
    if (id == null) {
      throw new IllegalArgumentException("a scanned record must have the key of an entity");
    }
    return new ScannedRecord(
        id,
        in.readVarlong(),
        (int) in.readVarlong(),
        new StreamLinkHeader(in.readVarlong(), in.readVarlong()),
        Status.valueOf(in.readString()),
        copyOf(in.readBytes()),
        null);
  }

  /** Copies a value, because a slice would keep the whole response buffer in memory. */
  private static ByteBuffer copyOf(ByteBuffer view) {
    return ByteBuffer.allocate(view.remaining()).put(view).flip();
  }
}
