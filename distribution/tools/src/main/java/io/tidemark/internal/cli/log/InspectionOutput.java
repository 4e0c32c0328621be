package io.tidemark.internal.cli.log;

import io.tidemark.internal.inspect.InspectedEntry;
import io.tidemark.internal.inspect.InspectedSnapshot;
import io.tidemark.internal.inspect.LogInspectionReport;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordReader;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Prints what {@code tidemark log list}, {@code dump} and {@code verify} find in a node's storage
 * directory. There is one implementation for text and one for JSON. {@link LogInspectionRun}, which
 * reads the files, calls {@link #beginDirectory} for each storage directory and then {@link
 * #printReport} for each log in it. For {@code dump}, it passes a log's snapshots and entries
 * before the report.
 */
interface InspectionOutput {
  /** The subcommand of {@code tidemark log} that is running. */
  enum Task {
    LIST,
    DUMP,
    VERIFY
  }

  /**
   * Selects the journal entries to dump, by sequence number and optionally by record offset.
   *
   * @param byOffset whether only entries with batches in the range of offsets are wanted
   * @param records whether the records in the batches are wanted
   */
  record Range(
      long from, long to, boolean byOffset, long fromOffset, long toOffset, boolean records) {
    static final Range ALL =
        new Range(
            /* from= */ 1,
            /* to= */ Long.MAX_VALUE,
            /* byOffset= */ false,
            /* fromOffset= */ 0,
            /* toOffset= */ Long.MAX_VALUE,
            /* records= */ false);

    boolean overlaps(RecordBatch batch) {
      return batch.lastOffset() >= fromOffset && batch.baseOffset() <= toOffset;
    }

    /**
     * Streams the batch's records in the offset range. They are decoded one at a time, because all
     * together could need too much memory.
     */
    Stream<Record> recordsOf(RecordBatch batch) {
      return Stream.iterate(batch.reader(), RecordReader::next, reader -> reader)
          .filter(it -> it.offset() >= fromOffset && it.offset() <= toOffset)
          .map(RecordReader::record);
    }
  }

  /**
   * The totals of a verification.
   *
   * @param bytes the size of the logs' segment files
   * @param elapsedNanos how long the verification took
   * @param unsupportedDirectories the number of directories that were not read because of their
   *     format or feature level
   * @param unsupportedLogs the number of logs that only a later release can read
   */
  record Total(
      int logs,
      long entries,
      long bytes,
      long elapsedNanos,
      int damages,
      int unsupportedDirectories,
      int unsupportedLogs) {}

  /**
   * Announces a storage directory and the node that owns it. {@code usageState} says whether the
   * directory is in use or was closed cleanly.
   */
  void beginDirectory(
      String path, Map<String, Object> identity, String usageState, PartitionNames names);

  /** Announces the log whose snapshots and entries follow. */
  void beginDump(String persistenceId);

  void printSnapshot(InspectedSnapshot snapshot);

  /**
   * Prints one journal entry of the current log.
   *
   * @param batches the entry's record batches that overlap the requested offsets
   * @param range says whether to print the batches' records, and for which offsets
   */
  void printEntry(InspectedEntry entry, List<RecordBatch> batches, Range range);

  /** Prints the summary of one log, including any damage that was found. */
  void printReport(LogInspectionReport report, Task task);

  /** Reports a storage directory, or a folder or file in it, that cannot be read. */
  void printUnreadable(String path, String reason);

  /**
   * Reports a directory, or a log in it, that was not read because this build does not support its
   * format or feature level.
   */
  void printUnsupported(String path, String reason);

  /** Prints the totals at the end of a verification. */
  void printTotal(Total total);
}
