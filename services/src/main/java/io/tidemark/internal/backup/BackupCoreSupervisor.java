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
  private static final long PAUSE_MS = 2_000;

  /**
   * The lower bits of a request ID on the wire hold the core's own ID, and the rest hold the run
   * number.
   */
  private static final int ID_BITS = 36;

  private final BackupSettings settings;
  private final BackupPort port;
  private final Consumer<RuntimeException> faults;

  /** The current instance; null before the first input and during the pause after an exception. */
  private BackupCore core;

  private long run;
  private long resumeAt = Long.MIN_VALUE;

  /**
   * The IDs of the requests that were open at the last exception. Their retries fail, so that they
   * cannot crash the new instance too.
   */
  private Set<UUID> failedCalls = Set.of();

  private ControllerResponse failure;

  public BackupCoreSupervisor(
      BackupSettings settings, BackupPort port, Consumer<RuntimeException> faults) {
    this.settings = settings;
    this.port = port;
    this.faults = faults;
  }

  /**
   * Wraps a callback so that it is ignored if the current instance has been discarded by the time
   * it runs.
   */
  public <T> Consumer<T> bound(Consumer<T> callback) {
    long own = run;
    return result -> input(own, () -> callback.accept(result));
  }

  /**
   * Returns the request ID to send, which combines the run number with the core's own request ID.
   */
  public long sentId(long requestId) {
    return (run << ID_BITS) + requestId;
  }

  public void answered(long sentId, ReplicaResponse response) {
    input(sentId >> ID_BITS, () -> core.answered(sentId - sentId(0), response));
  }

  public ControllerResponse asked(ControllerRequest request) {
    if (request instanceof ControllerRequest.RunBackupTask it && failedCalls.contains(it.id())) {
      return failure;
    }
    if (!resume()) {
      return request.refused(
          ErrorCode.REQUEST_TIMED_OUT, "backups pause after a failure; try again");
    }
    try {
      return core.asked(request);
    } catch (RuntimeException e) {
      end(e);
      return failure;
    }
  }

  /**
   * Starts the work that is due. Call this after every input, and every 100 ms unless the core is
   * idle.
   */
  public void step() {
    input(run, () -> core.step());
  }

  public boolean isIdle() {
    return core != null && core.isIdle();
  }

  private boolean resume() {
    if (core == null && port.nowMs() >= resumeAt) {
      core = new BackupCore(settings, port);
    }
    return core != null;
  }

  private void input(long ofRun, Runnable action) {
    if (ofRun == run && resume()) {
      try {
        action.run();
      } catch (RuntimeException e) {
        failedCalls = core.openCalls();
        end(e);
      }
    }
  }

  private void end(RuntimeException cause) {
    core = null;
    run++;
    resumeAt = port.nowMs() + PAUSE_MS;
    failure = ControllerRejections.after(cause);
    faults.accept(cause);
  }
}
