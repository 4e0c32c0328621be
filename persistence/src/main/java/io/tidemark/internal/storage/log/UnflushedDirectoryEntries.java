package io.tidemark.internal.storage.log;

import io.tidemark.internal.storage.directory.LogFolderManifest;
import io.tidemark.internal.storage.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Tracks whether a log has created a folder or segment files whose parent directory has not been
 * flushed yet. Until then, a power loss can remove a new file even if its content was flushed.
 * Deferring the directory's fsync to the log's next flush keeps it out of the append.
 *
 * <p>This class is thread-safe: {@link #flush} returns only when all earlier directory entries are
 * durable.
 */
final class UnflushedDirectoryEntries {
  private final Path folder;
  private final LogContext context;
  private long segmentsCreated;
  private long segmentsFlushed;

  /** The number that the log's folder got at its creation; 0 once that creation is durable. */
  private long folderNr;

  UnflushedDirectoryEntries(Path folder, LogContext context) {
    this.folder = folder;
    this.context = context;
  }

  synchronized void recordNewFolder() {
    folderNr = context.registerNewFolder();
  }

  synchronized void recordNewSegment() {
    segmentsCreated++;
  }

  /** Flushes the directory entries of the folder and the segments created before this call. */
  void flush() throws IOException {
    long createdBeforeFlush;
    long newFolderNr;
    synchronized (this) {
      if (segmentsFlushed == segmentsCreated) {
        return;
      }
      createdBeforeFlush = segmentsCreated;
      newFolderNr = folderNr;
    }
    if (newFolderNr > 0) {
      context.flushNewFolder(newFolderNr);
      // List the folder only once it is durable, or a power loss could look like a lost log.
      LogFolderManifest.add(folder);
    }
    DurableFiles.flushDirectory(folder);
    synchronized (this) {
      segmentsFlushed = Math.max(segmentsFlushed, createdBeforeFlush);
      // A folder that was created again during the flush still needs a flush of its own.
      if (folderNr == newFolderNr) {
        folderNr = 0;
      }
    }
  }
}
