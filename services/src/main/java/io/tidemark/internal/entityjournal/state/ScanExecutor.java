package io.tidemark.internal.entityjournal.state;

import static java.util.concurrent.TimeUnit.MINUTES;
import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.LogPosition;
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

/**
 * Serves each {@link ScanRequest}, such as one page of {@code eventsByTag}, on a replica of the
 * replicated journal.
 *
 * <p>It uses an index from tags and entity types to offset ranges ({@link OffsetRangeIndex}) to
 * skip the parts of the log that cannot match. It omits the records of erased entities and
 * superseded durable states, which remain in the log until compaction. To bound its cost, each
 * request reads from the log at most once.
 */
final class ScanExecutor {
  private static final int MAX_FETCH_BYTES = 256 << 10;
  private static final int MAX_FETCHES = 16;
  private static final int MAX_SCANS_OF_FETCH = 256;

  /** The assumed size of a record, for estimating how many bytes to fetch for an offset range. */
  private static final int RECORD_BYTES = 1 << 10;

  private static final long FORGET_NANOS = MINUTES.toNanos(1);

  private final ReplicatedStateContext host;
  private final StreamIndex heads;
  private final OffsetRangeIndex index = new OffsetRangeIndex();
  private final Set<Runnable> watches = new LinkedHashSet<>();
  private final RecentPurges purges;
  /** The offset of the last applied record that belongs to an entity, or −1 if there is none. */
  private long lastEntry = -1;
  private LeaderEpochs epochs = LeaderEpochs.EMPTY;

  /**
   * The scans that wait for a log read, by offset. They share reads, so that the retries of one
   * slow scan cannot use up the limit on concurrent reads.
   */
  private final Map<Long, List<Consumer<FetchResponse>>> fetches = new HashMap<>();

  private long forgotAt;

  ScanExecutor(ReplicatedStateContext host, StreamIndex heads, RecentPurges purges) {
    this.host = host;
    this.heads = heads;
    this.purges = purges;
  }

  void epochAt(int epoch, long offset) {
    epochs = epochs.assign(epoch, offset);
  }

  /** Indexes a committed record under its tags and its entity type. */
  void apply(Record record) {
    ScannedRecord entry = ScannedRecord.of(record, -1);
    if (entry == null) {
      return;
    }
    for (IndexKey term : entry.terms()) {
      if (term.by() != IndexKey.Attribute.ENTITY) {
        index.add(term, record.offset());
      }
    }
    lastEntry = record.offset();
  }

  /** Runs the callback at once if the record at the offset is applied, and otherwise after the next records are applied. Returns an action that cancels the wait. */
  Runnable watch(long offset, Runnable changed) {
    if (host.applied() > offset) {
      changed.run();
    } else {
      watches.add(changed);
    }
    return () -> watches.remove(changed);
  }

  void afterApply() {
    watches.forEach(Runnable::run);
    watches.clear();
  }

  /** Handles an encoded scan request, and passes the encoded page or error to the callback. The callback gets null if this replica cannot read its log now, and the client then retries at the leader. */
  void query(ByteBuffer query, Consumer<@Nullable ByteBuffer> answer) {
    ScanRequest scan;
    try {
      scan = ScanRequest.decode(query);
    } catch (IllegalArgumentException e) {
      answer.accept(
          JournalCommand.Result.failure(
              ErrorCode.INVALID_REQUEST, "the scan request is malformed"));
      return;
    }
    LogPosition from = scan.from();
    long limit = Math.max(from.offset(), Math.min(scan.until(), host.applied()));
    OffsetRangeIndex.Range range = index.next(scan.filter().terms(), from.offset());
    if (!isInHistory(from)) {
      answer.accept(
          ScanPage.diverging(positionAt(commonEnd(from)), positionAt(host.applied()))
              .encode());
    } else if (range.start() >= limit) {
      // The index rules out any match, so the log need not be read.
List<ScannedRecord> found = scan.findsLastPurge() ? lastPurges(scan) : List.of();
answer.accept(page(/* isCut= */ false, limit, /* cleanedTo= */ 0, found));
    } else if (!hasRoomAt(range.start())) {
      answer.accept(null);
    } else {
      long guess = (Math.min(range.end(), limit) - range.start()) * RECORD_BYTES;
      long bytes = Math.min(guess, Math.min(MAX_FETCH_BYTES, 4L * scan.maxBytes()));
      fetch(
          range.start(),
          (int) Math.max(1, bytes),
          it -> host.runQuery(answer, guardedRespond -> guardedRespond.accept(pageOf(scan, range.start(), limit, it))));
    }
  }

  /** Returns the last known purge (erasure) of each entity that the request names. */
  private List<ScannedRecord> lastPurges(ScanRequest scan) {
    return scan.filter().terms().stream()
        .map(it -> it.kind().of(it.name()))
        .map(id -> ScannedRecord.purge(id, purges.lastOf(id), -1, ScannedRecord.NO_VALUE))
        .filter(it -> it.offset() >= 0)
        .toList();
  }

  /** Returns whether a reader's position lies in the applied part of this log, with the same topic ID and leader epoch. */
  private boolean isInHistory(LogPosition position) {
    LogPosition own = positionAt(position.offset());
    return position.offset() <= host.applied()
        && (position.journal() == 0 || position.journal() == own.journal())
        && (position.epoch() < 0 || position.epoch() == own.epoch());
  }

