package io.tidemark.internal.journal.log;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.files.FileHandlePool;
import io.tidemark.internal.journal.files.LogFolderNames;
import io.tidemark.internal.journal.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Supplier;

/**
 * Writes the {@link LogCheckpoint} of one persistence ID's log in the local journal ({@link
 * SegmentLog}). The checkpoint records how far the log is flushed and deleted. This class also
 * removes the segment files that contain only deleted entries.
 *
 * <p>Callers hold the log's flush lock. Appends use a different lock, so they can continue during
 * these slow file operations.
 */
final class LogCheckpointWriter {
  private final String persistenceId;
  private final Path folder;
  private final FileHandlePool files;

  private volatile LogCheckpoint checkpoint = LogCheckpoint.NONE;

  /** The segment whose file is being removed; kept until the removal succeeds. */
  private @Nullable Segment removing;

  LogCheckpointWriter(String persistenceId, Path folder, FileHandlePool files) {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.files = files;
  }

  /** Sets the checkpoint that was found when the log was opened. */
  void opened(LogCheckpoint found) {
    checkpoint = found;
    removing = null;
  }

  long deleted() {
    return checkpoint.deleted();
  }

  /** Writes the checkpoint if it has changed. The caller must have flushed the log that far. */
  void store(LogCheckpoint reached) throws IOException {
    if (reached.durable() > 0 && !reached.equals(checkpoint)) {
      checkpoint = files.opening(() -> write(reached));
    }
  }

  /**
   * Rewrites the checkpoint file during a repair.
   *
   * @param assumed the checkpoint to write, or null to write the current checkpoint
   */
  void restore(@Nullable LogCheckpoint assumed) throws IOException {
    LogCheckpoint restored = assumed == null ? checkpoint : assumed;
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
   * Removes the file of one segment whose entries are all deleted. After a failure, the next call retries the same segment.
   *
   * @param deletedSegment detaches the next such segment from the log, or returns null if there is none
   * @return whether a segment was removed
   */
  boolean remove(Supplier<@Nullable Segment> deletedSegment) throws IOException {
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
