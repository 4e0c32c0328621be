package io.tidemark.machine.internal.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineView.Cursor;
import io.tidemark.machine.internal.core.model.MachineView.Entry;
import io.tidemark.machine.internal.core.model.MachineView.Timeline;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Builds one page of a state machine's timeline, the history that operators see of its events,
 * timers, messages and external calls, from the records that the log still holds.
 *
 * <p>The partition may be far too large to scan. Events are easy to find, because each holds the
 * offset of its state machine's previous record. No such link leads to the records of finished
 * calls, fired timers or delivered messages, but these are usually written together with an event
 * or soon after one. The reader therefore follows the links first. It then scans a limited number
 * of bytes forward from each anchor, that is, from each event, snapshot and unfinished timer,
 * message or call. If that leaves a part of the log unread, the page is marked as having gaps.
 *
 * <p>Invariant: consecutive pages cover adjacent ranges of offsets, so no entry appears twice.
 */
final class TimelineReader {
  /**
   * The maximum number of linked records that are read for one page. Snapshot records count as well
   * as events, because a large snapshot has many.
   */
  private static final int MAX_LINKS = 50;

  private static final int MAX_ENTRIES = 200;
  private static final long SCAN_BYTES = 4L << 20;

  /**
   * Each fetch uses up at least this much of the scan budget, which bounds the number of fetches.
   */
  private static final int MIN_FETCH_BYTES = 1 << 10;

  /** How many offsets are scanned before the first anchor, for work that preceded every event. */
  private static final int LEAD_IN_OFFSETS = 1_000;

  private final InspectionReader log;
  private final String id;
  private final TimelineEntryDecoder decoder;
  private final Consumer<Timeline> then;
  private final NavigableSet<Long> links = new TreeSet<>();
  private final NavigableSet<Long> anchors = new TreeSet<>();
  private final NavigableMap<Long, Entry> entries = new TreeMap<>();
  /** The offsets of the tombstones of timers and external calls that directly follow their handler's events. */
  private final Set<Long> triggers = new HashSet<>();
  private final long end;
  private long start;
  private long nextLink;
  private int bytes;
  private boolean isFull;
  private boolean hasGaps;

  TimelineReader(InspectionReader log, String id, Cursor from, Consumer<Timeline> then) {
    this.log = log;
    this.id = id;
    this.decoder = new TimelineEntryDecoder(id);
    this.then = then;
    this.nextLink = from.link() < from.before() ? from.link() : -1;
    this.end = Math.max(0, from.before());
  }

  /**
   * Starts to read the page, which is passed to the callback when it is complete.
   *
   * @param pendingOffsets the offsets of the state machine's unfinished timers, messages and external calls
   */
  void read(List<Long> pendingOffsets) {
    pendingOffsets.stream().filter(it -> it < end).forEach(anchors::add);
    followLink();
  }

  /**
   * Reads the state machine's next older record. Unlike recovery, it does not stop at a snapshot.
   */
  private void followLink() {
    if (nextLink < 0 || links.size() == MAX_LINKS) {
      startScan();
      return;
    }
    log.read(
        nextLink,
        (record, error) -> {
          if (record == null && error != ErrorCode.OFFSET_OUT_OF_RANGE) {
            // Only compaction ends the history. After another error, the next page tries again.
            startScan();
            return;
          }
          // A cursor comes from the caller, and may point to the record of another state machine.
          if (record != null && MachineRecords.key(id).equals(record.key())) { nextLink = addLinked(record); } else { nextLink = -1; }
          followLink();
        });
  }

  /** Registers an event or snapshot record, and returns the offset of the state machine's previous record, or −1 if there is none. */
  private long addLinked(Record record) {
    links.add(record.offset());
    decoder.eventIn(record).ifPresent(it -> add(record.offset(), it));
    return StreamLinkHeader.requireIn(record.headers()).previous();
  }

