package io.tidemark.internal.entityjournal.store;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.format.StreamPage;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.stream.StreamHead;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads one entity's events from the replicated journal in sequence order, one page at a time.
 *
 * <p>Each record links only to the entity's previous record, and a long history may not fit into
 * memory. This class therefore first follows the links backwards and notes where each page begins,
 * and then reads the pages again from oldest to newest. A typical history fits into one page, which
 * is read only once. So are the pages that the caller has memory to keep.
 */
public final class EventReplay {
  private final EntityStream stream;
  private final long toSequenceNr;

  /**
   * A page that has been located.
   *
   * @param content the page's records, or null if they must be read again
   */
  private record LocatedPage(StreamWalk walk, @Nullable StreamPage content) {}

  /** The pages that are left, the oldest first. */
  private final Deque<LocatedPage> remainingPages = new ArrayDeque<>();

  /** The rest of the current page, the oldest first. Its large writes are loaded one at a time. */
  private final Deque<Record> unreadRecords = new ArrayDeque<>();

  /** The head from which to follow the links backwards, or null once the replay has begun. */
  private @Nullable StreamHead initialHead;

  /**
   * The offset of the entity's last record when the replay began. A requested sequence number at a
   * higher offset means that the entity was purged and has written new events since.
   */
  private long lastOffset;

  private int pageBytes = EntityStream.PAGE_BYTES;
  private IntPredicate tryReserve = _ -> false;

  /** The lowest sequence number that has yet to be returned. */
  private long fromSequenceNr;

  private long deletedToSequenceNr;

  /** The offset of the last large write whose load has begun. */
  private long lastLargeWriteOffset = -1;

  private boolean hasEmitted;

  EventReplay(EntityStream stream, StreamHead initialHead, long fromSequenceNr, long toSequenceNr) {
    this.stream = stream;
    this.initialHead = initialHead;
    this.fromSequenceNr = Math.max(1, fromSequenceNr);
    this.toSequenceNr = Math.min(toSequenceNr, initialHead.sequenceNr());
  }

  /** Sets the page size. Call this before reading the first page. */
  public EventReplay withPageBytes(int bytes) {
    pageBytes = bytes;
    return this;
  }

  /**
   * Keeps located pages in memory instead of reading them twice. Call this before reading the first
   * page.
   *
   * @param tryReserve reserves this many bytes for a page, or returns false if there is no room.
   *     The caller releases the bytes when it has finished with this replay
   */
  public EventReplay keepingPages(IntPredicate tryReserve) {
    this.tryReserve = tryReserve;
    return this;
  }

  public boolean hasNext() {
    return fromSequenceNr <= toSequenceNr
        && (initialHead != null || !remainingPages.isEmpty() || !unreadRecords.isEmpty());
  }

  /**
   * Returns the sequence number up to which the requested events were deleted. It is 0 if no
   * deletion was found, or if the first page has not been read yet.
   */
  public long deletedToSequenceNr() {
    return deletedToSequenceNr;
  }

  /**
   * Reads the next events. The list may be empty even if more events follow. Call this again only
   * after the result has completed.
   */
  public CompletionStage<List<StoredEvent>> next() {
    if (initialHead != null) {
      StreamHead head = initialHead;
      initialHead = null;
      return stream.runFromHead(CompletableFuture.completedFuture(head), this::locatePages);
    }
    if (unreadRecords.isEmpty()) {
      return readNextPage().exceptionallyCompose(this::restartAfterCompaction);
    }
    return readLargeWrite().exceptionallyCompose(this::restartAfterCompaction);
  }

  /**
   * Locates the remaining pages again if compaction has removed a record during the replay, and
   * passes on any other failure.
   */
  private CompletionStage<List<StoredEvent>> restartAfterCompaction(Throwable failure) {
    if (EntityStream.isConcurrentChange(failure)) {
      return stream.runFromHead(this::locatePages);
    }
    return CompletableFuture.failedFuture(failure);
  }

  private CompletionStage<List<StoredEvent>> readNextPage() {
    LocatedPage located = remainingPages.remove();
    StreamPage kept = located.content();
    if (kept != null) {
      // A malformed record must fail the stage, as it does in a page that is read again.
      return CompletableFuture.completedFuture(kept)
          .thenApply(it -> beginPage(stream.recordsOf(it)));
    }
    return stream
        .readPage(located.walk())
        .thenCompose(
            page -> {
              if (page.next() >= 0) {
                // A page can end earlier than on the first read if its records are now batched
                // differently. Find the page boundaries again, so that no event is skipped.
                return stream.runFromHead(this::locatePages);
              }
              return CompletableFuture.completedFuture(beginPage(stream.recordsOf(page)));
            });
  }

