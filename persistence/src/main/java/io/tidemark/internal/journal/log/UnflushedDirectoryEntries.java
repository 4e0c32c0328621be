package io.tidemark.internal.journal.log;

import io.tidemark.internal.journal.directory.LogFolderManifest;
import io.tidemark.internal.journal.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Tracks whether a log has created a folder or segment files whose parent directory has not been
 * flushed yet. Until then, a power loss can remove a new file even if its content was flushed.
 * Deferring the directory's fsync to the log's next flush keeps it out of the append.
 *
 * <p>This class is thread-safe: {@link #force} returns only when all earlier directory entries are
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

  synchronized void ofFolder() {
    folderNr = context.folderMade();
  }

  synchronized void ofSegment() {
    segmentsCreated++;
  }

  /** Flushes the directory entries of the folder and the segments created before this call. */
  void force() throws IOException {
    long upTo;
    long newFolder;
    synchronized (this) {
      if (segmentsFlushed == segmentsCreated) {
        return;
      }
      upTo = segmentsCreated;
      newFolder = folderNr;
    }
    if (newFolder > 0) {
      context.forceFolder(newFolder);
      // List the folder only once it is durable, or a power loss could look like a lost log.
      LogFolderManifest.add(folder);
    }
    DurableFiles.forceDirectory(folder);
    synchronized (this) {
      segmentsFlushed = Math.max(segmentsFlushed, upTo);
      // A folder that was created again during the flush still needs a flush of its own.
if (folderNr == newFolder) { folderNr = 0; }
    }
  }
}
