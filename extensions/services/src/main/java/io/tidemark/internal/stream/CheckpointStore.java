package io.tidemark.internal.stream;

import java.util.Optional;

/**
 * Stores the latest {@link StateCheckpoint} of one replica: a copy of the indexes of its entities
 * or state machines, which saves reading the whole log after a restart. The methods may block. They
 * report a failure in their result instead of throwing, because the checkpoint is only a cache.
 */
public interface CheckpointStore {
  /** Reads the stored checkpoint. Returns empty if there is none, or if it cannot be read. */
  Optional<StateCheckpoint> read();

  /** Replaces the checkpoint atomically. Returns false if the older one may still be there. */
  boolean write(StateCheckpoint checkpoint);

  /** Removes the checkpoint, if there is one. Returns false if it may still be there. */
  boolean delete();
}
