package io.tidemark.cluster.internal;

import io.tidemark.internal.metadata.MetadataImage;
import java.util.UUID;

/**
 * A listener through which other components of a node learn of new cluster metadata and of crashed
 * peers. It is called on Tidemark's own threads and must not block.
 */
public interface NodeObserver {
  /** Newer committed metadata. */
  void metadataChanged(MetadataImage metadata);

  /** The process of this incarnation of a broker has ended. */
  void processEnded(UUID incarnation);
}
