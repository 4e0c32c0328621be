package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.JOURNAL_WRITES_ONCE_IN_ORDER;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotPart;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotRange;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.simulation.engine.InvariantViolation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Computes from one partition's committed log what the replicated journal must return to entities,
 * as the reference for the simulator's checks. It keeps every version of every stream, which is one
 * entity's events, snapshots or durable state.
 *
 * <p>It replays the uncompacted records in order and ignores the journal's indexes and compaction
 * headers, so that it does not share their bugs. It also checks that no write is stored twice and
 * that sequence numbers have no unexplained gaps.
 */
public final class JournalHistory {
  /**
   * A stream after one of its records.
   *
   * @param from offset of that record
   * @param items its undeleted events or snapshots by sequence number, or its state
   */
  public record Version(long from, StreamHead head, SortedMap<Long, String> items) {}

  private static final Version NONE = new Version(-1, StreamHead.NONE, new TreeMap<>());

  private final LogOracle oracle;
  private final Map<String, List<Version>> versions = new HashMap<>();
  private final Map<String, String> unfinishedSnapshots = new HashMap<>();
  private final Map<String, NavigableMap<Long, String>> parts = new HashMap<>();
  private final Map<String, Long> offsetsByText = new HashMap<>();
  private final NavigableSet<Long> writes = new TreeSet<>();
  private int batches;
  private long end;

  JournalHistory(LogOracle oracle) {
    this.oracle = oracle;
  }

  JournalHistory update() {
    for (; batches < oracle.committed().size(); batches++) {
      RecordBatch batch = oracle.committed().get(batches).batch();
      batch.records().forEach(this::apply);
      end = batch.nextOffset();
    }
    return this;
  }

  public long end() {
    return end;
  }

  /**
   * Returns the offset of the committed event, snapshot or state with this payload, or null if
   * there is none.
   */
  public Long offsetOf(String text) {
    return offsetsByText.get(text);
  }

  /**
   * Returns whether the stream of the write at the first offset was purged between the two offsets.
   */
  boolean isPurged(long write, long below) {
    return versions.values().stream()
        .filter(all -> all.stream().anyMatch(it -> it.from() == write))
        .flatMap(List::stream)
        .anyMatch(it -> it.head() == StreamHead.NONE && write < it.from() && it.from() < below);
  }

  /** Returns whether all events of the write at this offset have been deleted or purged since. */
  boolean isDeleted(long write) {
    for (List<Version> all : versions.values()) {
      for (Version written : all) {
        if (written.from() == write) {
          long lastSequenceNr = written.head().sequenceNr();
          return all.stream()
              .anyMatch(
                  later -> later.from() > write && !later.items().containsKey(lastSequenceNr));
        }
      }
    }
    return false;
  }

  /** Returns the offsets of the atomic writes in the range, whose end is exclusive. */
  SortedSet<Long> writesIn(long from, long until) {
    return writes.subSet(Math.min(from, until), until);
  }

  public Version latestVersion(StreamId id) {
    List<Version> all = versions.getOrDefault(id.key(), List.of(NONE));
    return all.get(all.size() - 1);
  }

  /**
   * Returns the version that the stream had when the log ended at this offset, and all later
   * versions.
   */
  List<Version> versionsSince(StreamId id, long offset) {
    List<Version> all = versions.getOrDefault(id.key(), List.of(NONE));
    int first = all.size() - 1;
    while (all.get(first).from() >= offset && first > 0) {
      first--;
    }
    return all.subList(first, all.size());
  }

  private void apply(Record record) {
    StreamId id = StreamId.parse(record.key());
    if (id == null) {
      return;
    }
    Version before = latestVersion(id);
    SortedMap<Long, String> items = new TreeMap<>();
    StreamHead head = StreamHead.NONE;
    if (record.value() != null) {
      items.putAll(before.items());
      head = new StreamHead(apply(id, record, before.head().sequenceNr(), items), record.offset());
    }
    versions
        .computeIfAbsent(id.key(), key -> new ArrayList<>(List.of(NONE)))
        .add(new Version(record.offset(), head, items));
  }

  /** Applies the record to {@code items}, and returns the stream's new highest sequence number. */
  private long apply(StreamId id, Record record, long highest, SortedMap<Long, String> items) {
    JournalRecord value = JournalRecord.decode(record.value());
    if (value instanceof JournalRecord.LargeValueCommit large) {
      String all = String.join("", parts.get(id.key()).tailMap(large.firstPart()).values());
      value = JournalRecord.decode(ISO_8859_1.encode(all));
    }
    if (value instanceof JournalRecord.LargeValuePart part) {
      parts
          .computeIfAbsent(id.key(), key -> new TreeMap<>())
          .put(record.offset(), ISO_8859_1.decode(part.bytes()).toString());
    } else if (value instanceof JournalRecord.Events write) {
      long number = highest;
      writes.add(record.offset());
      for (StoredEvent event : write.events()) {
        number += 1 + gapBefore(event);
        store(id, record, number, event.sequenceNr(), textOf(event.payload()), items);
      }
      return number;
    } else if (value instanceof JournalRecord.EventsDeleted deleted) {
      items.headMap(deleted.toSequenceNr() + 1).clear();
    } else if (value instanceof JournalRecord.State state) {
      items.clear();
      String text = state.value().map(JournalHistory::textOf).orElse("");
      store(id, record, highest + 1, state.revision(), text, items);
      return state.revision();
    } else if (value instanceof SnapshotRange range) {
      items.subMap(range.minSequenceNr(), range.maxSequenceNr() + 1).clear();
    } else if (value instanceof SnapshotPart part) {
      String bytes = ISO_8859_1.decode(part.bytes()).toString();
      String all =
          unfinishedSnapshots.merge(
              id.key(), bytes, (old, more) -> part.index() == 0 ? more : old + more);
      if (part.index() + 1 == part.count()) {
        String text = all.substring(all.indexOf('<'), all.indexOf('>') + 1);
        store(id, record, part.sequenceNr(), part.sequenceNr(), text, items);
      }
      return Math.max(highest, part.sequenceNr());
    } else {
      throw new IllegalArgumentException("unknown record " + value);
    }
    return highest;
  }

  private void store(
      StreamId id,
      Record record,
      long expected,
      long number,
      String text,
      Map<Long, String> items) {
    if (number != expected || !text.isEmpty() && offsetsByText.put(text, record.offset()) != null) {
      throw new InvariantViolation(
          JOURNAL_WRITES_ONCE_IN_ORDER,
          "%s has '%s' as number %s at offset %s: it is repeated, or %s was next"
              .formatted(id.key(), text, number, record.offset(), expected));
    }
    items.put(number, text);
  }

  static String textOf(SerializedPayload payload) {
    return UTF_8.decode(payload.bytes().duplicate()).toString().strip();
  }

  /**
   * Returns how many sequence numbers the writer skipped, which simulated writers store in the
   * timestamp.
   */
  static long gapBefore(StoredEvent event) {
    return event.timestamp();
  }
}
