package io.tidemark.journal;

import io.tidemark.journal.directory.StorageDirectory;
import io.tidemark.journal.files.DurableFiles;
import io.tidemark.journal.log.SegmentLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Keeps damaged logs until other replicas have restored them. If those replicas fail meanwhile,
 * this copy may be the only one that has the records. Keeps only the last damaged log of each
 * persistence ID.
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

  public void take(SegmentLog log) throws IOException {
    String name = log.folder().getFileName().toString();
    delete(name);
    Path logDirectory = folder.resolve(name);
    DurableFiles.createDirectory(logDirectory);
    move(snapshots.resolve(name), logDirectory.resolve(StorageDirectory.SNAPSHOTS));
    log.resetToEmpty(() -> move(log.folder(), logDirectory.resolve(StorageDirectory.JOURNAL)));
  }

  private static void move(Path from, Path to) throws IOException {
    if (DurableFiles.exists(from)) {
      Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.forceDirectory(to.getParent());
      DurableFiles.forceDirectory(from.getParent());
    }
  }

  /** Deletes the damaged copy, if there is one. */
  void delete(String name) throws IOException {
    Path logDirectory = folder.resolve(name);
    for (Path kept : DurableFiles.list(logDirectory)) {
      for (Path file : DurableFiles.list(kept)) {
        Files.delete(file);
      }
      Files.delete(kept);
    }
    Files.deleteIfExists(logDirectory);
  }
}
