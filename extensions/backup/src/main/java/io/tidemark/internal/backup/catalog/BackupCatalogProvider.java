package io.tidemark.internal.backup.catalog;

import io.tidemark.internal.backup.archive.ObjectPrefetcher;
import io.tidemark.internal.backup.archive.store.ParallelRequests;
import io.tidemark.internal.backup.archive.store.TransferMemory;
import io.tidemark.internal.protocol.metadata.RestoreState;

/**
 * Opens the {@link BackupCatalog} for an object store's URL. A node may need several stores,
 * because it can restore from a different one than it backs up to. An empty URL means the cluster's
 * own store, {@code tidemark.backup.url}. Implementations are thread-safe.
 */
@FunctionalInterface
public interface BackupCatalogProvider {

  /**
   * Returns the catalog of the object store at this URL.
   *
   * @throws IllegalArgumentException if the URL is invalid, or is empty although the node has no
   *     store of its own
   */
  BackupCatalog catalogAt(String url);

  /**
   * Reads the manifest of the backup that is being restored. Every replica needs it, so
   * implementations should cache it.
   */
  default BackupManifest manifestOf(RestoreState restore) {
    return catalogAt(restore.url()).read(restore.backup());
  }

  /**
   * Returns the threads that download objects in advance during a restore. By default there are
   * none.
   */
  default ObjectPrefetcher.Threads prefetchThreads() {
    return ObjectPrefetcher.Threads.NONE;
  }

  /** Returns how to send requests for many partitions. By default, they are sent one at a time. */
  default ParallelRequests parallelRequests() {
    return ParallelRequests.SEQUENTIAL;
  }

  /** Returns the memory that the concurrent merges of small objects share. */
  default TransferMemory mergeMemory() {
    return TransferMemory.unlimited();
  }
}
