package io.tidemark.internal.entityjournal.state;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.QueryRange;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves each {@link ScanRequest}, such as one page of {@code eventsByTag}, on a replica of the
 * replicated journal.
 *
 * <p>It uses an index from tags and entity types to offset ranges ({@link OffsetRangeIndex}) to
 * skip the parts of the log that cannot match. It omits the records of erased entities and
 * superseded durable states, which remain in the log until compaction. To bound its cost, each
 * request fetches from the log at most once, apart from the reads of {@link SnapshotAttacher}.
 */
final class ScanExecutor {
  private static final int MAX_FETCH_BYTES = 256 << 10;
  private static final int MAX_CONCURRENT_FETCHES = 16;
  private static final int MAX_SCANS_PER_FETCH = 256;

  /** The assumed size of a record, for estimating how many bytes to fetch for an offset range. */
  private static final int ASSUMED_RECORD_BYTES = 1 << 10;

  private static final long PURGE_EXPIRY_INTERVAL_NANOS = MINUTES.toNanos(1);

  private final ReplicatedStateContext context;
  private final StreamIndex heads;
  private final OffsetRangeIndex index = new OffsetRangeIndex();
  private final Set<Runnable> watches = new LinkedHashSet<>();
  private final RecentPurges purges;
  private final OptionalIndexes optionalIndexes;

  /** The number of pages that wait for a {@link SnapshotAttacher}. */
  private int pagesAwaitingSnapshots;

  /** The offset of the last applied record that belongs to an entity, or −1 if there is none. */
  private long lastEntityOffset = -1;

  private LeaderEpochs epochs = LeaderEpochs.EMPTY;

  /**
   * The scans that wait for a log read, by offset. They share reads, so that the retries of one
   * slow scan cannot use up the limit on concurrent reads.
   */
  private final Map<Long, List<Consumer<FetchResponse>>> pendingFetches = new HashMap<>();

  private long lastPurgeExpiryNanos;

  ScanExecutor(
      ReplicatedStateContext context,
      StreamIndex heads,
      RecentPurges purges,
      OptionalIndexes optionalIndexes) {
    this.context = context;
    this.heads = heads;
    this.purges = purges;
    this.optionalIndexes = optionalIndexes;
  }

  void recordLeaderEpoch(int epoch, long offset) {
    epochs = epochs.assign(epoch, offset);
  }

  /**
   * Indexes a committed record under its tags and its entity type, and in the optional indexes.
   *
   * @param previousSequenceNr the highest sequence number of the record's key before this record
   */
  void apply(Record record, long previousSequenceNr) {
    ScannedRecord entry = ScannedRecord.of(record, -1);
    if (entry == null) {
      return;
    }
    JournalRecord content = entry.tryDecodeValue();
    optionalIndexes.apply(record.requireKey(), entry, content, previousSequenceNr);
    for (IndexKey indexKey : entry.indexKeys(content)) {
      if (indexKey.by() != IndexKey.Attribute.ENTITY) {
        index.add(indexKey, record.offset());
      }
    }
    lastEntityOffset = record.offset();
  }

  /**
   * Runs the callback at once if the record at the offset is applied, and otherwise after the next
   * records are applied. Returns an action that cancels the wait.
   */
  Runnable watch(long offset, Runnable onChange) {
    if (context.appliedOffset() > offset) {
      onChange.run();
    } else {
      watches.add(onChange);
    }
    return () -> watches.remove(onChange);
  }

  void notifyWatches() {
    watches.forEach(Runnable::run);
    watches.clear();
  }

  /**
   * Handles an encoded scan request, and passes the encoded page or error to the callback. The
   * callback gets null if this replica cannot read its log now, and the client then retries at the
   * leader.
   */
  void handleScanRequest(ByteBuffer query, Consumer<@Nullable ByteBuffer> respond) {
    ScanRequest scan;
    try {
      scan = ScanRequest.decode(query);
    } catch (IllegalArgumentException e) {
      respond.accept(
          JournalCommand.Result.encodeFailure(
              ErrorCode.INVALID_REQUEST, "the scan request is malformed"));
      return;
    }
    LogPosition from = scan.from();
    long endOffset = Math.max(from.offset(), Math.min(scan.until(), context.appliedOffset()));
    OffsetRangeIndex.Range range = nextRange(scan.filter(), from.offset());
    if (!isInHistory(from)) {
      respond.accept(
          ScanPage.diverging(positionAt(commonEndOffset(from)), positionAt(context.appliedOffset()))
              .encode());
    } else if (range.start() >= endOffset) {
      // The index rules out any match, so the log need not be read.
      List<ScannedRecord> entries = scan.findsLastPurge() ? lastPurges(scan) : List.of();
      respond.accept(
          newPage(/* isCut= */ false, endOffset, /* compactedTo= */ 0, entries).encode());
    } else if (!canFetchAt(range.start())) {
      respond.accept(null);
    } else {
      long estimatedBytes =
          (Math.min(range.end(), endOffset) - range.start()) * ASSUMED_RECORD_BYTES;
      long maxBytes = Math.min(estimatedBytes, Math.min(MAX_FETCH_BYTES, 4L * scan.maxBytes()));
      fetch(
          range.start(),
          (int) Math.max(1, maxBytes),
          it ->
              context.runQueryStep(
                  respond,
                  guardedRespond ->
                      respondWithPage(scan, range.start(), endOffset, it, guardedRespond)));
    }
  }

