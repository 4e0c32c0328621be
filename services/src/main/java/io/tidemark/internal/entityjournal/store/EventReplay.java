package io.tidemark.internal.entityjournal.store;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.stream.StreamHead;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads one entity's events from the replicated journal in sequence order, one page at a time.
 *
 * <p>Each record links only to the entity's previous record, and a long history may not fit into
 * memory. This class therefore first follows the links backwards and notes where each page begins,
 * and then reads the pages again from oldest to newest. A typical history fits into one page, which
 * is read only once.
 */
public final class EventReplay {
  private final EntityStream stream;
  private final long to;

  /** The pages that are left, the oldest first. */
  private final Deque<StreamWalk> pages = new ArrayDeque<>();

  /** The rest of the current page, the oldest first. Its large writes are loaded one at a time. */
  private final Deque<Record> unread = new ArrayDeque<>();

  /** The head from which to follow the links backwards, or null once the replay has begun. */
  private @Nullable StreamHead head;

  /**
   * The offset of the entity's last record when the replay began. A requested sequence number at a
   * higher offset means that the entity was purged and has written new events since.
   */
  private long lastOffset;

  private int pageBytes = EntityStream.PAGE_BYTES;
  /** The lowest sequence number that has yet to be returned. */
  private long from;
  private long deletedTo;

  /** The offset of the last large write whose load has begun. */
  private long loaded = -1;

  private boolean hasEmitted;

  EventReplay(EntityStream stream, StreamHead head, long from, long to) {
    this.stream = stream;
    this.head = head;
    this.from = Math.max(1, from);
    this.to = Math.min(to, head.number());
  }

  /** Sets the page size. Call this before reading the first page. */
  public EventReplay withPageBytes(int bytes) {
    pageBytes = bytes;
    return this;
  }

  public boolean hasNext() {
    return from <= to && (head != null || !pages.isEmpty() || !unread.isEmpty());
  }

  /** Returns the sequence number up to which the requested events were deleted. It is 0 if no deletion was found, or if the first page has not been read yet. */
  public long deletedTo() {
    return deletedTo;
  }

  /** Reads the next events. The list may be empty even if more events follow. Call this again only after the result has completed. */
  public CompletionStage<List<StoredEvent>> next() {
    if (head != null) {
      StreamHead known = head;
      head = null;
      return stream.fromHead(CompletableFuture.completedFuture(known), this::walkBack);
    }
    if (unread.isEmpty()) { return nextPage().exceptionallyCompose(this::restartAfterCompaction); }
return nextLarge().exceptionallyCompose(this::restartAfterCompaction);
}

/** Locates the remaining pages again if compaction has removed a record during the replay, and passes on any other failure. */
private CompletionStage<List<StoredEvent>> restartAfterCompaction(Throwable failure) {
if (EntityStream.isOvertaken(failure)) { return stream.fromHead(this::walkBack); }
return CompletableFuture.failedFuture(failure);
  }

  private CompletionStage<List<StoredEvent>> nextPage() {
    return stream
        .page(pages.remove())
        .thenCompose(
            page -> { if (page.next() >= 0) {
// A page can end earlier than on the first read if its records are now batched
// differently. Find the page boundaries again, so that no event is skipped.
return stream.fromHead(this::walkBack); }
return CompletableFuture.completedFuture(eventsOf(stream.recordsOf(page))); });
  }

  /** Loads the next atomic write, which was too large for one record. Returns its events and those that follow in the page, up to the next such write. */
  private CompletionStage<List<StoredEvent>> nextLarge() {
    // The previous attempt to load this value failed, and it has not been deleted since. Retrying
    // would loop forever.
    if (loaded == unread.element().offset()) {
      return CompletableFuture.failedFuture(
          stream.failure(
              ErrorCode.CORRUPT_MESSAGE, "its write at offset %s lacks a part".formatted(loaded)));
    }
    loaded = unread.element().offset();
    var large = (JournalRecord.LargeValueCommit) JournalRecord.decode(unread.element().requireValue());
    return LargeValueStore.load(stream, large)
        .thenApply(
            value -> {
              List<StoredEvent> events = new ArrayList<>();
              take(JournalRecord.decode(value), events);
              return takeUntilLarge(events);
            });
  }

