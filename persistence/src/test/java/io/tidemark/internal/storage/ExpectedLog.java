package io.tidemark.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** What a log must have, what it may have, and what it must not. */
final class ExpectedLog {
  final String id;

  /**
   * All that was written, in the form of {@link SegmentLogFixture#read}; null for a rejected event.
   */
  final List<String> written = new ArrayList<>();

  private final TreeSet<Long> writeEnds = new TreeSet<>();

  /** Must be there after a kill. */
  long acknowledged;

  /** Must be there after a power loss. */
  long durable;

  /** Must not be there. */
  long deleted;

  /** May be deleted: somebody has tried. */
  long deleting;

  final Map<SnapshotFiles.Key, String> snapshots = new HashMap<>();

  /** Somebody has tried to delete these snapshots. */
  final List<SnapshotFiles.Key> dropping = new ArrayList<>();

  ExpectedLog(String id) {
    this.id = id;
    writeEnds.add(0L);
  }

  long nextSequenceNr() {
    return written.size() + 1;
  }

  void recordWrite(String... payloads) {
    for (String payload : payloads) {
      written.add(nextSequenceNr() + "=" + payload);
    }
    writeEnds.add((long) written.size());
  }

  void recordRejection() {
    written.add(null);
  }

  /** The last entry up to the sequence number, which may be that of a rejected event. */
  long lastEntryAt(long sequenceNr) {
    long last = sequenceNr;
    while (last > 0 && last <= written.size() && written.get((int) last - 1) == null) {
      last--;
    }
    return last;
  }

  /** The log's recovery has found this; from now on it is what there is. */
  void checkRecovered(long highest, List<String> read, String context) {
    String log = context + " log " + id + ": ";
    long minHighest = Math.max(acknowledged, deleted);
    minHighest = lastEntryAt(minHighest);
    assertThat(highest)
        .as(log + "ends at " + highest + ", must have " + minHighest)
        .isGreaterThanOrEqualTo(minHighest);
    assertThat(highest)
        .as(log + "ends at " + highest + ", is " + written.size())
        .isLessThanOrEqualTo(written.size());
    assertTrue(writeEnds.contains(highest), log + "ends within a write, at " + highest);
    List<String> there = new ArrayList<>();
    for (long i = 1; i <= highest; i++) {
      if (written.get((int) i - 1) != null) {
        there.add(written.get((int) i - 1));
      }
    }
    int gone = there.size() - read.size();
    assertThat(gone).as(log + read + " but written was " + there).isGreaterThanOrEqualTo(0);
    assertEquals(there.subList(gone, there.size()), read, log);
    long lastGone = gone == 0 ? 0 : sequenceNr(there.get(gone - 1));
    assertThat(lastGone)
        .as(log + lastGone + " is gone, deleted up to " + deleting)
        .isLessThanOrEqualTo(deleting);
    if (!read.isEmpty()) {
      assertThat(sequenceNr(read.get(0)))
          .as(log + "deleted entries are back")
          .isGreaterThan(deleted);
    }
    written.subList((int) highest, written.size()).clear();
    writeEnds.tailSet(highest + 1).clear();
    acknowledged = highest;
    durable = highest;
    deleted = Math.max(deleted, lastGone);
  }

  private static long sequenceNr(String entry) {
    return Long.parseLong(entry.substring(0, entry.indexOf('=')));
  }

  /** The id's snapshots, all of which could be loaded, in place of those that are expected. */
  void checkRecoveredSnapshots(Map<SnapshotFiles.Key, String> found, long highest, String context) {
    for (Map.Entry<SnapshotFiles.Key, String> each : snapshots.entrySet()) {
      if (!dropping.contains(each.getKey())) {
        assertEquals(each.getValue(), found.get(each.getKey()), context + " snapshot of " + id);
      }
    }
    for (Map.Entry<SnapshotFiles.Key, String> each : found.entrySet()) {
      assertEquals("state " + each.getKey().sequenceNr(), each.getValue(), context);
      assertThat(each.getKey().sequenceNr())
          .as(context + " snapshot beyond " + highest)
          .isLessThanOrEqualTo(highest);
    }
    snapshots.clear();
    snapshots.putAll(found);
    dropping.clear();
  }
}
