package io.tidemark.internal.storage.log;

import io.tidemark.internal.storage.directory.LogFolderManifest;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;

/**
 * Finds the valid end of one persistence ID's journal files, using {@link LogRecovery}, when that
 * log is first opened, and again after an I/O error. In the second case, it first restores entries
 * from the write-ahead files, which hold copies of recent writes.
 *
 * <p>It also records on disk when acknowledged entries may have been lost, because after a restart
 * the shortened log would otherwise look complete. Callers hold the log's lock.
 */
final class LogFailureRecovery {
  private static final Logger LOG = EscapingLogger.of(LogFailureRecovery.class);

  private final String persistenceId;
  private final Path folder;
  private final LogContext context;

  /** The last reported damage, so that repeated attempts do not log it again. */
  private String lastLoggedDamage = "";

  LogFailureRecovery(String persistenceId, Path folder, LogContext context) {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.context = context;
  }

  /** Opens the log for the first time in this process. */
  LogRecovery.RecoveredLog open() throws IOException {
    try {
      return recover(0, Long.MAX_VALUE);
    } catch (DamagedLogException e) {
      logDamage(e);
      throw e;
    }
  }

  /**
   * Opens the log after a failure. Restores entries from the write-ahead files.
   *
   * @param requiredSequenceNr the last entry that must be in the log
   * @param flushedSequenceNr the last entry that was flushed in its segment
   */
  LogRecovery.RecoveredLog reopen(long requiredSequenceNr, long flushedSequenceNr)
      throws IOException {
    try {
      if (DurableFiles.exists(folder)) {
        // A failed write may have created the folder without flushing the parent directory, in
        // which case a power loss could still remove the folder.
        DurableFiles.flushParentOf(folder);
      }
      context.replayLostWrites(folder);
      LogRecovery.RecoveredLog recovered = recover(requiredSequenceNr, flushedSequenceNr);
      LogFolderManifest.clearSuspect(folder);
      return recovered;
    } catch (DamagedLogException e) {
      // Record how far entries were acknowledged. Otherwise, recovery after a restart could mistake
      // the damage for an interrupted write and silently truncate the log.
      LogCheckpoint.recordRequiredEntry(folder, requiredSequenceNr);
      logDamage(e);
      throw e;
    }
  }

  private LogRecovery.RecoveredLog recover(long requiredSequenceNr, long flushedSequenceNr)
      throws IOException {
    FileHandlePool files = context.files();
    return files.retryIfTooManyOpenFiles(
        () ->
            LogRecovery.recover(
                persistenceId, folder, files, requiredSequenceNr, flushedSequenceNr));
  }

  /** Logs the damage, unless it is the same as the damage that was logged last. */
  private void logDamage(DamagedLogException damage) {
    String message = String.valueOf(damage.getMessage());
    if (!message.equals(lastLoggedDamage)) {
      lastLoggedDamage = message;
      LOG.error(lastLoggedDamage);
    }
  }

  /**
   * Records that the disk failed to store acknowledged entries. The kernel drops such data, and the
   * next flush succeeds without it. Unless this process repairs the log, a later start must not
   * treat it as complete.
   */
  void recordFailedFlush() {
    try {
      LogFolderManifest.markSuspect(folder);
    } catch (IOException e) {
      LOG.error(
          "Cannot record the failed flush of [{}] in its journal; after a restart, this node may not notice that the log lacks entries",
          persistenceId,
          e);
    }
  }
}
