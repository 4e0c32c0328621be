package io.tidemark.internal.stream;

import java.util.Optional;

/**
 * Keeps the latest {@link StateCheckpoint} of one replica. The methods may block, and never throw.
 */
public interface CheckpointStore {
  /** Returns empty if there is no checkpoint, or if it cannot be read. */
  Optional<StateCheckpoint> read();

  /** Replaces the checkpoint atomically. Returns false if the older one may still be there. */
  boolean write(StateCheckpoint checkpoint);

  /** Removes the checkpoint, if there is one. Returns false if it may still be there. */
  boolean delete();
}