  /** Returns the offset up to which this log agrees with the log in which a reader has reached the given position. */
  private long commonEnd(LogPosition other) {
    var end = epochs.endOffsetFor(other.epoch(), host.applied());
    return Math.min(other.offset(), end.isDefined() ? end.endOffset() : host.applied());
  }

  private LogPosition positionAt(long offset) {
    return new LogPosition(
        host.partition().topicId().hashCode(), offset, epochs.epochAt(offset - 1));
  }

  /** Returns whether another scan may start or share a log read at this offset without exceeding the limits on concurrent reads. */
  private boolean hasRoomAt(long offset) {
    var waiting = fetches.get(offset);
    return waiting == null ? fetches.size() < MAX_FETCHES : waiting.size() < MAX_SCANS_OF_FETCH;
  }

  /** Reads the local log from an offset, or shares the response of a read that is already in flight for that offset. */
  private void fetch(long offset, int bytes, Consumer<FetchResponse> then) {
    var waiting = fetches.computeIfAbsent(offset, it -> new ArrayList<>());
    waiting.add(then);
    if (waiting.size() == 1) {
      host.askLog(
          FetchRequest.reader(host.partition(), /* leaderEpoch= */ -1, offset, /* maxWaitMs= */ 0, bytes),
          response -> {
            fetches.remove(offset);
            waiting.forEach(it -> it.accept(response));
          });
    }
  }

  /** Encodes a page with the fetched records that match the scan. Returns null if the fetch brought no usable batch, which makes the client retry at the leader. */
  private @Nullable ByteBuffer pageOf(ScanRequest scan, long start, long limit, FetchResponse fetched) {
    List<ScannedRecord> found = new ArrayList<>();
    long cleanedTo = fetched.cleaned().highWatermark();
    long room = Math.min(scan.maxBytes(), host.maxBytes() / 2);
    long next = start;
    for (RecordBatch batch : RecordBatches.list(fetched.records().duplicate())) {
      if (next >= limit || batch.baseOffset() > next || !batch.checksumMatches()) {
        break;
      }
      for (RecordReader reader = batch.reader(); reader.next() && reader.offset() < limit; ) {
        // The first batch may begin before the requested offset.
if (reader.offset() < start) { continue; }
ScannedRecord entry = select(scan.filter(), reader.record(), batch.leaderEpoch(), limit);
        if (entry != null) {
          room -= entry.bytes();
          if (room < 0 && !found.isEmpty()) {
            return page(/* isCut= */ true, entry.offset(), cleanedTo, found);
          }
          found.add(entry);
        }
      }
      next = Math.max(next, batch.nextOffset());
    }
    long skippedTo = Math.min(limit, index.next(scan.filter().terms(), next).start());
    return next == start ? null : page(skippedTo < limit, skippedTo, cleanedTo, found);
  }

  /** Converts a log record into an entry of the response. Returns null if the record does not match the filter, was erased, or is a durable state whose newest revision the scan will reach. */
  private @Nullable ScannedRecord select(ScanFilter filter, Record record, int epoch, long limit) {
    ScannedRecord entry = ScannedRecord.of(record, epoch);
    if (entry == null || !filter.matches(entry) || purges.hides(entry.id(), entry.offset())) {
      return null;
    }
    if (entry.id().kind() == StreamId.Kind.STATE && !entry.isPurge()) {
      StreamHead head = heads.get(record.requireKey());
      if (head.number() > entry.link().number()) {
        // If the newest revision is beyond the scan's end, report this one as replaced. Otherwise a
        // state that changes constantly would never be found.
        return head.offset() < limit
            ? null
            : entry.with(ScannedRecord.Status.REPLACED, entry.value());
      }
    }
    boolean hasValue = filter.needsValues() && entry.id().kind() != StreamId.Kind.SNAPSHOTS;
    return hasValue ? entry : entry.with(entry.status(), ScannedRecord.NO_VALUE);
  }

  /** Encodes the response to a scan. {@link ScanPage} describes the parameters. */
  private ByteBuffer page(boolean isCut, long next, long cleanedTo, List<ScannedRecord> found) {
    LogPosition end = positionAt(host.applied());
    return new ScanPage(
            /* diverges= */ false, isCut, positionAt(next), end, lastEntry, purges.last(), cleanedTo, found)
        .encode();
  }

  /** Forgets erased entities whose tombstones compaction has removed, if too many are remembered. It asks the log how far compaction has come at most once a minute. */
  void timePassed() {
    if (purges.hasSurplus() && host.now() - forgotAt >= FORGET_NANOS) {
      forgotAt = host.now();
      fetch(host.applied(), 1, it -> purges.forgetBelow(it.cleaned().tombstonesRemovedBelow()));
    }
  }

  void write(CheckpointWriter out) {
    out.addEpochs(epochs);
    index.write(out.fields);
    out.fields.number(lastEntry);
  }

  void read(CheckpointReader in) {
    epochs = in.readEpochs();
    index.read(in.fields);
    lastEntry = in.fields.number();
  }
}