  /** Returns the first range at or after an offset in which the indexes allow a match. */
  private OffsetRangeIndex.Range nextRange(ScanFilter filter, long fromOffset) {
    OffsetRangeIndex.Range range = index.nextRange(filter.terms(), fromOffset);
    Long minTimestamp = filter.minTimestamp();
    while (minTimestamp != null && !range.equals(OffsetRangeIndex.Range.NONE)) {
      OffsetRangeIndex.Range inTime =
          optionalIndexes.timestamps.nextRange(minTimestamp, range.start());
      if (inTime.start() < range.end()) {
        return new OffsetRangeIndex.Range(inTime.start(), Math.min(range.end(), inTime.end()));
      }
      range = index.nextRange(filter.terms(), inTime.start());
    }
    return range;
  }

  /** Returns the last known purge (erasure) of each entity that the request names. */
  private List<ScannedRecord> lastPurges(ScanRequest scan) {
    return scan.filter().terms().stream()
        .map(it -> it.kind().of(it.name()))
        .map(
            id -> ScannedRecord.purge(id, purges.committedOffsetOf(id), -1, ScannedRecord.NO_VALUE))
        .filter(it -> it.offset() >= 0)
        .toList();
  }

  /**
   * Returns whether a reader's position lies in the applied part of this log, with the same topic
   * ID and leader epoch.
   */
  private boolean isInHistory(LogPosition position) {
    LogPosition localPosition = positionAt(position.offset());
    return position.offset() <= context.appliedOffset()
        && (position.journal() == 0 || position.journal() == localPosition.journal())
        && (position.epoch() < 0 || position.epoch() == localPosition.epoch());
  }

  /**
   * Returns the offset up to which this log agrees with the log in which a reader has reached the
   * given position.
   */
  private long commonEndOffset(LogPosition readerPosition) {
    var end = epochs.endOffsetFor(readerPosition.epoch(), context.appliedOffset());
    return Math.min(
        readerPosition.offset(), end.isDefined() ? end.endOffset() : context.appliedOffset());
  }

  private LogPosition positionAt(long offset) {
    return new LogPosition(
        context.partition().topicId().hashCode(), offset, epochs.epochAt(offset - 1));
  }

  /**
   * Returns whether another scan may start or share a log read at this offset without exceeding the
   * limits on concurrent reads.
   */
  private boolean canFetchAt(long offset) {
    var waiting = pendingFetches.get(offset);
    return waiting == null
        ? pendingFetches.size() < MAX_CONCURRENT_FETCHES
        : waiting.size() < MAX_SCANS_PER_FETCH;
  }

  /**
   * Reads the local log from an offset, or shares the response of a read that is already in flight
   * for that offset.
   */
  private void fetch(long offset, int maxBytes, Consumer<FetchResponse> onResponse) {
    var waiting = pendingFetches.computeIfAbsent(offset, it -> new ArrayList<>());
    waiting.add(onResponse);
    if (waiting.size() == 1) {
      context.sendToLocalReplica(
          FetchRequest.forConsumer(
              context.partition(), /* leaderEpoch= */ -1, offset, /* maxWaitMs= */ 0, maxBytes),
          response -> {
            pendingFetches.remove(offset);
            waiting.forEach(it -> it.accept(response));
          });
    }
  }

  /**
   * Responds with the page of the fetched records, or with null if the fetch brought no usable
   * batch, which makes the client retry at the leader.
   */
  private void respondWithPage(
      ScanRequest scan,
      long startOffset,
      long endOffset,
      FetchResponse fetched,
      Consumer<@Nullable ByteBuffer> respond) {
    QueryRange hintRange = scan.filter().snapshotHintRange();
    SnapshotHints hints =
        hintRange == null
            ? null
            : new SnapshotHints(
                heads, optionalIndexes, hintRange, fetched.cleaned().highWatermark());
    ScanPage page = buildPage(scan, startOffset, endOffset, fetched, hints);
    if (page == null) {
      respond.accept(null);
    } else if (hints == null || pagesAwaitingSnapshots >= MAX_CONCURRENT_FETCHES) {
      respond.accept(page.encode());
    } else {
      pagesAwaitingSnapshots++;
      context.runQueryStep(
          encoded -> {
            pagesAwaitingSnapshots--;
            respond.accept(encoded);
          },
          new SnapshotAttacher(context, hints, page, maxPageBytes(scan), this::positionAt)::run);
    }
  }

