package io.tidemark.internal.storage.log;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.segment.IndexPageCache;
import io.tidemark.internal.storage.segment.SegmentSizes;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Holds the resources that the logs of all persistence IDs ({@link SegmentLog}) in a storage
 * directory share: segment size settings, file handles, the index cache, metrics, write-ahead files
 * and the background executor. It also lets many new logs share one flush of their parent
 * directory. This class is thread-safe.
 */
final class LogContext {
  private final Path journalFolder;
  private final SegmentSizes segmentSizes;
  private final FileHandlePool files;
  private final StorageMetrics metrics;
  private final Executor background;
  private final IndexPageCache indexCache = new IndexPageCache();
  private final NewSegmentRecorder newSegments = new NewSegmentRecorder();
  private final List<LostWriteReplayer> replayers = new CopyOnWriteArrayList<>();

  /** Number of log folders created, and how many of them are flushed. */
  private final AtomicLong foldersCreated = new AtomicLong();

  private long foldersFlushed;
  private volatile BackgroundFailures failures = new BackgroundFailures(System::nanoTime);

  /**
   * Creates the shared resources of one storage directory.
   *
   * @param journalFolder holds the folders of all logs
   */
  LogContext(
      Path journalFolder,
      SegmentSizes segmentSizes,
      FileHandlePool files,
      StorageMetrics metrics,
      Executor background) {
    this.journalFolder = journalFolder;
    this.segmentSizes = segmentSizes;
    this.files = files;
    this.metrics = metrics;
    this.background = background;
  }

  void addLostWriteReplayer(LostWriteReplayer replayer) {
    replayers.add(replayer);
  }

  /** Restores the entries that a failed log may have lost, from the write-ahead files. */
  void replayLostWrites(Path logFolder) throws IOException {
    for (LostWriteReplayer replayer : replayers) {
      replayer.replay(logFolder, files);
    }
  }

  /**
   * Counts a newly created log folder, and returns the number to pass to {@link #flushNewFolder} to
   * make it durable.
   */
  long registerNewFolder() {
    return foldersCreated.incrementAndGet();
  }

  /**
   * Makes the creation of the log folder with this number durable by flushing the parent directory,
   * unless a flush for another log has already covered it.
   */
  synchronized void flushNewFolder(long folderNr) throws IOException {
    if (folderNr > foldersFlushed) {
      long createdBeforeFlush = foldersCreated.get();
      DurableFiles.flushDirectory(journalFolder);
      foldersFlushed = createdBeforeFlush;
    }
  }

  void reportFailuresTo(BackgroundFailures nodeFailures) {
    failures = nodeFailures;
  }

  BackgroundFailures failures() {
    return failures;
  }

  NewSegmentRecorder newSegments() {
    return newSegments;
  }

  IndexPageCache indexCache() {
    return indexCache;
  }

  SegmentSizes segmentSizes() {
    return segmentSizes;
  }

  StorageMetrics metrics() {
    return metrics;
  }

  /** Returns the executor for disk work that writers should not wait for. */
  Executor background() {
    return background;
  }

  FileHandlePool files() {
    return files;
  }
}
