package io.tidemark.machine.internal.core;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.record.Record;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.MachineView;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.timers.TimerIndexEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * Builds one page of an operator's listing of parked (failed) timers, messages and external calls.
 * The leader's index of these items holds their log offsets but not their contents, so this class
 * reads their records one after another until the {@link ParkedWorkPage} is full.
 */
final class ParkedWorkPageReader {
  private final InspectionReader log;
  private final PendingWorkSearch search;
  private final ParkedWorkPage.Request request;
  private final long until;
  /** The items that remain to be read, each identified by the offset of its first record. */
  private final Queue<Long> unread;
  private final List<ParkedWorkPage.Item> items = new ArrayList<>();
  private long lastRead;
  private int reads;
  private int bytes;

  ParkedWorkPageReader(
      InspectionReader log, PendingWorkSearch search, ParkedWorkPage.Request request) {
    this.log = log;
    this.search = search;
    this.request = request;
    this.until = Math.min(request.until(), log.host().applied());
    this.unread =
        new ArrayDeque<>(
            search
                .due()
                .parked
                .index
                .find(
                    request.cause(),
                    request.sender(),
                    request.after(),
                    ParkedWorkPage.MAX_ITEMS + 1));
  }

  /** Reads the next item's record, or sends the page if it is full or no items remain. */
  void readNext() {
    boolean hasMore = !unread.isEmpty() && unread.element() < until;
    if (!hasMore || reads == ParkedWorkPage.MAX_ITEMS || bytes > log.host().maxBytes() / 2) {
      log.answer()
          .accept(
              MachineReply.of(new ParkedWorkPage(items, hasMore ? lastRead : -1, until).encode()));
      return;
    }
    reads++;
    lastRead = unread.remove();
    long offset = search.due().parked.index.currentOffsetOf(lastRead);
    if (offset < 0) {
      readNext();
      return;
    }
    log.read(
        offset,
        (record, error) -> {
          add(offset, record);
          readNext();
        });
  }

  /**
   * Adds an item to the page, unless it has ended in the meantime or does not match the request.
   *
   * @param record the item's log record, or null if the record is unreadable
   */
  private void add(long offset, @Nullable Record record) {
    String id = record == null ? "" : TimerRecord.read(record.requireValue()).id();
    TimerIndexEntry entry =
        record == null ? new TimerIndexEntry(0, offset) : search.timers().find(record.requireKey());
    // The work may have ended while its record was read.
    if (entry == null || search.timers().calls.firstOffsetOf(entry.offset()) != lastRead) {
      return;
    }
    MachineView.Work work = search.candidateOf(entry).describe(id, record).orElseThrow();
    if (request.sender().isEmpty() || request.sender().equals(work.otherId())) {
      items.add(new ParkedWorkPage.Item(id, work));
      bytes += 3 * id.length() + work.encode().remaining();
    }
  }
}
