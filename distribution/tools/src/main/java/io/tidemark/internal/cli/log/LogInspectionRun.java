package io.tidemark.internal.cli.log;

import io.tidemark.internal.cli.console.FailureFormatter;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.cli.log.InspectionOutput.Range;
import io.tidemark.internal.cli.log.InspectionOutput.Task;
import io.tidemark.internal.cli.log.InspectionOutput.Total;
import io.tidemark.internal.inspect.InspectedEntry;
import io.tidemark.internal.inspect.InspectedSnapshot;
import io.tidemark.internal.inspect.LogInspectionReport;
import io.tidemark.internal.inspect.StorageInspection;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.storage.check.ReadOnlyStorage.UsageState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Executes {@code tidemark log list}, {@code dump} or {@code verify}. It reads the selected logs in
 * each storage directory, and passes the findings to an {@link InspectionOutput}. It continues
 * after a corrupt log or an unreadable directory, so that one run reports on all of them.
 */
final class LogInspectionRun {
  private static final long MIB = 1 << 20;

  private final Task task;
  private final Range range;
  private final LogFilter filter;
  private final InspectionOutput out;
  private final ProgressBar progress;
  private int logs;
  private long entries;
  private long bytes;
  private long bytesRead;
  private long bytesToVerify;
  private int damages;
  private int unsupportedDirectories;
  private int unsupportedLogs;

  /** Prepares a run, without reading any files yet. */
  LogInspectionRun(
      Task task, Range range, LogFilter filter, InspectionOutput out, ProgressBar progress) {
    this.task = task;
    this.range = range;
    this.filter = filter;
    this.out = out;
    this.progress = progress;
  }

  /**
   * Inspects the storage directories, and returns whether everything could be read and nothing is
   * damaged.
   */
  boolean inspect(List<Path> directories) throws IOException {
    long startNanos = System.nanoTime();
    for (Path directory : new LinkedHashSet<>(directories)) {
      try {
        inspect(directory);
      } catch (IOException e) {
        damages++;
        out.printUnreadable(directory.toString(), FailureFormatter.format(e));
      }
    }
    progress.endLine();
    if (task == Task.VERIFY) {
      out.printTotal(
          new Total(
              logs,
              entries,
              bytes,
              System.nanoTime() - startNanos,
              damages,
              unsupportedDirectories,
              unsupportedLogs));
    }
    return damages == 0 && unsupportedDirectories == 0 && unsupportedLogs == 0;
  }

  private void inspect(Path directory) throws IOException {
    Optional<String> unsupportedReason = StorageInspection.unsupportedReason(directory);
    if (unsupportedReason.isPresent()) {
      unsupportedDirectories++;
      out.printUnsupported(directory.toString(), unsupportedReason.get());
      return;
    }
    StorageInspection storage = StorageInspection.open(directory);
    UsageState usageState = storage.usageState();
    if (usageState == UsageState.IN_USE) {
      progress.printMessage(directory + ": in use; what is written meanwhile may be missing");
    } else if (usageState != UsageState.CLOSED) {
      progress.printMessage(
          directory
              + ": was not closed by its last user; its next start may truncate what is"
              + " unfinished");
    }
    String usageText = usageState.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    PartitionNames names = PartitionNames.readFrom(storage);
    out.beginDirectory(directory.toString(), storage.identity(), usageText, names);
    for (String folder : storage.unidentifiedFolders()) {
      damages++;
      out.printUnreadable(
          folder, "the persistence id is not known: the file 'id' is missing or wrong");
    }
    for (Map.Entry<Path, Long> file : storage.damagedWriteAheadFiles().entrySet()) {
      damages++;
      out.printUnreadable(
          file.getKey().toString(),
          "damaged at position "
              + file.getValue()
              + "; the writes from there on cannot be replayed after a power loss");
    }
    List<String> selected = filter.select(storage.persistenceIds(), names);
    if (task == Task.VERIFY) {
      for (String persistenceId : selected) {
        bytesToVerify += storage.segmentBytes(persistenceId);
      }
    }
    for (String persistenceId : selected) {
      try {
        inspectLog(storage, persistenceId);
      } catch (NewerFormatException e) {
        unsupportedLogs++;
        out.printUnsupported(
            directory.toString(),
            "persistence id '%s': %s".formatted(persistenceId, e.getMessage()));
      }
    }
  }

  private void inspectLog(StorageInspection storage, String persistenceId) throws IOException {
    if (task == Task.DUMP) {
      out.beginDump(persistenceId);
    }
    LogInspectionReport report = storage.inspect(persistenceId, newListener());
    logs++;
    entries += report.entries();
    bytes += report.bytes();
    damages += report.damages().size();
    out.printReport(report, task);
  }

  /**
   * Returns a listener that prints the selected snapshots and entries for {@code dump}, and shows
   * the progress for {@code verify}.
   */
  private StorageInspection.Listener newListener() {
    return new StorageInspection.Listener() {
      @Override
      public void onSnapshot(InspectedSnapshot snapshot) {
        if (task == Task.DUMP && !range.byOffset()) {
          out.printSnapshot(snapshot);
        }
      }

      @Override
      public void onEntry(InspectedEntry entry) {
        if (task == Task.DUMP
            && entry.sequenceNr() >= range.from()
            && entry.sequenceNr() <= range.to()) {
          List<RecordBatch> batches = entry.batches().stream().filter(range::overlaps).toList();
          if (!range.byOffset() || !batches.isEmpty()) {
            out.printEntry(entry, batches, range);
          }
        }
      }

      @Override
      public void onBytesRead(long additionalBytes) {
        bytesRead += additionalBytes;
        if (task == Task.VERIFY) {
          // Cap the progress at the total, because a segment may be read twice.
          progress.show(
              "MiB checked", Math.min(bytesRead, bytesToVerify) / MIB, bytesToVerify / MIB);
        }
      }
    };
  }
}
