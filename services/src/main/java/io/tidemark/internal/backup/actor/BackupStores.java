package io.tidemark.internal.backup.actor;

import org.jspecify.annotations.Nullable;
import java.util.Iterator;
import com.typesafe.config.Config;
import io.tidemark.internal.archive.ObjectPrefetcher;
import io.tidemark.internal.archive.store.ObjectStore;
import io.tidemark.internal.archive.store.ObjectStores;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.catalog.BackupCatalog;
import io.tidemark.internal.catalog.BackupCatalogProvider;
import io.tidemark.internal.catalog.BackupManifest;
import io.tidemark.internal.protocol.metadata.RestoreState;
import java.lang.ref.SoftReference;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * Opens and caches a node's connections to the object stores that contain backups. It also caches
 * the manifest (the metadata and offset ranges) of the backup that is being restored, which every
 * replica on the node needs. This class is thread-safe.
 */
public final class BackupStores implements BackupCatalogProvider, AutoCloseable {

  private static final int MAX_OPEN = 8;

  private record Read(String url, BackupManifest manifest) {}

  private final @Nullable ObjectStore own;
  private final Config config;
  private final ObjectPrefetcher.Threads readers;
  /** The open catalogs by URL, the least recently used first. */
  private final Map<String, BackupCatalog> open = new LinkedHashMap<>();
  private final Object reading = new Object();

  /** The cached manifest, which the garbage collector may drop when no replica uses it. */
  private SoftReference<Read> last = new SoftReference<>(null);

  /**
   * Creates a cache that opens each store when it is first used.
   *
   * @param own the cluster's own backup store, which the caller must close; null if backups are
   *     disabled
   */
  public BackupStores(@Nullable ObjectStore own, Config config, Executor readers) {
    this.readers = new ObjectPrefetcher.Threads(readers);
    this.own = own;
    this.config = config;
  }

  @Override
  public synchronized BackupCatalog at(String url) {
    if (url.isEmpty()) {
if (own == null) { throw new IllegalArgumentException(BackupSettings.NO_STORE); }
return new BackupCatalog(own); }
BackupCatalog catalog = open.remove(url);
if (catalog == null) { catalog = new BackupCatalog(ObjectStores.open(url, config)); }
if (open.size() == MAX_OPEN) {
Iterator<BackupCatalog> oldestFirst = open.values().iterator();
BackupCatalog evicted = oldestFirst.next(); oldestFirst.remove(); evicted.store().close(); }
open.put(url, catalog);
    return catalog;
  }

  @Override
  public ObjectPrefetcher.Threads readers() {
    return readers;
  }

  @Override
  public BackupManifest cutOf(RestoreState restore) {
    synchronized (reading) {
      Read known = last.get();
      if (known == null
          || !known.url().equals(restore.url())
          || !known.manifest().backup().equals(restore.backup())) {
        known = new Read(restore.url(), BackupCatalogProvider.super.cutOf(restore));
        last = new SoftReference<>(known);
      }
      return known.manifest();
    }
  }

  @Override
  public synchronized void close() {
    open.values().forEach(it -> it.store().close());
    open.clear();
  }
}
