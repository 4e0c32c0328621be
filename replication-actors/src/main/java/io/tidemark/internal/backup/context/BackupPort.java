package io.tidemark.internal.backup.context;

import io.tidemark.internal.catalog.BackupCatalogProvider;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Gives the controller's backup and restore logic access to the metadata, clocks, replicas and
 * object stores. That logic performs no I/O of its own, so that either an actor or the
 * deterministic simulator can run it by implementing this interface.
 *
 * <p>Callbacks always run later, on the logic's own thread, so they need no locking.
 */
public interface BackupPort {

  /** The committed metadata. It has the records of a decision before that is answered. */
  MetadataImage image();

  /** The number of voters in the controller quorum. */
  int voters();

  /** Monotonic time in ms. */
  long nowMs();

  /** Identifies this run of the node's process: the lower 64 bits of its incarnation ID. */
  long process();

  /** The time that most nodes agree on, in ms since the epoch. */
  long wallClockMs();

  /** The response goes to {@code BackupCore.answered}, unless a message is lost. */
  void send(int broker, long requestId, ReplicaRequest<?> request);

  /** Asks this node's controller. The core ends when that controller is replaced. */
  void decide(MetadataDecision decision, Consumer<ControllerResponse> answer);

  /** Runs work that blocks on a store on another thread. One of the callbacks follows. */
  <T> void offload(
      Function<BackupCatalogProvider, T> work, Consumer<T> done, Consumer<RuntimeException> failed);

  /** A message for the log. */
  void report(boolean warning, String message);

  /** Shows in the cluster's status why this work fails. A null reason ends that. */
  void setFailure(String work, String reason);
}
