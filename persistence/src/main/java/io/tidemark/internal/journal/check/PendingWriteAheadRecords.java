package io.tidemark.internal.journal.check;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.journal.commit.WriteAheadReader;
import io.tidemark.internal.journal.segment.EntryFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Finds out which writes in a stopped node's write-ahead files are waiting to be replayed. After a
 * power loss, acknowledged entries may exist only there until the next start copies them into the
 * segment files. {@link ReadOnlyStorage} uses this class to avoid reporting those entries as lost.
 */
final class PendingWriteAheadRecords implements WriteAheadReader.Visitor {
  /**
   * The writes of one log that are waiting to be replayed.
   *
   * @param from the lowest sequence number in these writes
   */
  private record Waiting(int records, long from) {
    private Waiting and(Waiting other) {
      return new Waiting(records + other.records, Math.min(from, other.from));
    }
  }

  private final Map<String, Waiting> byFolder = new HashMap<>();
  private final Map<Path, Long> damaged = new TreeMap<>();

  private PendingWriteAheadRecords() {}

  /** Reads all write-ahead files below the folder, and counts the records of each log. */
  static PendingWriteAheadRecords in(Path ahead) throws IOException {
    PendingWriteAheadRecords waiting = new PendingWriteAheadRecords();
    for (Path file : WriteAheadReader.files(ahead)) {
      WriteAheadReader.read(file, waiting);
    }
    return waiting;
  }

  @Override
  public void on(WriteAheadReader.Entry entry) {
    long first = entry.data().getLong(EntryFormat.SEQUENCE_NR);
    byFolder.merge(entry.folder(), new Waiting(1, first), Waiting::and);
  }

  @Override
  public void damaged(Path file, long position, WriteAheadReader.@Nullable LostWrite lostWrite) {
    damaged.putIfAbsent(file, position);
  }

  /** Returns the write-ahead files that lost flushed data, each with the byte position of its first damage. */
  Map<Path, Long> damaged() {
    return damaged;
  }

  /**
   * Adds a log's pending writes to the result of its check. Entries that are missing from the
   * segments no longer count as damage if they may be in a write-ahead file.
   */
  LogCheckResult completing(String folder, LogCheckResult found) {
    Waiting own = byFolder.get(folder);
    if (own == null) {
      return found;
    }
    Optional<DamageReport> damage = found.damage().filter(it -> it.sequenceNr() < own.from);
    return found.withWaiting(own.records, damage);
  }
}