  /**
   * Loads the next atomic write, which was too large for one record. Returns its events and those
   * that follow in the page, up to the next such write.
   */
  private CompletionStage<List<StoredEvent>> readLargeWrite() {
    // The previous attempt to load this value failed, and it has not been deleted since. Retrying
    // would loop forever.
    if (lastLargeWriteOffset == unreadRecords.element().offset()) {
      return CompletableFuture.failedFuture(
          stream.newException(
              ErrorCode.CORRUPT_MESSAGE,
              "its write at offset %s lacks a part".formatted(lastLargeWriteOffset)));
    }
    lastLargeWriteOffset = unreadRecords.element().offset();
    var commit =
        (JournalRecord.LargeValueCommit)
            JournalRecord.decode(unreadRecords.element().requireValue());
    return LargeValueStore.load(stream, commit)
        .thenApply(
            value -> {
              List<StoredEvent> events = new ArrayList<>();
              consumeRecord(JournalRecord.decode(value), events);
              return consumeUntilLargeWrite(events);
            });
  }

  /**
   * Discards the pages found so far, locates them again from the entity's last record, and returns
   * the first events that have not been returned yet.
   */
  private CompletionStage<List<StoredEvent>> locatePages(StreamHead head) {
    // Only a purge lowers an entity's highest sequence number.
    if (head.sequenceNr() < toSequenceNr) {
      throw purgedException();
    }
    if (!hasEmitted) {
      lastOffset = head.offset();
    }
    remainingPages.clear();
    unreadRecords.clear();
    return locatePages(
        new StreamWalk(head.offset(), 0, fromSequenceNr, pageBytes, Integer.MAX_VALUE));
  }

  /**
   * Follows the links backwards, notes each page's boundaries and any deletions, and returns the
   * first events of the oldest page.
   */
  private CompletionStage<List<StoredEvent>> locatePages(StreamWalk walk) {
    return stream
        .readPage(walk)
        .thenCompose(
            page -> {
              List<Record> records = stream.recordsOf(page);
              records.forEach(
                  it -> deletedToSequenceNr = Math.max(deletedToSequenceNr, deletionBoundOf(it)));
              if (page.next() >= 0) {
                long oldestOffset = records.get(records.size() - 1).offset();
                var samePage =
                    new StreamWalk(
                        walk.offset(), oldestOffset, 0, Integer.MAX_VALUE, Integer.MAX_VALUE);
                boolean isKept = tryReserve.test(page.batch().capacity());
                remainingPages.push(new LocatedPage(samePage, isKept ? page : null));
                return locatePages(walk.after(page));
              }
              // The caller already has earlier events, so continuing would leave a silent gap.
              if (hasEmitted && deletedToSequenceNr >= fromSequenceNr) {
                throw stream.newException(
                    ErrorCode.EVENTS_DELETED,
                    "its events up to %s were deleted while they were read; read again"
                        .formatted(deletedToSequenceNr));
              }
              return CompletableFuture.completedFuture(beginPage(records));
            });
  }

  /**
   * Makes these records the current page, and returns their events up to the first write that was
   * too large for one record.
   */
  private List<StoredEvent> beginPage(List<Record> newestFirst) {
    newestFirst.forEach(unreadRecords::push);
    return consumeUntilLargeWrite(new ArrayList<>());
  }

  /**
   * Adds the events of the current page's unread records to the list, and returns the list. It
   * stops at a write that was too large for one record, which must be loaded separately.
   */
  private List<StoredEvent> consumeUntilLargeWrite(List<StoredEvent> events) {
    while (!unreadRecords.isEmpty()) {
      JournalRecord value = JournalRecord.decode(unreadRecords.element().requireValue());
      if (value instanceof JournalRecord.LargeValueCommit) {
        break;
      }
      consumeRecord(value, events);
    }
    hasEmitted |= !events.isEmpty();
    return events;
  }

  /**
   * Consumes the first unread record, whose decoded value is given, and adds its requested,
   * undeleted events to the list.
   */
  private void consumeRecord(JournalRecord value, List<StoredEvent> events) {
    Record record = unreadRecords.remove();
    if (value instanceof JournalRecord.Events write) {
      for (StoredEvent event : write.events()) {
        if (event.sequenceNr() >= fromSequenceNr
            && event.sequenceNr() > deletedToSequenceNr
            && event.sequenceNr() <= toSequenceNr) {
          if (record.offset() > lastOffset) {
            throw purgedException();
          }
          events.add(event);
        }
      }
    }
    fromSequenceNr =
        Math.max(fromSequenceNr, StreamLinkHeader.requireIn(record.headers()).sequenceNr() + 1);
  }

  /** Creates the exception for an entity that was erased during the replay. */
  private JournalException purgedException() {
    return stream.newException(
        ErrorCode.EVENTS_DELETED, "it was purged while its events were read");
  }

  /**
   * Returns the sequence number up to which a record deletes events, or 0 if it is not a deletion.
   * The result is capped at the entity's highest sequence number at that record, so that the
   * deletion cannot hide later events even if a purge has reset the sequence numbers.
   */
  static long deletionBoundOf(Record record) {
    if (JournalRecord.decodeLeadingFields(record.requireValue())
        instanceof JournalRecord.EventsDeleted deletion) {
      return Math.min(
          deletion.toSequenceNr(), StreamLinkHeader.requireIn(record.headers()).sequenceNr());
    }
    return 0;
  }
}