  /** Discards the pages found so far, locates them again from the entity's last record, and returns the first events that have not been returned yet. */
  private CompletionStage<List<StoredEvent>> walkBack(StreamHead current) {
    // Only a purge lowers an entity's highest sequence number.
if (current.number() < to) {
      throw purged();
    }
    if (!hasEmitted) { lastOffset = current.offset(); }
    pages.clear();
    unread.clear();
    return walkBack(new StreamWalk(current.offset(), 0, from, pageBytes, Integer.MAX_VALUE));
  }

  /** Follows the links backwards, notes each page's boundaries and any deletions, and returns the first events of the oldest page. */
  private CompletionStage<List<StoredEvent>> walkBack(StreamWalk walk) {
    return stream
        .page(walk)
        .thenCompose(
            page -> {
              List<Record> records = stream.recordsOf(page);
              records.forEach(it -> deletedTo = Math.max(deletedTo, deletedBy(it)));
              if (page.next() >= 0) {
                long floor = records.get(records.size() - 1).offset();
                pages.push(
                    new StreamWalk(walk.offset(), floor, 0, Integer.MAX_VALUE, Integer.MAX_VALUE));
                return walkBack(walk.after(page));
              }
              // The caller already has earlier events, so continuing would leave a silent gap.
if (hasEmitted && deletedTo >= from) {
                throw stream.failure(
                    ErrorCode.EVENTS_DELETED,
                    "its events up to %s were deleted while they were read; read again"
                        .formatted(deletedTo));
              }
              return CompletableFuture.completedFuture(eventsOf(records));
            });
  }

  /** Makes these records the current page, and returns their events up to the first write that was too large for one record. */
  private List<StoredEvent> eventsOf(List<Record> newestFirst) {
    newestFirst.forEach(unread::push);
    return takeUntilLarge(new ArrayList<>());
  }

  /** Adds the events of the current page's unread records to the list, and returns the list. It stops at a write that was too large for one record, which must be loaded separately. */
  private List<StoredEvent> takeUntilLarge(List<StoredEvent> events) {
    while (!unread.isEmpty()) {
      JournalRecord value = JournalRecord.decode(unread.element().requireValue());
      if (value instanceof JournalRecord.LargeValueCommit) {
        break;
      }
      take(value, events);
    }
    hasEmitted |= !events.isEmpty();
    return events;
  }

  /**
   * Consumes the first unread record, whose decoded value is given, and adds its requested,
   * undeleted events to the list.
   */
  private void take(JournalRecord value, List<StoredEvent> events) {
    Record record = unread.remove();
    if (value instanceof JournalRecord.Events write) {
      for (StoredEvent event : write.events()) {
        if (event.sequenceNr() >= from
            && event.sequenceNr() > deletedTo
            && event.sequenceNr() <= to) {
          if (record.offset() > lastOffset) {
            throw purged();
          }
          events.add(event);
        }
      }
    }
    from = Math.max(from, StreamLinkHeader.requireIn(record.headers()).number() + 1);
  }

  /** Creates the exception for an entity that was erased during the replay. */
  private JournalException purged() {
    return stream.failure(ErrorCode.EVENTS_DELETED, "it was purged while its events were read");
  }

  /**
   * Returns the sequence number up to which a record deletes events, or 0 if it is not a deletion.
   * The result is capped at the entity's highest sequence number at that record, so that the
   * deletion cannot hide later events even if a purge has reset the sequence numbers.
   */
  static long deletedBy(Record record) {
    if (JournalRecord.fieldsOf(record.requireValue()) instanceof JournalRecord.EventsDeleted deletion) {
return Math.min(deletion.toSequenceNr(), StreamLinkHeader.requireIn(record.headers()).number()); }
return 0;
  }
}
