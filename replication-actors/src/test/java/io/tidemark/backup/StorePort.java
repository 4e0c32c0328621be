package io.tidemark.backup;

import io.tidemark.archive.ObjectStore;
import io.tidemark.archive.ObjectStoreException;
import io.tidemark.catalog.Catalog;
import io.tidemark.catalog.Catalogs;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Function;

/** A {@link QuietPort} with an object store. The test decides when the background work runs. */
final class StorePort extends QuietPort {
  final Catalog catalog;
  private final Queue<Runnable> offloaded = new ArrayDeque<>();

  StorePort(ObjectStore store) {
    catalog = new Catalog(store);
  }

  @Override
  public <T> void offload(
      Function<Catalogs, T> work, Consumer<T> done, Consumer<RuntimeException> failed) {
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
  void runOffloaded() {
    for (int left = offloaded.size(); left > 0; left--) {
      offloaded.remove().run();
    }
  }
}
