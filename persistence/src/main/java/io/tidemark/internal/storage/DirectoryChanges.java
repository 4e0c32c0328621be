package io.tidemark.internal.storage;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Runs the operations that move or delete logs, and ends them before the storage closes. They run
 * on their callers' threads, for which the termination of the actor system does not wait.
 *
 * <p>Invariant: no such operation starts after {@link #close}, when the directory may already
 * belong to another actor system.
 */
final class DirectoryChanges {
  interface Change {
    void run() throws IOException;
  }

  private final ReadWriteLock lock = new ReentrantReadWriteLock();
  private volatile boolean closed;

  /**
   * Runs the change on the caller's thread.
   *
   * @throws IOException if the change fails, or the storage is closed
   */
  void run(Change change) throws IOException {
    lock.readLock().lock();
    try {
      if (closed) {
        throw new IOException("the storage is closed, so its logs cannot be moved or deleted");
      }
      change.run();
    } finally {
      lock.readLock().unlock();
    }
  }

  /** Refuses further changes, and waits for the running ones, but at most for a minute. */
  void close() throws InterruptedException {
    closed = true;
    if (lock.writeLock().tryLock(1, TimeUnit.MINUTES)) {
      lock.writeLock().unlock();
    }
  }
}
