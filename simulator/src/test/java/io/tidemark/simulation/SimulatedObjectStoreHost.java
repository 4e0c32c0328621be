package io.tidemark.simulation;

import io.tidemark.internal.archive.store.ObjectStore;
import io.tidemark.internal.catalog.FencedObjectStore;
import io.tidemark.internal.metadata.MetadataImage;
import java.util.function.BooleanSupplier;

/**
 * A simulated node around its {@link FencedObjectStore}. Its calls fail where a real thread waits.
 */
record SimulatedObjectStoreHost(SimulatedNode node, MetadataImage image)
    implements FencedObjectStore.Host {
  FencedObjectStore fence(ObjectStore store) {
    return new FencedObjectStore(store, this);
  }

  @Override
  public long process() {
    return node.sim.rules.storeProcess(
        node.broker().core().incarnation().getLeastSignificantBits(), image.backups().writer());
  }

  @Override
  public void await(BooleanSupplier condition) {}
}
