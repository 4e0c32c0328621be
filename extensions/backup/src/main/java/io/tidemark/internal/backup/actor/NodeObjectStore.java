package io.tidemark.internal.backup.actor;

import io.tidemark.internal.backup.archive.ArchiveSettings;
import io.tidemark.internal.backup.archive.ReservingBatchSource;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.TransferMemory;
import io.tidemark.internal.backup.catalog.FencedObjectStore;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.PartitionId;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives all replicas of a node access to the object store (such as S3) for backups. Store
 * operations block, so they run on bounded thread pools with timeouts.
 */
final class NodeObjectStore implements AutoCloseable {

  private static final Duration ANNOUNCEMENT_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration UPLOAD_TIMEOUT = Duration.ofMinutes(15);

  /** At 200 ms for each request, these upload a small object of 10,000 partitions in 31 s. */
  private static final int UPLOAD_THREADS = 64;

  /** The memory of all running uploads, as a number of full objects. */
  private static final int OBJECTS_IN_MEMORY = 4;

  private final FencedObjectStore store;
  private final ArchiveSettings settings;
  private final Supplier<@Nullable UUID> clusterId;
  private final ThreadPoolExecutor uploads =
      StoreThreads.queueing("tidemark-upload", UPLOAD_THREADS, /* queueCapacity= */ 100_000);
  private final ThreadPoolExecutor announcements =
      StoreThreads.queueing(
          "tidemark-store-announcement", /* threads= */ 8, /* queueCapacity= */ 1_000);
  private final TransferMemory uploadMemory;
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
    this.uploadMemory =
        new TransferMemory(
            OBJECTS_IN_MEMORY * settings.objectBytes(),
            memory.open(MemoryCategory.ARCHIVE, "uploads")::add);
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
   * Runs a task on the upload pool. The task must read its batches from the source that it is
   * given, which reserves their memory.
   */
  <T> CompletableFuture<T> upload(BatchSource log, Function<BatchSource, T> task) {
    int objectBytes = settings.objectBytes();
    return run(
        uploads,
        UPLOAD_TIMEOUT,
        () -> {
          try (var memory = uploadMemory.reserve(ReservingBatchSource.initialBytes(objectBytes))) {
            return store.asWriter(
                () -> task.apply(new ReservingBatchSource(log, memory, objectBytes)));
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
