package io.tidemark.backup.actor;

import com.typesafe.config.Config;
import io.tidemark.archive.ObjectStores;
import io.tidemark.backup.BackupSettings;
import io.tidemark.cut.Catalog;
import io.tidemark.cut.Catalogs;
import io.tidemark.cut.Cut;
import io.tidemark.protocol.RestoreState;
import java.lang.ref.SoftReference;
import java.util.LinkedHashMap;
import java.util.Map;

/** A node's stores. Thread-safe. */
public final class BackupStores implements Catalogs, AutoCloseable {

  private static final int MAX_OPEN = 8;

  private record Read(String url, Cut cut) {}

  private final String ownUrl;
  private final Config config;
  private final Map<String, Catalog> open = new LinkedHashMap<>();
  private final Object reading = new Object();

  /** The collector may drop the cut when no replica needs it any more. */
  private SoftReference<Read> last = new SoftReference<>(null);

  /**
   * @param ownUrl empty while backups are off
   */
  public BackupStores(String ownUrl, Config config) {
    this.ownUrl = ownUrl;
    this.config = config;
  }

  @Override
  public synchronized Catalog at(String url) {
    String key = url.isEmpty() ? ownUrl : url;
    if (key.isEmpty()) {
      throw new IllegalArgumentException(BackupSettings.NO_STORE);
    }
    Catalog catalog =
        open.containsKey(key) ? open.remove(key) : new Catalog(ObjectStores.open(key, config));
    if (open.size() == MAX_OPEN) {
      open.remove(open.keySet().iterator().next()).store().close();
    }
    open.put(key, catalog);
    return catalog;
  }

  @Override
  public Cut cutOf(RestoreState restore) {
    synchronized (reading) {
      Read known = last.get();
      if (known == null
          || !known.url().equals(restore.url())
          || !known.cut().backup().equals(restore.backup())) {
        known = new Read(restore.url(), Catalogs.super.cutOf(restore));
        last = new SoftReference<>(known);
      }
      return known.cut();
    }
  }

  @Override
  public synchronized void close() {
    open.values().forEach(it -> it.store().close());
    open.clear();
  }
}
