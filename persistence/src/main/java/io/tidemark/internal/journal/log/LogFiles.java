package io.tidemark.internal.journal.log;

import io.tidemark.internal.journal.files.DiskOperation;
import io.tidemark.internal.journal.files.WindowsFiles;
import io.tidemark.internal.journal.segment.RepairedSegment;
import io.tidemark.internal.journal.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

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

  /** Null until the files are open. */
  private volatile SegmentChain segments;

  private long cutBytes;

  LogFiles(String persistenceId, Path folder, LogContext context) {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.context = context;
    this.recovery = new LogFailureRecovery(persistenceId, folder, context);
  }

  /** Null until the files are open. */
  SegmentChain segments() {
    return segments;
  }

  /** Number of bytes of unfinished writes that were truncated. */
  long cutBytes() {
    return cutBytes;
  }

  /** Recovers the files and flushes what is valid. */
  void open(LogEndSequenceNumbers end, Consumer<LogCheckpoint> opened) throws IOException {
    long began = System.nanoTime();
    LogRecovery.Recovered recovered =
        segments == null ? recovery.open() : recovery.reopen(end.known(), end.settled());
    context.metrics().recovered(persistenceId, System.nanoTime() - began, recovered.scanned());
    cutBytes += recovered.truncatedBytes();
    opened.accept(recovered.checkpoint());
    end.found(recovered.highest());
    // The order matters: a reader that sees the log open, or its new end, must also see its
    // segments.
    if (segments == null) {
      end.acknowledgeOnly(recovered.highest());
    }
    forget(new SegmentChain(persistenceId, folder, context, recovered.segments()));
    end.acknowledgeOnly(recovered.highest());
  }

  /** Runs the rename of the folder, which Windows refuses while a file in the folder is open. */
  void moveAway(DiskOperation rename) throws IOException {
    if (WindowsFiles.isWindows(folder)) {
      context.files().withoutPooling(folder, rename);
    } else {
      rename.run();
    }
  }

  /** Closes and forgets the files, which were moved away. */
  void forget() throws IOException {
    SegmentChain old = segments;
    forget(null);
    if (old != null) {
      // Reads in progress then treat the missing files as deleted instead of reporting damage.
      old.all().clear();
    }
    context.files().forgetAllIn(folder);
  }

  /**
   * Leaves the log open and empty, so that it never opens the files of a new log with the same
   * persistence ID.
   */
  void stayEmpty() {
    forget(new SegmentChain(persistenceId, folder, context, List.of()));
  }

  private void forget(SegmentChain next) {
    if (segments != null) {
      context.metrics().segments(-segments.all().size());
    }
    segments = next;
  }

  void replace(RepairedSegment repaired) throws IOException {
    Segment segment = repaired.moveIntoPlace(context.files());
    if (segments != null) {
      segments.replace(segment, repaired.last());
    }
  }

  void flushFailed() {
    recovery.flushFailed();
  }
}
