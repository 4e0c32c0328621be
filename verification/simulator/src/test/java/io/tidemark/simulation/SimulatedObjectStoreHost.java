package io.tidemark.simulation;

import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.catalog.FencedObjectStore;
import io.tidemark.internal.metadata.MetadataImage;
import java.util.function.BooleanSupplier;

/**
 * Supplies a simulated node's process ID and metadata to {@link FencedObjectStore}, which uses them
 * to keep a cloned cluster from writing to the original's backups. The simulator has only one
 * thread, so a write fails where a real node would wait for permission.
 */
record SimulatedObjectStoreHost(SimulatedNode node, MetadataImage image)
    implements FencedObjectStore.Host {
  FencedObjectStore fence(ObjectStore store) {
    return new FencedObjectStore(store, this);
  }

  @Override
  public long processId() {
    return node.broker().core().incarnation().getLeastSignificantBits();
  }

  @Override
  public void await(BooleanSupplier condition) {}
}
