package io.tidemark.internal.backup;

import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A {@link StubBackupPort} with an object store. The test decides when the background work runs.
 */
public final class StorePort extends StubBackupPort {
  public final BackupCatalog catalog;
  private final Queue<Runnable> offloaded = new ArrayDeque<>();

  public StorePort(ObjectStore store) {
    catalog = new BackupCatalog(store);
  }

  @Override
  public <T> void offload(
      Function<BackupCatalogProvider, T> work,
      Consumer<T> done,
      Consumer<RuntimeException> failed) {
    offloaded.add(
        () -> {
          try {
            done.accept(work.apply(url -> catalog));
          } catch (ObjectStoreException e) {
            failed.accept(e);
          }
        });
  }

  /** Runs the work that is waiting now, but not the work that it starts in turn. */
  public void runOffloaded() {
    for (int left = offloaded.size(); left > 0; left--) {
      offloaded.remove().run();
    }
  }
}
