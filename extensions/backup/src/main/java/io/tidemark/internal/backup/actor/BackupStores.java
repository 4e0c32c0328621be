package io.tidemark.internal.backup.actor;

import com.typesafe.config.Config;
import io.tidemark.internal.backup.archive.ObjectPrefetcher;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStores;
import io.tidemark.internal.backup.archive.store.ParallelRequests;
import io.tidemark.internal.backup.archive.store.TransferMemory;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.protocol.metadata.RestoreState;
import java.lang.ref.SoftReference;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/**
 * Opens and caches a node's connections to the object stores that contain backups. It also caches
 * the manifest (the metadata and offset ranges) of the backup that is being restored, which every
 * replica on the node needs. This class is thread-safe.
 */
public final class BackupStores implements BackupCatalogProvider, AutoCloseable {

  private static final int MAX_OPEN = 8;

  /** The total size of the objects that merges rewrite or read back at the same time. */
  private static final int MERGE_BYTES = 16 << 20;

  private record CachedManifest(String url, BackupManifest manifest) {}

  private final @Nullable ObjectStore ownStore;
  private final Config config;
  private final ObjectPrefetcher.Threads readers;

  /** Enough for the completion of a backup beside an expiry or several verifications. */
  private final ThreadPoolExecutor helpers =
      StoreThreads.helping("tidemark-store-request", 3 * ParallelRequests.MAX_IN_FLIGHT);

  private final TransferMemory mergeMemory = new TransferMemory(MERGE_BYTES, _ -> {});

  /** The open catalogs by URL, the least recently used first. */
  private final Map<String, BackupCatalog> openCatalogs = new LinkedHashMap<>();

  private final Object manifestLock = new Object();

  /** The cached manifest, which the garbage collector may drop when no replica uses it. */
  private SoftReference<CachedManifest> cachedManifest = new SoftReference<>(null);

  /**
   * Creates a cache that opens each store when it is first used.
   *
   * @param ownStore the cluster's own backup store, which the caller must close; null if backups
   *     are disabled
   */
  public BackupStores(@Nullable ObjectStore ownStore, Config config, Executor readers) {
    this.readers = new ObjectPrefetcher.Threads(readers);
    this.ownStore = ownStore;
    this.config = config;
  }

  @Override
  public synchronized BackupCatalog catalogAt(String url) {
    if (url.isEmpty()) {
      if (ownStore == null) {
        throw new IllegalArgumentException(BackupSettings.NO_STORE_MESSAGE);
      }
      return new BackupCatalog(ownStore);
    }
    BackupCatalog catalog = openCatalogs.remove(url);
    if (catalog == null) {
      catalog = new BackupCatalog(ObjectStores.open(url, config));
    }
    if (openCatalogs.size() == MAX_OPEN) {
      Iterator<BackupCatalog> oldestFirst = openCatalogs.values().iterator();
      BackupCatalog evicted = oldestFirst.next();
      oldestFirst.remove();
      evicted.store().close();
    }
    openCatalogs.put(url, catalog);
    return catalog;
  }

  @Override
  public ObjectPrefetcher.Threads prefetchThreads() {
    return readers;
  }

  @Override
  public ParallelRequests parallelRequests() {
    return ParallelRequests.on(helpers);
  }

  @Override
  public TransferMemory mergeMemory() {
    return mergeMemory;
  }

  @Override
  public BackupManifest manifestOf(RestoreState restore) {
    synchronized (manifestLock) {
      CachedManifest cached = cachedManifest.get();
      if (cached == null
          || !cached.url().equals(restore.url())
          || !cached.manifest().backup().equals(restore.backup())) {
        cached = new CachedManifest(restore.url(), BackupCatalogProvider.super.manifestOf(restore));
        cachedManifest = new SoftReference<>(cached);
      }
      return cached.manifest();
    }
  }

  @Override
  public synchronized void close() {
    openCatalogs.values().forEach(it -> it.store().close());
    openCatalogs.clear();
    helpers.shutdown();
  }
}
