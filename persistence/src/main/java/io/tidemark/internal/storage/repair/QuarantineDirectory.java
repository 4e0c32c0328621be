package io.tidemark.internal.storage.repair;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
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
  private final Path snapshotFolder;

  public QuarantineDirectory(Path folder, Path snapshotFolder) {
    this.folder = folder;
    this.snapshotFolder = snapshotFolder;
  }

  /** Moves a log's snapshots and segments into the quarantine, and resets the log to empty. */
  public void quarantine(SegmentLog log) throws IOException {
    String logFolderName = log.folder().getFileName().toString();
    Path logDirectory = folder.resolve(logFolderName);
    DurableFiles.createDirectory(logDirectory);
    int earlierFolders = DurableFiles.list(logDirectory).size();
    String suffix = earlierFolders == 0 ? "" : "-" + earlierFolders;
    move(
        snapshotFolder.resolve(logFolderName),
        logDirectory.resolve(StorageDirectory.SNAPSHOTS + suffix));
    log.resetToEmpty(
        () -> move(log.folder(), logDirectory.resolve(StorageDirectory.JOURNAL + suffix)));
  }

  /** Moves the damaged copies to the folder {@code kept}, which the node never reads. */
  public void keepForOperator(String logFolderName) throws IOException {
    Path kept = folder.resolveSibling("kept");
    DurableFiles.createDirectory(kept);
    move(
        folder.resolve(logFolderName),
        kept.resolve(logFolderName + "-" + System.currentTimeMillis()));
  }

  /**
   * Lists the segment folders of a log's quarantined copies, one for each time that it was
   * quarantined.
   */
  List<Path> listCopies(String logFolderName) throws IOException {
    return DurableFiles.list(folder.resolve(logFolderName)).stream()
        .filter(path -> path.getFileName().toString().startsWith(StorageDirectory.JOURNAL))
        .toList();
  }

  /**
   * Returns a quarantined log's newest readable snapshot, or {@link LogState#EMPTY} if it has none.
   */
  static LogState readNewestSnapshot(Path segmentFolder) throws IOException {
    String suffix =
        segmentFolder.getFileName().toString().substring(StorageDirectory.JOURNAL.length());
    return RepairBaseState.readNewestSnapshot(
        new SnapshotFiles(DurableFiles.parentOf(segmentFolder)),
        StorageDirectory.SNAPSHOTS + suffix);
  }

  /** Moves a folder, if it exists, and flushes both parent directories. */
  private static void move(Path from, Path to) throws IOException {
    if (DurableFiles.exists(from)) {
      DurableFiles.rename(from, to);
      DurableFiles.flushDirectory(DurableFiles.parentOf(to));
      DurableFiles.flushDirectory(DurableFiles.parentOf(from));
    }
  }
}
