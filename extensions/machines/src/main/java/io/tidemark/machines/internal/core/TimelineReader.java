package io.tidemark.machines.internal.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineView.Cursor;
import io.tidemark.machines.internal.core.model.MachineView.Entry;
import io.tidemark.machines.internal.core.model.MachineView.Timeline;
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

  private final InspectionReader reader;
  private final String machineId;
  private final TimelineEntryDecoder decoder;
  private final Consumer<Timeline> callback;
  private final NavigableSet<Long> linkedOffsets = new TreeSet<>();
  private final NavigableSet<Long> anchors = new TreeSet<>();
  private final NavigableMap<Long, Entry> entries = new TreeMap<>();

  /**
   * The offsets of the tombstones of timers and external calls that directly follow their handler's
   * events.
   */
  private final Set<Long> triggerOffsets = new HashSet<>();

  private final long endOffset;
  private long startOffset;
  private long nextLinkedOffset;
  private int pageBytes;
  private boolean isFull;
  private boolean hasGaps;

  TimelineReader(
      InspectionReader reader, String machineId, Cursor cursor, Consumer<Timeline> callback) {
    this.reader = reader;
    this.machineId = machineId;
    this.decoder = new TimelineEntryDecoder(machineId);
    this.callback = callback;
    this.nextLinkedOffset = cursor.linkedOffset() < cursor.endOffset() ? cursor.linkedOffset() : -1;
    this.endOffset = Math.max(0, cursor.endOffset());
  }

  /**
   * Starts to read the page, which is passed to the callback when it is complete.
   *
   * @param pendingOffsets the offsets of the state machine's unfinished timers, messages and
   *     external calls
   */
  void readPage(List<Long> pendingOffsets) {
    pendingOffsets.stream().filter(it -> it < endOffset).forEach(anchors::add);
    followLink();
  }

  /**
   * Reads the state machine's next older record. Unlike recovery, it does not stop at a snapshot.
   */
  private void followLink() {
    if (nextLinkedOffset < 0 || linkedOffsets.size() == MAX_LINKS) {
      startScan();
      return;
    }
    reader.readRecord(
        nextLinkedOffset,
        (record, error) -> {
          if (record == null && error != ErrorCode.OFFSET_OUT_OF_RANGE) {
            // Only compaction ends the history. After another error, the next page tries again.
            startScan();
            return;
          }
          // A cursor comes from the caller, and may point to the record of another state machine.
          if (record != null && MachineRecords.key(machineId).equals(record.key())) {
            nextLinkedOffset = addLinkedRecord(record);
          } else {
            nextLinkedOffset = -1;
          }
          followLink();
        });
  }

  /**
   * Registers an event or snapshot record, and returns the offset of the state machine's previous
   * record, or −1 if there is none.
   */
  private long addLinkedRecord(Record record) {
    linkedOffsets.add(record.offset());
    decoder.decodeEvent(record).ifPresent(it -> addEntry(record.offset(), it));
    return StreamLinkHeader.requireIn(record.headers()).previousOffset();
  }

  /**
   * Determines the page's first offset once the links have been followed, and starts to scan the
   * log from there.
   */
  private void startScan() {
    anchors.addAll(linkedOffsets);
    long firstOffset =
        nextLinkedOffset >= 0
            ? firstOffsetOrEnd(linkedOffsets)
            : firstOffsetOrEnd(anchors) - LEAD_IN_OFFSETS;
    startOffset = Math.max(startOffset, firstOffset);
    anchors.headSet(startOffset).clear();
    anchors.add(startOffset);
    scan(startOffset, bytesPerAnchor());
  }

  private long firstOffsetOrEnd(NavigableSet<Long> offsets) {
    return offsets.isEmpty() ? endOffset : offsets.first();
  }

  private long bytesPerAnchor() {
    return SCAN_BYTES / anchors.size();
  }

  /**
   * Fetches the log at the offset, or skips to the next anchor if no bytes of the scan budget are
   * left.
   */
  private void scan(long offset, long bytesLeft) {
    if (offset >= endOffset) {
      completePage();
    } else if (bytesLeft > 0) {
      reader.fetchBatches(offset, batches -> handleFetchedBatches(offset, bytesLeft, batches));
    } else {
      hasGaps = true;
      scan(Objects.requireNonNullElse(anchors.higher(offset), endOffset), bytesPerAnchor());
    }
  }

  /**
   * Adds the state machine's timers, messages and external calls in the batches to the page, and
   * continues the scan. Each anchor that was passed adds its share to the scan budget.
   */
  private void handleFetchedBatches(long offset, long bytesLeft, List<RecordBatch> batches) {
    long nextOffset = offset;
    long bytesRead = 0;
    for (RecordBatch batch : batches) {
      for (Record record : batch.records()) {
        if (record.offset() >= nextOffset && record.offset() < endOffset) {
          decoder.decodeWork(record).ifPresent(it -> addWork(record, it));
        }
      }
      nextOffset = Math.max(nextOffset, batch.nextOffset());
      bytesRead += batch.sizeInBytes();
    }
    long addedBudget = bytesPerAnchor() * anchors.subSet(offset, false, nextOffset, true).size();
    long remainingBudget =
        addedBudget + Math.max(0, bytesLeft - Math.max(MIN_FETCH_BYTES, bytesRead));
    // If nothing was readable, skip to the next anchor instead of fetching the same offset forever.
    scan(nextOffset, nextOffset == offset ? 0 : remainingBudget);
  }

  /**
   * Adds the entry of a timer, message or external call, and remembers whether it has triggered the
   * events directly before it.
   */
  private void addWork(Record record, Entry entry) {
    if (TimelineEntryDecoder.endsWithHandler(record)
        && linkedOffsets.contains(record.offset() - 1)) {
      triggerOffsets.add(record.offset());
    }
    addEntry(record.offset(), entry);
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
          while (triggerOffsets.contains(offset)
              && isEventAt(offset - events - 1, entry.timeMs())) {
            events++;
          }
          ordered.add(events, entry);
        });
    return ordered;
  }

  private boolean isEventAt(long offset, long timeMs) {
    return linkedOffsets.contains(offset)
        && entries.containsKey(offset)
        && entries.get(offset).timeMs() == timeMs;
  }

  /**
   * Adds an entry to the page. If the page becomes too large, its oldest entries are left to the
   * next page.
   */
  private void addEntry(long offset, Entry entry) {
    if (offset < startOffset) {
      return;
    }
    entries.put(offset, entry);
    pageBytes += entry.encode().remaining();
    while (entries.size() > MAX_ENTRIES
        || (entries.size() > 1 && pageBytes > reader.context().maxBytes() / 4)) {
      Map.Entry<Long, Entry> oldest = entries.pollFirstEntry();
      pageBytes -= oldest.getValue().encode().remaining();
      startOffset = oldest.getKey() + 1;
      isFull = true;
    }
  }

  /**
   * Passes the page to the callback, with a cursor for the next page if older entries may exist.
   */
  private void completePage() {
    long linkedOffset =
        Objects.requireNonNullElse(linkedOffsets.lower(startOffset), nextLinkedOffset);
    // Without linked events, the start of the history is unknown, so offer older pages until one of
    // them is empty.
    boolean mayHaveOlder =
        linkedOffset >= 0
            || isFull
            || (linkedOffsets.isEmpty() && !entries.isEmpty() && startOffset > 0);
    String olderPageCursor = mayHaveOlder ? new Cursor(linkedOffset, startOffset).toString() : "";
    callback.accept(new Timeline(newestFirst(), hasGaps, olderPageCursor));
  }
}
