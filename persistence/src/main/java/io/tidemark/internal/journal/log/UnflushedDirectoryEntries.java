package io.tidemark.internal.journal.log;

import io.tidemark.internal.journal.directory.LogFolderManifest;
import io.tidemark.internal.journal.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The names of a log's folder and its new segments that are not flushed yet. A power loss can
 * remove such a name together with the file's content. Thread-safe: every caller of {@link #force}
 * returns only when the names are flushed.
 */
final class UnflushedDirectoryEntries {
  private final Path folder;
  private final LogContext context;
  private long given;
  private long forced;

  /** Number of this folder among all new folders; 0 if it is on disk. */
  private long folderNr;

  UnflushedDirectoryEntries(Path folder, LogContext context) {
    this.folder = folder;
    this.context = context;
  }

  synchronized void ofFolder() {
    folderNr = context.folderMade();
  }

  synchronized void ofSegment() {
    given++;
  }

  /** Flushes all names that were added before this call. */
  void force() throws IOException {
    long upTo;
    long newFolder;
    synchronized (this) {
      if (forced == given) {
        return;
      }
      upTo = given;
      newFolder = folderNr;
    }
    if (newFolder > 0) {
      context.forceFolder(newFolder);
      // Not before: a power loss that took the folder would be taken for a lost log.
      LogFolderManifest.add(folder);
    }
    DurableFiles.forceDirectory(folder);
    synchronized (this) {
      forced = Math.max(forced, upTo);
      folderNr = folderNr == newFolder ? 0 : folderNr;
    }
  }
}
