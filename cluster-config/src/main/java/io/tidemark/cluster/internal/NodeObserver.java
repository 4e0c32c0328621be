package io.tidemark.cluster.internal;

import io.tidemark.internal.metadata.MetadataImage;
import java.util.UUID;

/** Gets news of the cluster's nodes, on threads that it must not block. */
public interface NodeObserver {
  /** Newer committed metadata. */
  void metadataChanged(MetadataImage metadata);

  /** The process of this incarnation of a broker has ended. */
  void processEnded(UUID incarnation);
}
