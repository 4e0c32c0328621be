package io.tidemark.internal.storage.check;

import io.tidemark.internal.storage.commit.WriteAheadReader;
import io.tidemark.internal.storage.segment.EntryFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which writes in a stopped node's write-ahead files are waiting to be replayed. After a
 * power loss, acknowledged entries may exist only there until the next start copies them into the
 * segment files. {@link ReadOnlyStorage} uses this class to avoid reporting those entries as lost.
 */
final class PendingWriteAheadRecords implements WriteAheadReader.Visitor {
  /**
   * The writes of one log that are waiting to be replayed.
   *
   * @param firstSequenceNr the lowest sequence number in these writes
   */
  private record PendingWrites(int recordCount, long firstSequenceNr) {
    private PendingWrites merge(PendingWrites other) {
      return new PendingWrites(
          recordCount + other.recordCount, Math.min(firstSequenceNr, other.firstSequenceNr));
    }
  }

  private final Map<String, PendingWrites> writesByFolder = new HashMap<>();
  private final Map<Path, Long> damagedFiles = new TreeMap<>();

  private PendingWriteAheadRecords() {}

  /** Reads all write-ahead files below the folder, and counts the records of each log. */
  static PendingWriteAheadRecords read(Path writeAheadFolder) throws IOException {
    PendingWriteAheadRecords pending = new PendingWriteAheadRecords();
    for (Path file : WriteAheadReader.listFiles(writeAheadFolder)) {
      WriteAheadReader.read(file, pending);
    }
    return pending;
  }

  @Override
  public void onWrite(WriteAheadReader.Entry entry) {
    long firstSequenceNr = entry.data().getLong(EntryFormat.SEQUENCE_NR);
    writesByFolder.merge(
        entry.folderName(), new PendingWrites(1, firstSequenceNr), PendingWrites::merge);
  }

  @Override
  public void onDamage(Path file, long position, WriteAheadReader.@Nullable LostWrite lostWrite) {
    damagedFiles.putIfAbsent(file, position);
  }

  /**
   * Returns the write-ahead files that lost flushed data, each with the byte position of its first
   * damage.
   */
  Map<Path, Long> damagedFiles() {
    return damagedFiles;
  }

  /**
   * Adds a log's pending writes to the result of its check. Entries that are missing from the
   * segments no longer count as damage if they may be in a write-ahead file.
   */
  LogCheckResult addPendingWrites(String folderName, LogCheckResult result) {
    PendingWrites pending = writesByFolder.get(folderName);
    if (pending == null) {
      return result;
    }
    Optional<DamageReport> damage =
        result.damage().filter(it -> it.sequenceNr() < pending.firstSequenceNr);
    return result.withPendingWrites(pending.recordCount, damage);
  }
}
