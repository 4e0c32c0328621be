package io.tidemark.internal.backup.actor;

import io.tidemark.internal.backup.archive.ArchiveSettings;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.FencedObjectStore;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.PartitionId;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives all replicas of a node access to the object store (such as S3) for backups. Store
 * operations block, so they run on bounded thread pools with timeouts. The threads are daemons, so
 * a hanging store does not keep the JVM alive.
 */
final class NodeObjectStore implements AutoCloseable {

  private static final Duration ANNOUNCEMENT_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration UPLOAD_TIMEOUT = Duration.ofMinutes(15);

  private final FencedObjectStore store;
  private final ArchiveSettings settings;
  private final Supplier<@Nullable UUID> clusterId;
  private final ThreadPoolExecutor uploads =
      createPool("tidemark-upload", /* threads= */ 4, /* queueCapacity= */ 100_000);
  private final ThreadPoolExecutor announcements =
      createPool("tidemark-store-announcement", /* threads= */ 8, /* queueCapacity= */ 1_000);
  private final MemoryAccount uploadMemory;
  private volatile CompletableFuture<?> announcing = CompletableFuture.completedFuture(null);

  /**
   * Wraps the store, which is closed when this object is closed.
   *
   * @param clusterId returns null until this node has metadata
   */
  public NodeObjectStore(
      FencedObjectStore store,
      ArchiveSettings settings,
      Supplier<@Nullable UUID> clusterId,
      MemoryBudget memory) {
    this.store = store;
    this.settings = settings;
    this.clusterId = clusterId;
    this.uploadMemory = memory.open(MemoryCategory.ARCHIVE, "uploads");
  }

  private static ThreadPoolExecutor createPool(String name, int threads, int queueCapacity) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(queueCapacity),
            work -> {
              Thread thread = new Thread(work, name);
              thread.setDaemon(true);
              return thread;
            });
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  public ObjectStore store() {
    return store;
  }

  /**
   * Runs the store operation that shows other nodes that this node uses the store, unless the
   * previous such operation is still running. Call this regularly and from one thread, because a
   * node that leads no partition may not access the store otherwise. Failures are ignored here,
   * since uploads report them.
   */
  public void announce(Runnable operation) {
    if (announcing.isDone()) {
      // Use a separate pool to avoid a deadlock: all upload threads may be waiting for the
      // controller, which in turn waits for this announcement.
      announcing =
          run(
              announcements,
              ANNOUNCEMENT_TIMEOUT,
              () -> {
                operation.run();
                return operation;
              });
    }
  }

  public ArchiveSettings settings() {
    return settings;
  }

  /**
   * Returns the partition's folder in the store. This fails until the node knows its cluster's ID,
   * which is part of the path.
   */
  PartitionFolder folderOf(PartitionId id) {
    UUID cluster = clusterId.get();
    if (cluster == null) {
      throw new ObjectStoreException("this node does not know its cluster's id yet", null);
    }
    return PartitionFolder.of(store, cluster, id.topicId(), id.partition());
  }

  /**
   * Runs a task on the upload pool, and charges the size of one object to the memory budget while
   * it runs.
   */
  <T> CompletableFuture<T> upload(Supplier<T> task) {
    return run(
        uploads,
        UPLOAD_TIMEOUT,
        () -> {
          uploadMemory.add(settings.objectBytes());
          try {
            return store.asWriter(task);
          } finally {
            uploadMemory.add(-settings.objectBytes());
          }
        });
  }

  /**
   * Runs a store operation with a timeout. An operation that times out while it is queued is
   * skipped.
   */
  private <T> CompletableFuture<T> run(
      ThreadPoolExecutor pool, Duration timeout, Supplier<T> operation) {
    CompletableFuture<T> result;
    try {
      result = CompletableFuture.supplyAsync(operation, pool);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(
          unresponsiveStoreException("has too many waiting requests"));
    }
    return result
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionallyCompose(
            failure -> {
              if (failure instanceof TimeoutException) {
                return CompletableFuture.failedFuture(
                    unresponsiveStoreException(
                        "has not answered for " + timeout.toMinutes() + " minutes"));
              }
              return CompletableFuture.failedFuture(failure);
            });
  }

  private ObjectStoreException unresponsiveStoreException(String symptom) {
    return new ObjectStoreException("the store " + store.urlOf("") + " " + symptom, null);
  }

  @Override
  public void close() {
    // Do not interrupt the threads, because interrupting a read would close the log's files.
    uploads.getQueue().clear();
    announcements.getQueue().clear();
    uploads.shutdown();
    announcements.shutdown();
    store.close();
  }
}
