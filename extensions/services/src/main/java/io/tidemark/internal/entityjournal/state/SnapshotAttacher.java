package io.tidemark.internal.entityjournal.state;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.SnapshotHint;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Puts the snapshots that a query will emit into the hints of one page. A snapshot usually follows
 * its events closely, so the page has already read it. Others are read from the local log, one at a
 * time. A large or unreadable snapshot is left out, and the query loads it itself.
 *
 * <p>Invariant: the page stays within its size limit, if necessary by ending earlier.
 */
final class SnapshotAttacher {
  /** After this time, the page ends instead of waiting for another read from a slow disk. */
  private static final long MAX_READ_NANOS = MILLISECONDS.toNanos(200);

  /** How many deletions and older snapshots may follow the snapshot that is searched. */
  private static final int MAX_SKIPPED_RECORDS = 4;

  private final ReplicatedStateContext context;
  private final SnapshotHints hints;
  private final ScanPage page;
  private final LongFunction<LogPosition> positionAt;
  private final int maxSnapshotBytes;
  private final long startNanos;
  private final List<ScannedRecord> entries;

  /** The entries before this index are complete. */
  private int index;

  private int skippedRecords;
  private long remainingBytes;

  SnapshotAttacher(
      ReplicatedStateContext context,
      SnapshotHints hints,
      ScanPage page,
      int maxBytes,
      LongFunction<LogPosition> positionAt) {
    this.context = context;
    this.hints = hints;
    this.page = page;
    this.positionAt = positionAt;
    this.maxSnapshotBytes = maxBytes / 2;
    this.startNanos = context.nowNanos();
    this.entries = new ArrayList<>(page.entries());
    this.remainingBytes = maxBytes;
  }

  /** Attaches the remaining snapshots, and passes the encoded page to the callback. */
  void run(Consumer<@Nullable ByteBuffer> respond) {
    while (index < entries.size()) {
      Long searchOffset = hints.wantedSnapshots.remove(entries.get(index).offset());
      if (searchOffset == null) {
        remainingBytes -= entries.get(index).estimatedHeapBytes();
        if (remainingBytes < 0 && index > 0) {
          break;
        }
        index++;
        skippedRecords = 0;
      } else if (hints.snapshotRecords.containsKey(searchOffset)) {
        visit(hints.snapshotRecords.get(searchOffset));
      } else if (index > 0 && context.nowNanos() - startNanos > MAX_READ_NANOS) {
        break;
      } else {
        readAndContinue(searchOffset, respond);
        return;
      }
    }
    LogPosition cutAt =
        index < entries.size() ? positionAt.apply(entries.get(index).offset()) : null;
    respond.accept(page.withEntries(entries.subList(0, index), cutAt).encode());
  }

  private void readAndContinue(long offset, Consumer<@Nullable ByteBuffer> respond) {
    var oneRecord =
        new StreamWalk(offset, offset, /* minNumber= */ 0, /* maxBytes= */ 0, maxSnapshotBytes);
    context.sendToLocalReplica(
        new ReadStreamRequest(context.partition(), oneRecord),
        response ->
            context.runQueryStep(
                respond,
                guardedRespond -> {
                  response.page().records().forEach(this::visit);
                  run(guardedRespond);
                }));
  }

  /** Attaches a record if it is the current entry's snapshot, or else follows its link. */
  private void visit(Record record) {
    ByteBuffer value = record.requireValue();
    // A value of exactly this size may have been truncated by the read.
    if (value.remaining() >= maxSnapshotBytes) {
      return;
    }
    ScannedRecord entry = entries.get(index);
    SnapshotHint hint = requireNonNull(entry.snapshotHint(), "only a hint wants a snapshot");
    JournalRecord content = JournalRecord.decode(value);
    long previousOffset = StreamLinkHeader.requireIn(record.headers()).previousOffset();
    if (!LatestSnapshots.completesSnapshot(content, hint.sequenceNr())) {
      if (previousOffset >= 0 && skippedRecords++ < MAX_SKIPPED_RECORDS) {
        hints.wantedSnapshots.put(entry.offset(), previousOffset);
      }
    } else if (content instanceof JournalRecord.SnapshotPart part && part.count() == 1) {
      entries.set(index, entry.with(hint.withPart(value)));
    }
  }
}
