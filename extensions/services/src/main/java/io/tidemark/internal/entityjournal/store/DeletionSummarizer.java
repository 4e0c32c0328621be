package io.tidemark.internal.entityjournal.store;

import static io.tidemark.internal.entityjournal.DeletionSummary.ALL_EVENTS;
import static io.tidemark.internal.entityjournal.DeletionSummary.THIS_DELETION;
import static io.tidemark.internal.entityjournal.DeletionSummary.UNLISTED_TAGS;

import io.tidemark.internal.entityjournal.DeletionSummary;
import io.tidemark.internal.entityjournal.DeletionSummary.Entry;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.record.Record;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Builds the {@link DeletionSummary} of a deletion from the records that it lets compaction remove.
 *
 * <p>Invariant: for each removed write and each of its tags, the summary has an entry for that tag
 * or for unlisted tags, with at least the write's offset. A limit can therefore make a query by tag
 * fail needlessly, but cannot hide a missed event.
 */
final class DeletionSummarizer {
  static final int MAX_TAGS = 32;

  /** This limit and the next keep a deletion of a long history within Akka's timeout. */
  static final int MAX_RECORDS = 10_000;

  private static final long MAX_BYTES = 16 << 20;

  private final Map<Long, Entry> bySelector = new HashMap<>();
  private long probeOffset = -1;
  private int recordCount;
  private long bytes;

  /** Adds the entity's next older record, and returns whether to continue with the one before. */
  boolean add(Record record) {
    long offset = record.offset();
    if (recordCount++ == MAX_RECORDS || bytes > MAX_BYTES) {
      put(new Entry(ALL_EVENTS, offset, THIS_DELETION));
      put(new Entry(UNLISTED_TAGS, offset, THIS_DELETION));
      return false;
    }
    bytes += record.requireValue().remaining();
    switch (JournalRecord.decode(record.requireValue())) {
      case JournalRecord.Events write ->
          addWrite(offset, write.events().stream().flatMap(it -> it.tags().stream()));
      case JournalRecord.LargeValueCommit commit -> addWrite(offset, commit.tags().stream());
      case JournalRecord.EventsDeleted earlier -> {
        probeOffset = Math.max(probeOffset, offset);
        earlier.summary().entries().forEach(it -> put(it.locatedAt(offset)));
      }
      case JournalRecord.LargeValuePart _,
          JournalRecord.SnapshotPart _,
          JournalRecord.SnapshotRange _,
          JournalRecord.State _ -> {}
    }
    return true;
  }

  private void addWrite(long offset, Stream<String> tags) {
    probeOffset = Math.max(probeOffset, offset);
    put(new Entry(ALL_EVENTS, offset, THIS_DELETION));
    tags.distinct()
        .forEach(tag -> put(new Entry(DeletionSummary.selectorOf(tag), offset, THIS_DELETION)));
  }

  private void put(Entry entry) {
    bySelector.merge(
        entry.selector(), entry, (old, it) -> it.writeOffset() > old.writeOffset() ? it : old);
  }

  /** Returns the summary, in which one entry stands for all but the most recently used tags. */
  DeletionSummary finish() {
    Entry lastWrite = bySelector.get(ALL_EVENTS);
    if (lastWrite == null || probeOffset < 0) {
      return DeletionSummary.NONE;
    }
    List<Entry> entries = new ArrayList<>();
    entries.add(lastWrite);
    List<Entry> newestFirst = new ArrayList<>(bySelector.values());
    newestFirst.remove(lastWrite);
    newestFirst.sort(
        Comparator.comparingLong(Entry::writeOffset).thenComparingLong(Entry::selector).reversed());
    for (Entry entry : newestFirst) {
      if (entry.selector() != UNLISTED_TAGS && entries.size() <= MAX_TAGS) {
        entries.add(entry);
      } else {
        // This entry covers all older writes too.
        entries.add(new Entry(UNLISTED_TAGS, entry.writeOffset(), entry.deletionOffset()));
        break;
      }
    }
    return new DeletionSummary(probeOffset, List.copyOf(entries));
  }
}
