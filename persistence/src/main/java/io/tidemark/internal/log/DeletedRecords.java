package io.tidemark.internal.log;

import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.BatchesCompacted;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import java.util.List;

/**
 * Finds the records below a log's start offset in the log's events, and builds events without their
 * keys, values and headers. Such an event keeps its batches, offsets and producers, so the log's
 * snapshots stay valid, and replaying it has the same effect as replaying the original.
 *
 * <p>The caller passes the events to {@link #inspect} in order. Offsets rise through the appended
 * events, and again through the events of each compaction pass, so only the beginning of the log
 * and of each pass has to be read. {@link #mayFollow} tells when the rest can be skipped.
 */
public final class DeletedRecords {
  /** The size of the lengths of a record's key, value and headers, if all three are empty. */
  private static final int EMPTY_BODY_BYTES = 3;

  private final LogState log;
  private final long belowOffset;
  private boolean mayFollowInAppends = true;
  private boolean mayFollowInPass;

  /**
   * Begins a search at the log's oldest event.
   *
   * @param belowOffset the records to find are below both this offset and the log's start
   */
  public DeletedRecords(LogState log, long belowOffset) {
    this.log = log;
    this.belowOffset = Math.min(belowOffset, log.startOffset());
    this.mayFollowInPass = log.compaction().lastEventSequenceNr() > 0;
  }

  /** Returns whether deleted records may follow before the next compaction pass begins. */
  public boolean mayFollow() {
    return mayFollowInAppends || mayFollowInPass;
  }

  /** Returns whether this event or a later one may contain deleted records. */
  public boolean mayBeAtOrAfter(long sequenceNr) {
    return sequenceNr <= log.sequenceNr()
        && (mayFollowInAppends || sequenceNr <= log.compaction().lastEventSequenceNr());
  }

  /** Advances the search by one event, and returns whether that event has anything to erase. */
  public boolean inspect(long sequenceNr, LogEvent event) {
    List<RecordBatch> batches = batchesOf(event);
    if (event instanceof LogEvent.CompactionEvent compaction) {
      mayFollowInPass = passMayContinueAfter(compaction);
      // All records that were appended after the last completed pass began lie above its end.
      if (sequenceNr == log.compaction().passStartSequenceNr()
          && belowOffset <= log.compaction().endOffset()) {
        mayFollowInAppends = false;
      }
    } else if (batches.stream().anyMatch(batch -> endsDeletedRecords(sequenceNr, batch))) {
      mayFollowInAppends = false;
    }
    return hasContentToErase(sequenceNr, batches);
  }

  /**
   * Returns whether no deleted record was appended after this batch. A truncated batch proves
   * nothing, because lower offsets follow it. Neither does a batch before the first indexed event,
   * whose truncation the log may have forgotten.
   */
  private boolean endsDeletedRecords(long sequenceNr, RecordBatch batch) {
    LogLayout layout = log.layout();
    return batch.nextOffset() >= belowOffset
        && layout.index().firstSpanAfterEvent(sequenceNr) > 0
        && layout.truncations().isLive(batch.baseOffset(), sequenceNr);
  }

  private boolean passMayContinueAfter(LogEvent.CompactionEvent event) {
    return switch (event) {
      case LogEvent.CompactionStarted _ -> true;
      case LogEvent.CompactionStopped _ -> false;
      case LogEvent.CompactionRecorded _ -> mayFollowInPass;
      case BatchesCompacted compacted ->
          compacted.completedRange() == null
              && compacted.content().list().stream().allMatch(it -> it.nextOffset() < belowOffset);
    };
  }

  /** Returns the event without the content of deleted records, or itself if it has none. */
  public LogEvent erase(long sequenceNr, LogEvent event) {
    List<RecordBatch> batches = batchesOf(event);
    if (!hasContentToErase(sequenceNr, batches)) {
      return event;
    }
    var erased = new ParsedBatches(RecordBatches.join(batches.stream().map(this::erase).toList()));
    return switch (event) {
      case BatchesAppended it ->
          new BatchesAppended(erased, it.highWatermark(), it.appendedAtMs(), it.originalTimes());
      case BatchesCompacted it ->
          new BatchesCompacted(erased, it.writtenAtMs(), it.completedRange());
      default -> throw new IllegalStateException("only events with batches are erased: " + event);
    };
  }

  private RecordBatch erase(RecordBatch batch) {
    return hasContentToErase(batch) ? BatchRewriter.eraseRecordsBelow(batch, belowOffset) : batch;
  }

  private boolean hasContentToErase(long sequenceNr, List<RecordBatch> batches) {
    // After a later event, the log may start again at a lower offset.
    return sequenceNr <= log.sequenceNr() && batches.stream().anyMatch(this::hasContentToErase);
  }

  private boolean hasContentToErase(RecordBatch batch) {
    // A transaction marker has no application data, and a replay needs its content.
    if (batch.baseOffset() >= belowOffset || batch.isControl()) {
      return false;
    }
    for (RecordReader record = batch.reader(); record.next() && record.offset() < belowOffset; ) {
      if (record.bodyBytes() > EMPTY_BODY_BYTES) {
        return true;
      }
    }
    return false;
  }

  private static List<RecordBatch> batchesOf(LogEvent event) {
    return switch (event) {
      case BatchesAppended appended -> appended.content().list();
      case BatchesCompacted compacted -> compacted.content().list();
      default -> List.of();
    };
  }
}
