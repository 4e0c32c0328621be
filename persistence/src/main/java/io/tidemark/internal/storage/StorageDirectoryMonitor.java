package io.tidemark.internal.storage;

import io.tidemark.internal.storage.directory.DiskSpaceMonitor;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import org.slf4j.Logger;

/**
 * Runs the periodic checks of a node's storage directory. It updates the measurement of free disk
 * space, and marks all logs as unusable if the directory has been removed or replaced. Otherwise,
 * the node could keep acknowledging writes to files that will be gone after a restart.
 */
final class StorageDirectoryMonitor {
  private static final Logger LOG = EscapingLogger.of(StorageDirectoryMonitor.class);

  private final StorageDirectory directory;
  private final SegmentLogRegistry logs;
  private final DiskSpaceMonitor diskSpace;

  StorageDirectoryMonitor(
      StorageDirectory directory, SegmentLogRegistry logs, DiskSpaceMonitor diskSpace) {
    this.directory = directory;
    this.logs = logs;
    this.diskSpace = diskSpace;
  }

  /** Updates the measurement of the free disk space. Call this several times a second. */
  void checkDiskSpace() {
    try {
      // If the directory was removed or replaced, its path no longer leads to this node's files.
      if (logs.isUsable()) {
        diskSpace.measure();
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("Cannot read the free disk space of {}", directory.path(), e);
    }
  }

  /**
   * Makes all further reads and writes fail if the storage directory has been removed or replaced.
   * Call this once a second.
   */
  void checkDirectory() {
    if (directory.isRemovedOrReplaced() && logs.isUsable()) {
      String message =
          "Storage directory "
              + directory.path()
              + " was removed or replaced while it was in use; this node stores no more data. Restore"
              + " the directory, then restart this node.";
      LOG.error(message);
      logs.markUnusable(new IOException(message));
    }
  }
}
