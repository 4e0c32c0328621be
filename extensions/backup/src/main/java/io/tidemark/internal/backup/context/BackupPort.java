package io.tidemark.internal.backup.context;

import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives the controller's backup and restore logic access to the metadata, clocks, replicas and
 * object stores. That logic performs no I/O of its own, so that either an actor or the
 * deterministic simulator can run it by implementing this interface.
 *
 * <p>Callbacks always run later, on the logic's own thread, so they need no locking.
 */
public interface BackupPort {

  /**
   * Returns the committed metadata. It already includes a decision's records when that decision's
   * callback runs.
   */
  MetadataImage image();

  /** Returns the number of voters in the controller quorum. */
  int voterCount();

  /** Returns the monotonic time in milliseconds, from an arbitrary origin. */
  long nowMs();

  /** Returns the ID of this run of the node's process: the lower 64 bits of its incarnation ID. */
  long processId();

  /** Returns the wall-clock time on which most nodes agree, in milliseconds since 1970. */
  long wallClockMs();

  /**
   * Sends a request to a replica. The response goes to {@code BackupCore.handleResponse}, unless a
   * message is lost.
   */
  void send(int brokerId, long requestId, ReplicaRequest<?> request);

  /**
   * Submits a metadata change to this node's controller. If that controller is replaced, the backup
   * logic is stopped too.
   */
  void submitChange(MetadataDecision decision, Consumer<ControllerResponse> onResponse);

  /**
   * Runs blocking object store work on another thread, and then calls either {@code onResult} or
   * {@code onFailure}.
   */
  <T> void offload(
      Function<BackupCatalogProvider, T> work,
      Consumer<T> onResult,
      Consumer<RuntimeException> onFailure);

  /** Writes a message to the node's application log. */
  void log(boolean warning, String message);

  default void logInfo(String message) {
    log(/* warning= */ false, message);
  }

  default void logWarning(String message) {
    log(/* warning= */ true, message);
  }

  /**
   * Shows in the cluster's status why the named work is failing. A null reason clears the entry.
   */
  void setFailure(String work, @Nullable String reason);
}
