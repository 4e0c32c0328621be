package io.tidemark.internal.storage.log;

import io.tidemark.internal.storage.files.DiskOperation;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Removes the files of deleted journal entries and logs in the background, one file after the
 * other, with pauses. Without pauses, a file system that removes many large files can stall other
 * writes, even those of other nodes on the same host. After an I/O error, this class retries until
 * the disk accepts the deletion, because a full disk would otherwise stay full.
 */
public final class BackgroundDeleter {
  /** Length of the pause after each removal, as a multiple of the time that the removal took. */
  private static final int PAUSE_FACTOR = 3;

  private static final Logger LOG = EscapingLogger.of(BackgroundDeleter.class);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ScheduledExecutorService background;
  private final BackgroundFailures failures;

  /** When the current pause ends, on the monotonic clock. Only the background thread uses it. */
  private long pausedUntilNanos = System.nanoTime();

  private boolean failing;

  /**
   * Creates a deleter that runs all its file operations on the given executor.
   *
   * @param background must have a single thread
   */
  public BackgroundDeleter(ScheduledExecutorService background, BackgroundFailures failures) {
    this.failures = failures;
    this.background = background;
  }

  /**
   * Deletes a log's entries up to and including the sequence number. The result completes when the
   * segment files that held only those entries have been removed.
   */
  public CompletionStage<Void> deleteEntriesTo(SegmentLog log, long toSequenceNr) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    scheduleWithRetry(0, result, () -> deleteTo(log, toSequenceNr, result));
    return result;
  }

  private void deleteTo(SegmentLog log, long toSequenceNr, CompletableFuture<Void> result)
      throws IOException {
    log.deleteTo(toSequenceNr);
    removeRemaining(log::removeDeletedSegment, result);
  }

  /** Deletes a folder that nobody uses, with all its content. */
  public void deleteFolder(Path folder) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    scheduleWithRetry(
        0,
        result,
        () -> {
          try (Stream<Path> paths = Files.walk(folder)) {
            Deque<Path> remaining = new ArrayDeque<>(paths.toList());
            scheduleWithRetry(
                0, result, () -> removeRemaining(() -> deleteLastPath(remaining), result));
          }
        });
  }

  /**
   * Deletes the last path of a folder's listing, in which files follow their parent directories.
   * Returns false if no path is left.
   */
  private static boolean deleteLastPath(Deque<Path> files) throws IOException {
    if (files.isEmpty()) {
      return false;
    }
    try {
      Files.deleteIfExists(files.getLast());
    } catch (DirectoryNotEmptyException e) {
      // A file manager may have added a file since the listing. The retry deletes that file first.
      files.addAll(DurableFiles.listAll(files.getLast()));
      throw e;
    }
    files.removeLast();
    return true;
  }

  private interface FileRemover {
    /** Removes one file, or returns false if none is left. */
    boolean removeNext() throws IOException;
  }

  /**
   * Schedules a step of a deletion, and retries it every second after an I/O error. A damaged log
   * or any other exception fails {@code result} instead.
   */
  private void scheduleWithRetry(
      long delayNanos, CompletableFuture<Void> result, DiskOperation step) {
    try {
      background.schedule(
          () -> {
            try {
              step.run();
            } catch (DamagedLogException | RuntimeException | Error e) {
              result.completeExceptionally(e);
            } catch (IOException e) {
              reportFailure(e);
              scheduleWithRetry(RETRY_NANOS, result, step);
            }
          },
          delayNanos,
          TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      // The storage is closing. The remaining segments are removed when the log is opened again.
      result.completeExceptionally(e);
    }
  }

  /**
   * Reports a failed deletion in the cluster's status. Only the first failure is logged, until a
   * deletion succeeds again.
   */
  private void reportFailure(IOException failure) {
    if (!failing) {
      LOG.warn(
          "Cannot delete entries, so their disk space stays in use; retrying every second: {}",
          failure.toString());
    }
    failing = true;
    failures.reportBriefly("The deletion of files", failure);
  }

  /**
   * Removes the remaining files one at a time, with a pause after each, and then completes {@code
   * result}.
   */
  private void removeRemaining(FileRemover remover, CompletableFuture<Void> result)
      throws IOException {
    long startNanos = System.nanoTime();
    if (startNanos - pausedUntilNanos < 0) {
      scheduleWithRetry(
          pausedUntilNanos - startNanos, result, () -> removeRemaining(remover, result));
    } else if (remover.removeNext()) {
      long endNanos = System.nanoTime();
      pausedUntilNanos = endNanos + PAUSE_FACTOR * (endNanos - startNanos);
      removeRemaining(remover, result);
    } else {
      failing = false;
      result.complete(null);
    }
  }
}
