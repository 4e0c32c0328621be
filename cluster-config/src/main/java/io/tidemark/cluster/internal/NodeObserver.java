package io.tidemark.cluster.internal;

import io.tidemark.internal.metadata.MetadataImage;
import java.util.UUID;

/**
 * A listener through which other components of a node learn of new cluster metadata and of crashed
 * peers. It is called on Tidemark's own threads and must not block.
 */
public interface NodeObserver {
  /** Called with the current metadata when the observer is added, and then after each change. */
  void onMetadataChanged(MetadataImage metadata);

  /**
   * Called when the broker process with this incarnation ID appears to have exited, because it
   * refuses connections. A restarting proxy looks the same, so nothing may rely on this for safety.
   */
  default void onProcessExited(UUID incarnation) {}
}
