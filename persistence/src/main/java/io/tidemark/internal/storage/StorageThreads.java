package io.tidemark.internal.storage;

import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The background threads of a node's local journal ({@link LocalStorage}). Each kind of work has
 * its own thread, so that a long flush delays neither the journal's writer threads nor the
 * detection of a full or hanging disk.
 *
 * @param background does disk work that writers should not wait for
 * @param logFlusher flushes the logs, possibly thousands, whose latest writes are durable only in a
 *     shared write-ahead file, so that this file can be reused
 * @param eraser rewrites the files that still contain deleted records, one at a time
 * @param watchdog checks the free space and times out waiting writes; must keep running while the
 *     disk hangs
 */
record StorageThreads(
    ScheduledExecutorService background,
    ScheduledExecutorService logFlusher,
    ScheduledExecutorService eraser,
    ScheduledExecutorService watchdog) {

  static StorageThreads start() {
    return new StorageThreads(
        newScheduler("tidemark-flush"),
        newScheduler("tidemark-settle"),
        newEraser(),
        newScheduler("tidemark-expiry"));
  }

  private static ScheduledExecutorService newScheduler(String name) {
    return Executors.newSingleThreadScheduledExecutor(work -> newDaemonThread(name, work));
  }

  /** Returns an executor whose delayed tasks do not outlive the storage. */
  private static ScheduledExecutorService newEraser() {
    var executor =
        new ScheduledThreadPoolExecutor(1, work -> newDaemonThread("tidemark-erase", work));
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return executor;
  }

  private static Thread newDaemonThread(String name, Runnable work) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    return thread;
  }

  /**
   * Stops the threads, and waits up to a minute for each of the two that write to the disk.
   * Periodic tasks do not run again.
   */
  void close() throws InterruptedException {
    shutdown();
    for (ExecutorService executor : List.of(background, logFlusher)) {
      executor.awaitTermination(1, TimeUnit.MINUTES);
    }
  }

  /** Tells the threads to stop after their submitted tasks, without waiting for them. */
  void shutdown() {
    List.of(watchdog, background, logFlusher, eraser).forEach(ExecutorService::shutdown);
  }
}
