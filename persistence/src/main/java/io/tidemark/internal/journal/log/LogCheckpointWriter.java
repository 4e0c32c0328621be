package io.tidemark.internal.journal.log;

import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.files.FileHandlePool;
import io.tidemark.internal.journal.files.LogFolderNames;
import io.tidemark.internal.journal.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Supplier;

/**
 * Records on disk how far a log is flushed and how far it is deleted. Also removes segments that
 * are no longer needed. Guarded by the lock for the log's flushes, so writers do not wait for the
 * disk.
 */
final class LogCheckpointWriter {
  private final String persistenceId;
  private final Path folder;
  private final FileHandlePool files;

  private volatile LogCheckpoint marks = LogCheckpoint.NONE;

  /** The segment whose file is being removed; kept until the removal succeeds. */
  private Segment removing;

  LogCheckpointWriter(String persistenceId, Path folder, FileHandlePool files) {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.files = files;
  }

  /** Sets the marks that were found when the log was opened. */
  void opened(LogCheckpoint found) {
    marks = found;
    removing = null;
  }

  long deleted() {
    return marks.deleted();
  }

  /** The log must be flushed up to these marks. */
  void store(LogCheckpoint reached) throws IOException {
    if (reached.durable() > 0 && !reached.equals(marks)) {
      marks = files.opening(() -> write(reached));
    }
  }

  /**
   * @param assumed null to write the known marks
   */
  void restore(LogCheckpoint assumed) throws IOException {
    LogCheckpoint restored = assumed == null ? marks : assumed;
    if (restored.durable() > 0) {
      write(restored);
    }
  }

  private LogCheckpoint write(LogCheckpoint next) throws IOException {
    LogFolderNames.create(folder, persistenceId);
    next.write(folder);
    return next;
  }

  /**
   * @param deletedSegment takes the next deleted segment from the log; null if there is none
   * @return whether a segment was removed
   */
  boolean remove(Supplier<Segment> deletedSegment) throws IOException {
    if (removing == null) {
      removing = deletedSegment.get();
    }
    if (removing == null) {
      return false;
    }
    removing.remove();
    DurableFiles.forceDirectory(folder);
    removing = null;
    return true;
  }
}
