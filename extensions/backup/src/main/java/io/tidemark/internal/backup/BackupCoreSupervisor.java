package io.tidemark.internal.backup;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.controller.decision.ControllerRejections;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an unexpected exception in {@link BackupCore}, which runs the active controller's backups
 * and restores, from stopping backups permanently. It discards the failed instance and creates a
 * new one after two seconds. The new instance continues from the metadata and the object store, as
 * it would after a controller failover.
 *
 * <p>Invariant: callbacks and responses meant for a discarded instance never reach its replacement.
 * For this purpose, the instances are numbered, and each callback and request ID carries that run
 * number.
 */
public final class BackupCoreSupervisor {
  private static final long RESTART_DELAY_MS = 2_000;

  /**
   * The lower bits of a request ID on the wire hold the core's own ID, and the rest hold the run
   * number.
   */
  private static final int ID_BITS = 36;

  private final BackupSettings settings;
  private final BackupPort port;
  private final Consumer<RuntimeException> faultHandler;

  /** The current instance; null before the first input and during the pause after an exception. */
  private @Nullable BackupCore core;

  private long runNumber;
  private long restartAtMs = Long.MIN_VALUE;

  /**
   * The IDs of the requests that were open at the last exception. Their retries fail, so that they
   * cannot crash the new instance too.
   */
  private Set<UUID> failedRequestIds = Set.of();

  /** The error response for the last exception; null before the first. */
  private @Nullable ControllerResponse failureResponse;

  public BackupCoreSupervisor(
      BackupSettings settings, BackupPort port, Consumer<RuntimeException> faultHandler) {
    this.settings = settings;
    this.port = port;
    this.faultHandler = faultHandler;
  }

  /**
   * Wraps a callback so that it is ignored if the current instance has been discarded by the time
   * it runs.
   */
  public <T> Consumer<T> bindToCurrentRun(Consumer<T> callback) {
    long boundRunNumber = runNumber;
    return result -> runSupervised(boundRunNumber, current -> callback.accept(result));
  }

  /**
   * Returns the request ID to send, which combines the run number with the core's own request ID.
   */
  public long wireRequestId(long requestId) {
    return (runNumber << ID_BITS) + requestId;
  }

  /**
   * Passes a replica's response to the core, unless the instance that sent the request has been
   * discarded.
   */
  public void handleResponse(long wireRequestId, ReplicaResponse response) {
    runSupervised(
        wireRequestId >> ID_BITS,
        current -> current.handleResponse(wireRequestId - wireRequestId(0), response));
  }

  /**
   * Passes a client's request to the core, and returns the response. Returns an error if the core
   * throws or is waiting for its restart.
   */
  public ControllerResponse handleRequest(ControllerRequest request) {
    if (failureResponse != null
        && request instanceof ControllerRequest.RunBackupTask it
        && failedRequestIds.contains(it.id())) {
      return failureResponse;
    }
    BackupCore current = startCoreIfDue();
    if (current == null) {
      return request.errorResponse(
          ErrorCode.REQUEST_TIMED_OUT, "backups pause after a failure; try again");
    }
    try {
      return current.handleRequest(request);
    } catch (RuntimeException e) {
      return discardCore(e);
    }
  }

  /**
   * Starts the work that is due. Call this after every input, and every 100 ms unless the core is
   * idle.
   */
  public void step() {
    runSupervised(runNumber, BackupCore::step);
  }

  public boolean isIdle() {
    return core != null && core.isIdle();
  }

  /**
   * Returns the current core, creating it if necessary, or null during the pause after an
   * exception.
   */
  private @Nullable BackupCore startCoreIfDue() {
    if (core == null && port.nowMs() >= restartAtMs) {
      core = new BackupCore(settings, port);
    }
    return core;
  }

  /**
   * Runs an action on the core with the given run number, and discards that core if the action
   * throws. Does nothing if the core is not running.
   */
  private void runSupervised(long expectedRunNumber, Consumer<BackupCore> action) {
    if (expectedRunNumber != runNumber) {
      return;
    }
    BackupCore current = startCoreIfDue();
    if (current != null) {
      try {
        action.accept(current);
      } catch (RuntimeException e) {
        failedRequestIds = current.openRequestIds();
        discardCore(e);
      }
    }
  }

  /**
   * Discards the failed core, schedules its replacement, and returns the error response for its
   * clients.
   */
  private ControllerResponse discardCore(RuntimeException cause) {
    core = null;
    runNumber++;
    restartAtMs = port.nowMs() + RESTART_DELAY_MS;
    failureResponse = ControllerRejections.fromException(cause);
    faultHandler.accept(cause);
    return failureResponse;
  }
}
