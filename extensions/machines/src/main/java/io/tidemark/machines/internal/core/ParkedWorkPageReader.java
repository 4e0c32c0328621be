package io.tidemark.machines.internal.core;

import io.tidemark.internal.record.Record;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.timers.TimerIndexEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Builds one page of an operator's listing of parked (failed) timers, messages and external calls.
 * The leader's index of these items holds their log offsets but not their contents, so this class
 * reads their records one after another until the {@link ParkedWorkPage} is full.
 */
final class ParkedWorkPageReader {
  private final InspectionReader reader;
  private final PendingWorkSearch search;
  private final ParkedWorkPage.Request request;
  private final long untilOffset;

  /** The items that remain to be read, each identified by the offset of its first record. */
  private final Queue<Long> unreadOffsets;

  private final List<ParkedWorkPage.Item> items = new ArrayList<>();
  private long lastReadOffset;
  private int readCount;
  private int pageBytes;

  ParkedWorkPageReader(
      InspectionReader reader, PendingWorkSearch search, ParkedWorkPage.Request request) {
    this.reader = reader;
    this.search = search;
    this.request = request;
    this.untilOffset = Math.min(request.untilOffset(), reader.context().appliedOffset());
    this.unreadOffsets =
        new ArrayDeque<>(
            search
                .scheduler()
                .parked
                .index
                .find(
                    request.causeId(),
                    request.senderId(),
                    request.afterOffset(),
                    ParkedWorkPage.MAX_ITEMS + 1));
  }

  /** Reads the next item's record, or sends the page if it is full or no items remain. */
  void readNext() {
    boolean hasMore = !unreadOffsets.isEmpty() && unreadOffsets.element() < untilOffset;
    if (!hasMore
        || readCount == ParkedWorkPage.MAX_ITEMS
        || pageBytes > reader.context().maxBytes() / 2) {
      reader
          .respond()
          .accept(
              MachineReply.encodeSuccess(
                  new ParkedWorkPage(items, hasMore ? lastReadOffset : -1, untilOffset).encode()));
      return;
    }
    readCount++;
    lastReadOffset = unreadOffsets.remove();
    long offset = search.scheduler().parked.index.currentOffsetOf(lastReadOffset);
    if (offset < 0) {
      readNext();
      return;
    }
    reader.readRecord(
        offset,
        (record, error) -> {
          addIfStillParked(offset, record);
          readNext();
        });
  }

  /**
   * Adds an item to the page, unless it has ended in the meantime or does not match the request.
   *
   * @param record the item's log record, or null if the record is unreadable
   */
  private void addIfStillParked(long offset, @Nullable Record record) {
    String machineId = record == null ? "" : TimerRecord.read(record.requireValue()).machineId();
    TimerIndexEntry entry =
        record == null ? new TimerIndexEntry(0, offset) : search.timers().find(record.requireKey());
    // The work may have ended while its record was read.
    if (entry == null || search.timers().calls.firstOffsetOf(entry.offset()) != lastReadOffset) {
      return;
    }
    MachineView.Work work = search.candidateOf(entry).describe(machineId, record).orElseThrow();
    if (request.senderId().isEmpty() || request.senderId().equals(work.otherId())) {
      items.add(new ParkedWorkPage.Item(machineId, work));
      pageBytes += 3 * machineId.length() + work.encode().remaining();
    }
  }
}
