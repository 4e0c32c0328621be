package io.tidemark.internal.cli.log;

import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.cli.console.FailureFormatter;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.cli.log.InspectionOutput.Range;
import io.tidemark.internal.cli.log.InspectionOutput.Task;
import io.tidemark.internal.cli.log.InspectionOutput.Total;
import io.tidemark.internal.inspect.InspectedEntry;
import io.tidemark.internal.inspect.InspectedSnapshot;
import io.tidemark.internal.inspect.LogInspectionReport;
import io.tidemark.internal.inspect.StorageInspection;
import io.tidemark.internal.journal.check.ReadOnlyStorage.UsageState;
import io.tidemark.internal.record.RecordBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Executes {@code tidemark log list}, {@code dump} or {@code verify}. It reads the selected logs in
 * each storage directory, and passes the findings to an {@link InspectionOutput}. It continues
 * after a corrupt log or an unreadable directory, so that one run reports on all of them.
 */
final class LogInspectionRun {
  private static final long MIB = 1 << 20;

  private final Task task;
  private final Range range;
  private final List<String> ids;
  private final InspectionOutput out;
  private final ProgressBar progress;
  private final Set<String> found = new HashSet<>();
  private int logs;
  private long entries;
  private long bytes;
  private long bytesRead;
  private long bytesToVerify;
  private int damages;
  private int unsupported;
private int unsupportedLogs;

  /**
   * Prepares a run, without reading any files yet.
   *
   * @param ids the persistence IDs to inspect, or an empty list for all
   */
  LogInspectionRun(
      Task task, Range range, List<String> ids, InspectionOutput out, ProgressBar progress) {
    this.task = task;
    this.range = range;
    this.ids = ids;
    this.out = out;
    this.progress = progress;
  }

  /** Returns whether any inspected directory has a log with this persistence ID. */
  boolean found(String id) {
    return found.contains(id);
  }

  /** Inspects the storage directories, and returns whether everything could be read and nothing is damaged. */
  boolean over(List<Path> directories) throws IOException {
    long start = System.nanoTime();
    for (Path directory : new LinkedHashSet<>(directories)) {
      try {
        over(directory);
      } catch (IOException e) {
        damages++;
        out.unreadable(directory.toString(), FailureFormatter.of(e));
      }
    }
    progress.end();
    if (task == Task.VERIFY) {
      out.total(new Total(logs, entries, bytes, System.nanoTime() - start, damages, unsupported, unsupportedLogs));
    }
    return damages == 0 && unsupported == 0 && unsupportedLogs == 0;
  }

  private void over(Path directory) throws IOException {
    Optional<String> refusal = StorageInspection.levelRefusal(directory);
    if (refusal.isPresent()) {
      unsupported++;
      out.unsupported(directory.toString(), refusal.get());
      return;
    }
    StorageInspection storage = StorageInspection.open(directory);
    UsageState use = storage.use();
    if (use == UsageState.IN_USE) { progress.report(directory + ": in use; what is written meanwhile may be missing"); }
else if (use != UsageState.CLOSED) { progress.report(directory + ": was not closed by its last user; its next start may truncate what is" + " unfinished"); }
    String useText = use.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    out.directory(directory.toString(), storage.identity(), useText, PartitionNames.in(storage));
    for (String folder : storage.namelessFolders()) {
      damages++;
      out.unreadable(folder, "the persistence id is not known: the file 'id' is missing or wrong");
    }
    for (Map.Entry<Path, Long> file : storage.damagedWriteAhead().entrySet()) {
      damages++;
      out.unreadable(
          file.getKey().toString(),
          "damaged at position "
              + file.getValue()
              + "; the writes from there on cannot be replayed after a power loss");
    }
    List<String> selected =
        storage.persistenceIds().stream().filter(id -> ids.isEmpty() || ids.contains(id)).toList();
    if (task == Task.VERIFY) {
      for (String id : selected) {
        bytesToVerify += storage.bytes(id);
      }
    }
    for (String id : selected) {
      try { inspect(storage, id); } catch (NewerFormatException e) {
unsupportedLogs++;
out.unsupported(directory.toString(), "persistence id '%s': %s".formatted(id, e.getMessage())); }
    }
  }

  private void inspect(StorageInspection storage, String id) throws IOException {
    found.add(id);
    if (task == Task.DUMP) {
      out.dump(id);
    }
    LogInspectionReport report = storage.inspect(id, listener());
    logs++;
    entries += report.entries();
    bytes += report.bytes();
    damages += report.damages().size();
    out.report(report, task);
  }

  /** Returns a listener that prints the selected snapshots and entries for {@code dump}, and shows the progress for {@code verify}. */
  private StorageInspection.Listener listener() {
    return new StorageInspection.Listener() {
      @Override
      public void snapshot(InspectedSnapshot snapshot) {
        if (task == Task.DUMP && !range.byOffset()) {
          out.snapshot(snapshot);
        }
      }

      @Override
      public void entry(InspectedEntry entry) {
        if (task == Task.DUMP
            && entry.sequenceNr() >= range.from()
            && entry.sequenceNr() <= range.to()) {
          List<RecordBatch> batches = entry.batches().stream().filter(range::touches).toList();
          if (!range.byOffset() || !batches.isEmpty()) {
            out.entry(entry, batches, range);
          }
        }
      }

      @Override
      public void read(long more) {
        bytesRead += more;
        if (task == Task.VERIFY) {
          // Cap the progress at the total, because a segment may be read twice.
          progress.show(
              "MiB checked", Math.min(bytesRead, bytesToVerify) / MIB, bytesToVerify / MIB);
        }
      }
    };
  }
}
