package io.tidemark.internal.storage.log;

import io.tidemark.internal.storage.files.DiskOperation;
import io.tidemark.internal.storage.files.WindowsFiles;
import io.tidemark.internal.storage.segment.RepairedSegment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Opens and closes the segment files that hold one persistence ID's events in the local journal
 * ({@link SegmentLog}). It checks them and finds their valid end on first use and after an I/O
 * error, and releases them when the log's folder is deleted or set aside as damaged. Opening them
 * on demand spares a starting node from reading unused logs.
 *
 * <p>Changes require both the log's append lock and its flush lock. Any thread may call {@link
 * #segments}.
 */
final class LogFiles {
  private final String persistenceId;
  private final Path folder;
  private final LogContext context;
  private final LogFailureRecovery recovery;

  /** The log's segments, or null while the files are not open. */
  private volatile @Nullable SegmentChain segments;

  private long truncatedBytes;

  LogFiles(String persistenceId, Path folder, LogContext context) {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.context = context;
    this.recovery = new LogFailureRecovery(persistenceId, folder, context);
  }

  /** Returns the log's segments, or null if the files have not been opened or were moved away. */
  @Nullable SegmentChain segments() {
    return segments;
  }

  /** Returns the segments of a log that the caller has opened. */
  SegmentChain requireSegments() {
    SegmentChain chain = segments;
    if (chain == null) {
      throw new IllegalStateException("Log of [" + persistenceId + "] is not open");
    }
    return chain;
  }

  /** Returns how many bytes of unfinished writes recoveries of this log have truncated. */
  long truncatedBytes() {
    return truncatedBytes;
  }

  /**
   * Finds the log's valid end, truncates what follows it, and flushes the rest.
   *
   * @param logEnd is set to the last sequence number that was found
   * @param onCheckpoint receives the log's stored checkpoint
   */
  void open(LogEndSequenceNumbers logEnd, Consumer<LogCheckpoint> onCheckpoint) throws IOException {
    long startNanos = System.nanoTime();
    LogRecovery.RecoveredLog recovered;
    if (segments == null) {
      recovered = recovery.open();
    } else {
      recovered = recovery.reopen(logEnd.highestRequired(), logEnd.flushedInSegment());
    }
    context
        .metrics()
        .recovered(persistenceId, System.nanoTime() - startNanos, recovered.scannedBytes());
    truncatedBytes += recovered.truncatedBytes();
    onCheckpoint.accept(recovered.checkpoint());
    logEnd.resetTo(recovered.highestSequenceNr());
    // The order matters: a reader that sees the log open, or its new end, must also see its
    // segments.
    if (segments == null) {
      logEnd.resetAcknowledged(recovered.highestSequenceNr());
    }
    setSegments(new SegmentChain(persistenceId, folder, context, recovered.segments()));
    logEnd.resetAcknowledged(recovered.highestSequenceNr());
  }

  /**
   * Runs an operation that renames the log's folder. On Windows, it first closes the folder's
   * files, because the rename would otherwise fail.
   */
  void moveAway(DiskOperation rename) throws IOException {
    if (WindowsFiles.isWindows(folder)) {
      context.files().withoutPooling(folder, rename);
    } else {
      rename.run();
    }
  }

  /** Closes the log's files after they have been moved away. The next use opens the log anew. */
  void close() throws IOException {
    SegmentChain oldSegments = segments;
    setSegments(null);
    if (oldSegments != null) {
      // Reads in progress then treat the missing files as deleted instead of reporting damage.
      oldSegments.byFirstSequenceNr().clear();
    }
    context.files().evictAllIn(folder);
  }

  /**
   * Leaves the log open and empty, so that it never opens the files of a new log with the same
   * persistence ID.
   */
  void makePermanentlyEmpty() {
    setSegments(new SegmentChain(persistenceId, folder, context, List.of()));
  }

  /**
   * Replaces the log's segments, and subtracts the old ones from the metrics. Null marks the log as
   * not open.
   */
  private void setSegments(@Nullable SegmentChain newSegments) {
    if (segments != null) {
      context.metrics().segments(-segments.byFirstSequenceNr().size());
    }
    segments = newSegments;
  }

  /**
   * Moves a repaired segment into the place of the damaged one, on disk and, if the log is open, in
   * memory.
   */
  void replaceSegment(RepairedSegment repaired) throws IOException {
    SegmentChain chain = segments;
    if (chain == null) {
      repaired.moveIntoPlace(context.files());
      return;
    }
    // A reader that misses the old file waits for this lock, instead of reporting damage.
    synchronized (chain.byFirstSequenceNr()) {
      chain.replace(repaired.moveIntoPlace(context.files()), repaired.lastSequenceNr());
    }
  }

  /**
   * Records on disk that a flush has failed, so that a later start knows that the log may lack
   * acknowledged entries.
   */
  void recordFailedFlush() {
    recovery.recordFailedFlush();
  }
}
