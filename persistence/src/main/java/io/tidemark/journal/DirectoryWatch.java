package io.tidemark.journal;

import io.tidemark.journal.directory.DiskSpace;
import io.tidemark.journal.directory.StorageDirectory;
import io.tidemark.journal.log.SegmentLogs;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the disk is filling up, and that somebody removed the directory of a running node.
 */
final class DirectoryWatch {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryWatch.class);

  private final StorageDirectory directory;
  private final SegmentLogs logs;
  private final DiskSpace space;

  DirectoryWatch(StorageDirectory directory, SegmentLogs logs, DiskSpace space) {
    this.directory = directory;
    this.logs = logs;
    this.space = space;
  }

  /** Call this several times a second. */
  void checkDiskSpace() {
    try {
      // A removed directory may have been replaced by another one.
      if (logs.isUsable()) {
        space.look();
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("Cannot read the free disk space of {}", directory.path(), e);
    }
  }

  /** Call this once a second. */
  void checkDirectory() {
    if (directory.isGone() && logs.isUsable()) {
      String why =
          "Storage directory "
              + directory.path()
              + " was removed or replaced while it was in use; this node stores no more data. Restore"
              + " the directory, then restart this node.";
      LOG.error(why);
      logs.markUnusable(new IOException(why));
    }
  }
}
