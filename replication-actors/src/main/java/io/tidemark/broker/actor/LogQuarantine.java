package io.tidemark.broker.actor;

import io.tidemark.protocol.PartitionId;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/** Stores the damaged logs of this node's replicas until the replicas are restored. */
public interface LogQuarantine {

  /** Moves the log of a stopped replica here; the replica then starts with an empty one. */
  CompletionStage<Void> take(PartitionId partition);

  /** Deletes the log of a stopped replica, with its snapshots and folders. */
  CompletionStage<Void> erase(PartitionId partition);

  /** Deletes a log that was moved here. */
  void delete(PartitionId partition);

  /** Sets the listener for damage that the disk's scrub finds in logs in use. It must not block. */
  void onDamage(BiConsumer<PartitionId, String> listener);

  /** Returns whether the disk is full and rejects records. */
  boolean isFull();

  /** The replicas whose logs are stored here. */
  List<PartitionId> content();
}
