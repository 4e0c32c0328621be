package io.tidemark.internal.entityjournal.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.QueryRange;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.SnapshotHint;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Prepares one page of a query that starts from snapshots (J21). It adds a {@link SnapshotHint} to
 * each record at which the query would otherwise look up the entity's snapshot, and omits the
 * records, or at least the events, that the snapshot replaces.
 *
 * <p>Invariant: the query would have ignored every omitted record. In particular, it gets its first
 * record of each entity, so that it notices if the snapshot is deleted before it is emitted.
 */
final class SnapshotHints {
  /** The records of snapshots that the page has passed, by offset. */
  final Map<Long, Record> snapshotRecords = new HashMap<>();

  /**
   * Maps the offset of each entry at which the query probably emits a snapshot to the offset from
   * which to search that snapshot backwards.
   */
  final Map<Long, Long> wantedSnapshots = new HashMap<>();

  private final StreamIndex heads;
  private final OptionalIndexes indexes;
  private final QueryRange range;
  private final long compactedTo;
  private final Set<StreamId> streamsInPage = new HashSet<>();

  SnapshotHints(StreamIndex heads, OptionalIndexes indexes, QueryRange range, long compactedTo) {
    this.heads = heads;
    this.indexes = indexes;
    this.range = range;
    this.compactedTo = compactedTo;
  }

  /** Returns the page's next matching entry as the query gets it, or null if it is omitted. */
  @Nullable ScannedRecord prepare(ScannedRecord entry, Record record) {
    if (entry.isPurge() || entry.offset() >= range.end()) {
      return entry;
    }
    boolean isEvent = entry.id().kind() == StreamId.Kind.EVENTS;
    if (!isEvent) {
      snapshotRecords.put(entry.offset(), record);
    }
    boolean isKnownToQuery = isEvent && followsRecordOfQuery(entry);
    ByteBuffer snapshotsKey = keyOf(StreamId.Kind.SNAPSHOTS, entry);
    StreamHead snapshots = heads.get(snapshotsKey);
    if (snapshots.offset() < 0) {
      return isKnownToQuery ? entry : entry.with(SnapshotHint.NO_SNAPSHOT);
    }
    if (!indexes.snapshots.isHighestLoadable(snapshotsKey, snapshots)) {
      return entry;
    }
    StreamHead events =
        heads.get(isEvent ? record.requireKey() : keyOf(StreamId.Kind.EVENTS, entry));
    if (isEvent) {
      return prepareEvents(entry, isKnownToQuery, snapshots, events);
    }
    // If the events reach the snapshot, the query emits it at one of their records.
    return events.sequenceNr() >= snapshots.sequenceNr()
        ? null
        : withHint(entry, snapshots, events, /* isInRecord= */ false, isFirstOfStream(entry));
  }

  /** Returns whether the query has passed the entity's previous record, and notes this record. */
  private boolean followsRecordOfQuery(ScannedRecord entry) {
    long previousOffset = entry.link().previousOffset();
    boolean isRepeatedInPage = !streamsInPage.add(entry.id());
    if (previousOffset < range.start()) {
      return false;
    }
    // No query gets a compacted record, or the parts of an abandoned large write.
    return isRepeatedInPage
        || (previousOffset >= compactedTo && !indexes.mayBeLargeValuePart(previousOffset));
  }

  private @Nullable ScannedRecord prepareEvents(
      ScannedRecord entry, boolean isKnownToQuery, StreamHead snapshots, StreamHead events) {
    long snapshotNr = snapshots.sequenceNr();
    long lastNr = entry.link().sequenceNr();
    // A record without events of its own, such as a deletion, gets an empty range.
    long firstNr = JournalRecord.firstSequenceNrOf(entry.value()).orElse(lastNr + 1);
    // The query knows this snapshot only if no other has been saved since the query started.
    boolean isReplaced =
        firstNr <= lastNr && lastNr <= snapshotNr && snapshots.offset() < range.end();
    // A query that resumes within a record must count its events.
    ScannedRecord needed =
        isReplaced && entry.offset() >= range.start()
            ? entry.with(entry.status(), ScannedRecord.NO_VALUE)
            : entry;
    if (lastNr >= snapshotNr) {
      boolean isInRecord = firstNr <= snapshotNr;
      // The events up to the snapshot may have been deleted and removed.
      boolean mayBeFirstToReach = firstNr <= snapshotNr + 1;
      return isKnownToQuery && !isInRecord
          ? entry
          : withHint(needed, snapshots, events, isInRecord, mayBeFirstToReach);
    }
    boolean isReachedInRange = events.sequenceNr() >= snapshotNr && events.offset() < range.end();
    // Event 1 starts the entity anew, whatever the query has seen of it before a purge.
    if (!isKnownToQuery || firstNr == 1) {
      boolean emitsAtOnce = !isReachedInRange && isFirstOfStream(entry);
      return withHint(needed, snapshots, events, /* isInRecord= */ false, emitsAtOnce);
    }
    return isReplaced && isReachedInRange ? null : entry;
  }

  private ScannedRecord withHint(
      ScannedRecord entry,
      StreamHead snapshots,
      StreamHead events,
      boolean isInRecord,
      boolean wantsSnapshot) {
    if (wantsSnapshot) {
      wantedSnapshots.put(entry.offset(), snapshots.offset());
    }
    return entry.with(
        new SnapshotHint(snapshots.sequenceNr(), events, isInRecord, ScannedRecord.NO_VALUE));
  }

  private static boolean isFirstOfStream(ScannedRecord entry) {
    return entry.link().previousOffset() < 0;
  }

  private static ByteBuffer keyOf(StreamId.Kind kind, ScannedRecord entry) {
    return ByteBuffer.wrap(kind.of(entry.id().persistenceId()).key().getBytes(UTF_8));
  }
}