  /** Determines the page's first offset once the links have been followed, and starts to scan the log from there. */
  private void startScan() {
    anchors.addAll(links);
    long first = nextLink >= 0 ? firstOf(links) : firstOf(anchors) - LEAD_IN_OFFSETS;
    start = Math.max(start, first);
    anchors.headSet(start).clear();
    anchors.add(start);
    scan(start, bytesPerAnchor());
  }

  private long firstOf(NavigableSet<Long> offsets) {
    return offsets.isEmpty() ? end : offsets.first();
  }

  private long bytesPerAnchor() {
    return SCAN_BYTES / anchors.size();
  }

  /** Fetches the log at the offset, or skips to the next anchor if no bytes of the scan budget are left. */
  private void scan(long offset, long bytesLeft) {
    if (offset >= end) {
      finish();
    } else if (bytesLeft > 0) {
      log.fetch(offset, batches -> scanned(offset, bytesLeft, batches));
    } else {
      hasGaps = true;
      scan(Objects.requireNonNullElse(anchors.higher(offset), end), bytesPerAnchor());
    }
  }

  /** Adds the state machine's timers, messages and external calls in the batches to the page, and continues the scan. Each anchor that was passed adds its share to the scan budget. */
  private void scanned(long offset, long bytesLeft, List<RecordBatch> batches) {
    long next = offset;
    long read = 0;
    for (RecordBatch batch : batches) {
      for (Record record : batch.records()) {
        if (record.offset() >= next && record.offset() < end) {
          decoder.workIn(record).ifPresent(it -> addWork(record, it));
        }
      }
      next = Math.max(next, batch.nextOffset());
      read += batch.sizeInBytes();
    }
    long gained = bytesPerAnchor() * anchors.subSet(offset, false, next, true).size();
    long remainingBudget = gained + Math.max(0, bytesLeft - Math.max(MIN_FETCH_BYTES, read));
// If nothing was readable, skip to the next anchor instead of fetching the same offset forever.
scan(next, next == offset ? 0 : remainingBudget);
  }

  /** Adds the entry of a timer, message or external call, and remembers whether it has triggered the events directly before it. */
  private void addWork(Record record, Entry entry) {
    if (TimelineEntryDecoder.endsWithHandler(record) && links.contains(record.offset() - 1)) {
      triggers.add(record.offset());
    }
    add(record.offset(), entry);
  }

  /**
   * Returns the entries in display order. In the log, a handler's events precede the tombstone of
   * the call or timer that triggered the handler. This method swaps them, or an order would seem to
   * ship before its payment had completed.
   */
  private List<Entry> newestFirst() {
    List<Entry> ordered = new ArrayList<>();
    entries.forEach(
        (offset, entry) -> {
          int events = 0;
          while (triggers.contains(offset) && isEventAt(offset - events - 1, entry.timeMs())) {
            events++;
          }
          ordered.add(events, entry);
        });
    return ordered;
  }

  private boolean isEventAt(long offset, long timeMs) {
    return links.contains(offset)
        && entries.containsKey(offset)
        && entries.get(offset).timeMs() == timeMs;
  }

  /** Adds an entry to the page. If the page becomes too large, its oldest entries are left to the next page. */
  private void add(long offset, Entry entry) {
    if (offset < start) {
      return;
    }
    entries.put(offset, entry);
    bytes += entry.encode().remaining();
    while (entries.size() > MAX_ENTRIES
        || (entries.size() > 1 && bytes > log.host().maxBytes() / 4)) {
      Map.Entry<Long, Entry> oldest = entries.pollFirstEntry();
      bytes -= oldest.getValue().encode().remaining();
      start = oldest.getKey() + 1;
      isFull = true;
    }
  }

  /** Passes the page to the callback, with a cursor for the next page if older entries may exist. */
  private void finish() {
    long link = Objects.requireNonNullElse(links.lower(start), nextLink);
    // Without linked events, the start of the history is unknown, so offer older pages until one of
    // them is empty.
    boolean mayHaveOlder =
        link >= 0 || isFull || (links.isEmpty() && !entries.isEmpty() && start > 0);
    String older = mayHaveOlder ? new Cursor(link, start).toString() : "";
    then.accept(new Timeline(newestFirst(), hasGaps, older));
  }
}
