package io.tidemark.internal.journal.repair;

import io.tidemark.internal.journal.directory.StorageDirectory;
import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.log.SegmentLog;
import io.tidemark.internal.journal.snapshot.SnapshotFiles;
import io.tidemark.internal.log.LogState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Moves a replica's damaged log to the folder {@code aside}, so that the replica can start empty
 * and fetch the partition again. The damaged log's records are kept until they have been fetched
 * again, because they may become the only copy if the other replicas fail. For the same reason, an
 * earlier damaged log of the same replica is never overwritten.
 *
 * <p>Snapshots are moved first. A log without snapshots can be recovered or is recognised as
 * damaged, but snapshots without their log could be mistaken for the new log's.
 */
public final class QuarantineDirectory {
  private final Path folder;
  private final Path snapshots;

  public QuarantineDirectory(Path folder, Path snapshots) {
    this.folder = folder;
    this.snapshots = snapshots;
  }

  /** Moves a log's snapshots and segments into the quarantine, and resets the log to empty. */
  public void take(SegmentLog log) throws IOException {
    String name = log.folder().getFileName().toString();
    Path logDirectory = folder.resolve(name);
    DurableFiles.createDirectory(logDirectory);
    int earlier = DurableFiles.list(logDirectory).size();
    String suffix = earlier == 0 ? "" : "-" + earlier;
    move(snapshots.resolve(name), logDirectory.resolve(StorageDirectory.SNAPSHOTS + suffix));
    log.resetToEmpty(
        () -> move(log.folder(), logDirectory.resolve(StorageDirectory.JOURNAL + suffix)));
  }

  /** Moves the damaged copies to the folder {@code kept}, which the node never reads. */
  public void keep(String name) throws IOException {
    Path kept = folder.resolveSibling("kept");
    DurableFiles.createDirectory(kept);
    move(folder.resolve(name), kept.resolve(name + "-" + System.currentTimeMillis()));
  }

  /** Lists the segment folders of a log's quarantined copies, one for each time that it was quarantined. */
  List<Path> journalsOf(String name) throws IOException {
    return DurableFiles.list(folder.resolve(name)).stream()
        .filter(path -> path.getFileName().toString().startsWith(StorageDirectory.JOURNAL))
        .toList();
  }

  /** Returns a quarantined log's newest readable snapshot, or {@link LogState#EMPTY} if it has none. */
  static LogState stateOf(Path journal) throws IOException {
    String suffix = journal.getFileName().toString().substring(StorageDirectory.JOURNAL.length());
    return RepairBaseState.newestIn(
        new SnapshotFiles(DurableFiles.parentOf(journal)), StorageDirectory.SNAPSHOTS + suffix);
  }

  /** Moves a folder, if it exists, and flushes both parent directories. */
  private static void move(Path from, Path to) throws IOException {
    if (DurableFiles.exists(from)) {
      DurableFiles.rename(from, to);
      DurableFiles.forceDirectory(DurableFiles.parentOf(to));
      DurableFiles.forceDirectory(DurableFiles.parentOf(from));
    }
  }
}
