package io.tidemark.internal.storage.log;

import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Remembers that a write or flush of one persistence ID's journal files ({@link SegmentLog}) has
 * failed, and rejects further writes until the log has been recovered. The content of the files is
 * unknown after such a failure, so appending could leave a gap before acknowledged entries.
 *
 * <p>Callers hold the log's lock, except for {@link #hasFailed}.
 */
final class LogFailure {
  private static final Logger LOG = EscapingLogger.of(LogFailure.class);

  private final String persistenceId;
  private final Path folder;

  /** The first failure since the last recovery, or null if there was none. */
  private volatile @Nullable Throwable cause;

  private boolean repaired;

  LogFailure(String persistenceId, Path folder) {
    this.persistenceId = persistenceId;
    this.folder = folder;
  }

  /** Records the first failure, and returns the exception to throw. */
  IOException record(Throwable failure, long acknowledgedSequenceNr) {
    if (cause == null) {
      cause = failure;
      LOG.error(
          "Log of [{}] in {} failed after sequence number {}: {}; it rejects writes"
              + " until its persistent actor has restarted and recovered",
          persistenceId,
          folder,
          acknowledgedSequenceNr,
          failure.toString(),
          failure instanceof IOException ? null : failure);
    }
    return new IOException("Log of [" + persistenceId + "] failed: " + failure, failure);
  }

  /** Throws if a write or flush has failed since the log's last recovery. */
  void rejectIfFailed() throws WriteRejectedException {
    if (cause != null) {
      throw new WriteRejectedException(
          "Log of ["
              + persistenceId
              + "] failed earlier; it rejects writes until its persistent actor has restarted and recovered",
          cause);
    }
  }

  boolean hasFailed() {
    return cause != null;
  }

  /** Returns whether the files must be checked and repaired before any other use. */
  boolean needsRepair() {
    return cause != null && !repaired;
  }

  /**
   * Records that the files are repaired. The log still rejects writes until its persistent actor
   * has recovered, and has thereby learned where the log ends.
   */
  void markFilesRepaired() {
    repaired = true;
  }

  void clear() {
    cause = null;
    repaired = false;
  }
}
