package io.tidemark.internal.storage.log;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.files.LogFolderNames;
import io.tidemark.internal.storage.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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
  private @Nullable Segment segmentBeingRemoved;

  LogCheckpointWriter(String persistenceId, Path folder, FileHandlePool files) {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.files = files;
  }

  /** Sets the checkpoint that was found when the log was opened. */
  void initialize(LogCheckpoint stored) {
    checkpoint = stored;
    segmentBeingRemoved = null;
  }

  long deletedSequenceNr() {
    return checkpoint.deletedSequenceNr();
  }

  /** Returns whether the stored checkpoint proves that the segment has entries. */
  boolean coversStartOf(Segment segment) {
    return checkpoint.durableSequenceNr() >= segment.header.firstSequenceNr();
  }

  /** Writes the checkpoint if it has changed. The caller must have flushed the log that far. */
  void store(LogCheckpoint newCheckpoint) throws IOException {
    if (newCheckpoint.durableSequenceNr() > 0 && !newCheckpoint.equals(checkpoint)) {
      checkpoint = files.retryIfTooManyOpenFiles(() -> write(newCheckpoint));
    }
  }

  /**
   * Rewrites the checkpoint file during a repair.
   *
   * @param replacement the checkpoint to write, or null to write the current checkpoint
   */
  void restore(@Nullable LogCheckpoint replacement) throws IOException {
    LogCheckpoint restored = replacement == null ? checkpoint : replacement;
    if (restored.durableSequenceNr() > 0) {
      write(restored);
    }
  }

  private LogCheckpoint write(LogCheckpoint newCheckpoint) throws IOException {
    LogFolderNames.createFolder(folder, persistenceId);
    newCheckpoint.write(folder);
    return newCheckpoint;
  }

  /**
   * Removes the file of one segment whose entries are all deleted. After a failure, the next call
   * retries the same segment.
   *
   * @param nextDeletedSegment detaches the next such segment from the log, or returns null if there
   *     is none
   * @return whether a segment was removed
   */
  boolean removeDeletedSegment(Supplier<@Nullable Segment> nextDeletedSegment) throws IOException {
    if (segmentBeingRemoved == null) {
      segmentBeingRemoved = nextDeletedSegment.get();
    }
    if (segmentBeingRemoved == null) {
      return false;
    }
    segmentBeingRemoved.remove();
    DurableFiles.flushDirectory(folder);
    segmentBeingRemoved = null;
    return true;
  }
}