  private int maxPageBytes(ScanRequest scan) {
    return Math.min(scan.maxBytes(), context.maxBytes() / 2);
  }

  /**
   * Returns a page with the fetched records that match the scan, or null without a usable batch.
   */
  private @Nullable ScanPage buildPage(
      ScanRequest scan,
      long startOffset,
      long endOffset,
      FetchResponse fetched,
      @Nullable SnapshotHints hints) {
    List<ScannedRecord> entries = new ArrayList<>();
    long compactedTo = fetched.cleaned().highWatermark();
    long remainingBytes = maxPageBytes(scan);
    long nextOffset = startOffset;
    for (RecordBatch batch : RecordBatches.parse(fetched.records().duplicate())) {
      if (nextOffset >= endOffset || batch.baseOffset() > nextOffset || !batch.checksumMatches()) {
        break;
      }
      for (RecordReader reader = batch.reader(); reader.next() && reader.offset() < endOffset; ) {
        // The first batch may begin before the requested offset.
        if (reader.offset() < startOffset) {
          continue;
        }
        Record record = reader.record();
        ScannedRecord entry = selectRecord(scan.filter(), record, batch.leaderEpoch(), endOffset);
        if (entry != null && hints != null) {
          entry = hints.prepare(entry, record);
        }
        if (entry != null) {
          remainingBytes -= entry.estimatedHeapBytes();
          if (remainingBytes < 0 && !entries.isEmpty()) {
            return newPage(/* isCut= */ true, entry.offset(), compactedTo, entries);
          }
          entries.add(entry);
        }
      }
      nextOffset = Math.max(nextOffset, batch.nextOffset());
    }
    long nextCandidateOffset = Math.min(endOffset, nextRange(scan.filter(), nextOffset).start());
    return nextOffset == startOffset
        ? null
        : newPage(nextCandidateOffset < endOffset, nextCandidateOffset, compactedTo, entries);
  }

  /**
   * Converts a log record into an entry of the response. Returns null if the record does not match
   * the filter, was erased, or is a durable state whose newest revision the scan will reach.
   */
  private @Nullable ScannedRecord selectRecord(
      ScanFilter filter, Record record, int epoch, long endOffset) {
    ScannedRecord entry = ScannedRecord.of(record, epoch);
    if (entry == null || !filter.matches(entry) || purges.isErased(entry.id(), entry.offset())) {
      return null;
    }
    if (entry.id().kind() == StreamId.Kind.STATE && !entry.isPurge()) {
      StreamHead head = heads.get(record.requireKey());
      if (head.sequenceNr() > entry.link().sequenceNr()) {
        // If the newest revision is beyond the scan's end, report this one as replaced. Otherwise a
        // state that changes constantly would never be found.
        return head.offset() < endOffset
            ? null
            : entry.with(ScannedRecord.Status.REPLACED, entry.value());
      }
    }
    boolean hasValue = filter.needsValues() && entry.id().kind() != StreamId.Kind.SNAPSHOTS;
    return hasValue ? entry : entry.with(entry.status(), ScannedRecord.NO_VALUE);
  }

  /** Creates the response to a scan. {@link ScanPage} describes the parameters. */
  private ScanPage newPage(
      boolean isCut, long nextOffset, long compactedTo, List<ScannedRecord> entries) {
    LogPosition end = positionAt(context.appliedOffset());
    return new ScanPage(
        /* diverges= */ false,
        isCut,
        positionAt(nextOffset),
        end,
        lastEntityOffset,
        purges.lastCommittedOffset(),
        compactedTo,
        entries);
  }

  /**
   * Forgets erased entities whose tombstones compaction has removed, if too many are remembered. It
   * asks the log how far compaction has come at most once a minute.
   */
  void expirePurges() {
    if (purges.exceedsRetention()
        && context.nowNanos() - lastPurgeExpiryNanos >= PURGE_EXPIRY_INTERVAL_NANOS) {
      lastPurgeExpiryNanos = context.nowNanos();
      fetch(
          context.appliedOffset(),
          1,
          it -> purges.forgetBelow(it.cleaned().tombstonesRemovedBelow()));
    }
  }

  void writeCheckpoint(CheckpointWriter out) {
    out.addEpochs(epochs);
    index.writeCheckpoint(out.fields);
    out.fields.writeVarlong(lastEntityOffset);
    optionalIndexes.writeCheckpoint(out);
  }

  void readCheckpoint(CheckpointReader in) {
    epochs = in.readEpochs();
    index.readCheckpoint(in.fields);
    lastEntityOffset = in.fields.readVarlong();
    optionalIndexes.readCheckpoint(in, lastEntityOffset);
  }
}
