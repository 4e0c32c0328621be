package io.tidemark.internal.catalog;

import io.tidemark.internal.archive.ObjectPrefetcher;
import io.tidemark.internal.protocol.metadata.RestoreState;

/** The stores that a node can reach. Thread-safe. An empty URL means the cluster's own store. */
@FunctionalInterface
public interface BackupCatalogProvider {

  /**
   * @throws IllegalArgumentException when the URL is wrong, or the node has no store of its own
   */
  BackupCatalog at(String url);

  /** The cut of a restore. Each replica needs it, so a node should keep it. */
  default BackupManifest cutOf(RestoreState restore) {
    return at(restore.url()).read(restore.backup());
  }

  default ObjectPrefetcher.Threads readers() {
    return ObjectPrefetcher.Threads.NONE;
  }
}
