package io.tidemark.internal.journal.log;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.files.FileHandlePool;
import io.tidemark.internal.journal.segment.IndexPageCache;
import io.tidemark.internal.journal.segment.SegmentSizes;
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
  private final Path folder;
  private final SegmentSizes sizes;
  private final FileHandlePool files;
  private final StorageMetrics metrics;
  private final Executor background;
  private final IndexPageCache indexCache = new IndexPageCache();
  private final List<LostWriteReplayer> lostWrites = new CopyOnWriteArrayList<>();

  /** Number of log folders created, and how many of them are flushed. */
  private final AtomicLong foldersMade = new AtomicLong();

  private long foldersForced;
  private volatile BackgroundFailures failures = new BackgroundFailures(System::nanoTime);

  /**
   * Creates the shared resources of one storage directory.
   *
   * @param folder holds the folders of all logs
   */
  LogContext(
      Path folder,
      SegmentSizes sizes,
      FileHandlePool files,
      StorageMetrics metrics,
      Executor background) {
    this.folder = folder;
    this.sizes = sizes;
    this.files = files;
    this.metrics = metrics;
    this.background = background;
  }

  void addLostWrites(LostWriteReplayer source) {
    lostWrites.add(source);
  }

  /** Restores the entries that a failed log may have lost, from the write-ahead files. */
  void replayLost(Path log) throws IOException {
    for (LostWriteReplayer each : lostWrites) {
      each.replay(log, files);
    }
  }

  /** Counts a newly created log folder, and returns the number to pass to {@link #forceFolder} to make it durable. */
  long folderMade() {
    return foldersMade.incrementAndGet();
  }

  /**
   * Makes the creation of the log folder with this number durable by flushing the parent directory,
   * unless a flush for another log has already covered it.
   */
  synchronized void forceFolder(long number) throws IOException {
    if (number > foldersForced) {
      long upTo = foldersMade.get();
      DurableFiles.forceDirectory(folder);
      foldersForced = upTo;
    }
  }

  void reportTo(BackgroundFailures ofNode) {
    failures = ofNode;
  }

  BackgroundFailures failures() {
    return failures;
  }

  IndexPageCache indexCache() {
    return indexCache;
  }

  SegmentSizes sizes() {
    return sizes;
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
