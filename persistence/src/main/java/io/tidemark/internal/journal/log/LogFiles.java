package io.tidemark.internal.journal.log;

import io.tidemark.internal.journal.segment.RepairedSegment;
import io.tidemark.internal.journal.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/**
 * The files of a log, opened at the first use and again after a failure. Guarded by both locks of
 * the log, except {@link #segments}, which any thread may call.
 */
final class LogFiles {
  private final String persistenceId;
  private final Path folder;
  private final LogContext context;
  private final LogFailureRecovery repair;

  /** Null until the files are open. */
  private volatile SegmentChain segments;

  private long cutBytes;

  LogFiles(String persistenceId, Path folder, LogContext context) {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.context = context;
    this.repair = new LogFailureRecovery(persistenceId, folder, context);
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
        segments == null ? repair.open() : repair.reopen(end.known(), end.settled());
    context.metrics().recovered(persistenceId, System.nanoTime() - began, recovered.scanned());
    cutBytes += recovered.cut();
    opened.accept(recovered.marks());
    end.found(recovered.highest());
    // The order matters: a reader that sees the log open, or its new end, must also see its
    // segments.
    if (segments == null) {
      end.acknowledgeOnly(recovered.highest());
    }
    forget(new SegmentChain(persistenceId, folder, context, recovered.segments()));
    end.acknowledgeOnly(recovered.highest());
  }

  /** Closes and forgets the files, which were moved away. */
  void forget() throws IOException {
    SegmentChain old = segments;
    forget(null);
    if (old != null) {
      // Reads in progress then take the files for deleted, and not for damaged.
      old.all().clear();
    }
    context.files().forgetAllIn(folder);
  }

  /** From now on the log has no files, and never opens those of a successor with the same ID. */
  void stayEmpty() {
    forget(new SegmentChain(persistenceId, folder, context, List.of()));
  }

  private void forget(SegmentChain next) {
    if (segments != null) {
      context.metrics().segments(-segments.all().size());
    }
    segments = next;
  }

  void replace(RepairedSegment mended) throws IOException {
    Segment segment = mended.moveIntoPlace(context.files());
    if (segments != null) {
      segments.replace(segment, mended.last());
    }
  }

  void flushFailed() {
    repair.flushFailed();
  }
}
