package io.tidemark.internal.backup.restore;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.BackupProgress;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupResponses;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.backup.ownership.ClusterLineage;
import io.tidemark.internal.catalog.BackupManifest;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.controller.recovery.BackupChanges;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.metadata.RestoreState.Phase;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs the restore of a whole cluster or a single topic from a backup, on the active controller. It
 * selects the backup, checks that no data would be overwritten, and creates the topics without
 * leaders. It then waits for the replicas to download their records from the object store, and lets
 * leaders be elected. Only one restore runs at a time.
 *
 * <p>All progress is in the metadata and in the replicas' logs, so the next controller continues
 * after a failover, even if the requesting client is gone.
 */
public final class RestoreOrchestrator {

  private static final int MAX_CALLS = 32;

  private record Chosen(SelectedBackup choice, RestoreOrigin origin) {}

  private record TaskRequest(UUID id, BackupTask task) {}

  private record RejectedRequest(UUID id, ControllerResponse response) {}

  private final BackupPort port;
  private final ReplicaRequestRounds rounds;
  private final BackupSettings settings;
  private final SourceBackupPin pin;

  /** The most recent requests that have waited for a restore, and whether it was cancelled. */
  private final Map<UUID, Boolean> waiting = new LinkedHashMap<>();

  private final List<Consumer<ControllerResponse>> cancels = new ArrayList<>();
  private boolean busy;
  private long stepAt;

  private boolean hasAskedToFinish;

  /** The request whose restore has not begun yet; null for none. */
  private @Nullable TaskRequest pendingRequest;

  /** The last rejected request, whose client gets the error when it polls again; null for none. */
  private @Nullable RejectedRequest refused;
  /** The manifest of the backup that is being restored; null until it has been read. */
  private @Nullable BackupManifest manifest;
  private @Nullable RestoreProgressTracker progressTracker;
  private String step = "";

  /** Whether {@link #step} describes a failure that is being retried, rather than progress. */
  private boolean retrying;

  /** The error message about a missing or corrupt object that blocks the restore, or null. */
  private @Nullable String lostObject;

  public RestoreOrchestrator(
      BackupPort port, ReplicaRequestRounds rounds, BackupSettings settings) {
    this.port = port;
    this.rounds = rounds;
    this.settings = settings;
    this.pin = new SourceBackupPin(port, settings);
  }

  private RestoreState state() {
    return port.image().backups().restore();
  }

  public boolean isIdle() {
    return !hasWork() && pin.isIdle() && cancels.isEmpty();
  }

  /** Returns the IDs of the most recent restore requests. */
  public Set<UUID> openCalls() {
    return waiting.keySet();
  }

  private boolean hasWork() {
    return pendingRequest != null || busy || (state().running() && !state().cancelled());
  }

  /**
   * Cancels the restore. The returned supplier gives the current response each time the client
   * polls.
   */
  public Supplier<ControllerResponse> cancel() {
    ControllerResponse[] answer = {BackupResponses.running(new BackupProgress("cancelling", 0, 0))};
    if (cancels.size() == MAX_CALLS) {
      cancels.remove(0);
    }
    cancels.add(
        response ->
            answer[0] =
                response instanceof ControllerResponse.Failed
                    ? response
                    : BackupResponses.done(List.of(), 0));
    return () -> answer[0];
  }

  /** Commits the cancellation, and responds to the clients that requested it. This runs only between two steps of the restore, so that none of its metadata changes can follow the cancellation. */
  private void cancelNow() {
    boolean wasRunning = hasWork();
    busy = true;
    port.decide(
        BackupChanges.cancel(),
        answer -> {
          if (wasRunning && !(answer instanceof ControllerResponse.Failed)) {
            waiting.replaceAll((id, before) -> true);
            pendingRequest = null;
            lostObject = null;
          }
          cancels.forEach(it -> it.accept(answer));
          cancels.clear();
          pause("", 0);
        });
  }

  /** Returns why the running restore makes no progress, or null if nothing blocks it. */
  @Nullable String problem() {
    return lostObject == null && retrying ? step : lostObject;
  }

  /** Accepts a request for a restore, or returns that restore's progress or result if the client is polling. Rejects the request while another restore is running. */
  public ControllerResponse answer(UUID id, BackupTask task) {
    RestoreState state = state();
    if (refused != null && refused.id().equals(id)) {
      return refused.response();
    }
    if (state.cancelled() || waiting.computeIfAbsent(id, it -> false)) {
      return new ControllerResponse.Failed(
          ErrorCode.INVALID_REQUEST,
          state.cancelled() ? RestoreState.CANCELLED_TEXT : "the restore was cancelled");
    }
    if (waiting.size() > MAX_CALLS) {
      waiting.remove(waiting.keySet().iterator().next());
    }
    if (isFor(task, state) && !state.running()) {
      return progressTracker == null || manifest == null
          ? BackupResponses.done(List.of(state.backup()), 0)
          : BackupResponses.done(manifest, progressTracker.progress("").total());
    }
    if (isFor(task, state) && lostObject != null) {
      return new ControllerResponse.Failed(
          ErrorCode.KAFKA_STORAGE_ERROR,
          lostObject
              + ". The restore continues when the object is back; repeat this request to wait for it, or cancel it");
    }
    if (isOtherRestoreActive(task, state)) {
      return new ControllerResponse.Failed(
          ErrorCode.INVALID_REQUEST, "another restore is running; wait for its end, or cancel it");
    }
    if (!state.running()) {
      if (pendingRequest == null) {
        step = "looking for the backup";
        retrying = false;
      }
      pendingRequest = new TaskRequest(id, task);
    }
    return BackupResponses.running(
        state.phase() == Phase.FILLING && progressTracker != null
            ? progressTracker.progress(step)
            : new BackupProgress(step, 0, 0));
  }

  private boolean isOtherRestoreActive(BackupTask task, RestoreState state) {
if (state.running()) { return !isFor(task, state); }
return pendingRequest != null && !pendingRequest.task().equals(task); }

/** Returns whether the running or finished restore in the metadata is the one that the task asks for. */
private boolean isFor(BackupTask task, RestoreState state) {
    return state.phase() != Phase.NONE
        && state.url().equals(task.url())
        && state.askedMs() == task.timeMs()
        && (task.clusterId() == null || task.clusterId().equals(state.backup().clusterId()))
        && state.copy().topic().equals(task.topic())
        && state.copy().newName().equals(task.newName())
        && (state.whole() || hasRestored(task.newName()));
  }

  private boolean hasRestored(String name) {
    TopicImage topic = port.image().topicsByName().get(name);
    return topic != null && port.image().backups().topics().containsKey(topic.id());
  }

  /**
   * Reminds the operator to finish the restore. Each new controller logs this once, because a
   * cluster with paused side effects otherwise appears to work normally.
   */
  private void askToFinish() {
    if (!hasAskedToFinish && !state().running() && port.image().backups().origin().paused()) {
      hasAskedToFinish = true;
      port.logWarning(
          "This cluster was restored or forked, so its timers, external calls, jobs, outboxes, projections and leader elections are paused. To resume them, check the data, make sure that the original cluster cannot do the same work, and run 'tidemark restore --finish'");
    }
  }

  /** Starts the next step of the restore, according to its phase in the metadata, unless a step is still in progress. */
  public void step() {
    askToFinish();
    RestoreState state = state();
    if (!busy && !cancels.isEmpty()) {
      cancelNow();
    }
    if (!pin.step(state.running() ? !state.cancelled() : busy)
        || !hasWork()
        || busy
        || port.nowMs() < stepAt
        || port.image().clusterId() == null) {
      return;
    }
    busy = true;
    if (!state.running()) {
      begin(requirePendingRequest());
      return;
    }
    pendingRequest = null;
    if (manifest == null) {
      port.offload(catalogs -> catalogs.cutOf(state), this::read, this::storeFailed);
    } else if (state.phase() == Phase.CHECKING) {
      BackupManifest source = manifest;
check(/* sealed= */ true, data -> decide(BackupChanges.checked(source, data == null)));
    } else if (state.phase() == Phase.CREATING) {
      decide(BackupChanges.create(manifest, port.voters()));
    } else if (port.image().backups().topics().containsValue(true)) {
      if (progressTracker == null) { progressTracker = new RestoreProgressTracker(port, rounds, settings, manifest); }
      progressTracker.step(this::polled);
    } else {
      port.logInfo(
          "The backup of %s of cluster %s is restored"
              .formatted(state.backup().time(), state.backup().clusterId()));
      if (!manifest.older().isEmpty()) {
        port.logWarning( "In the restored backup, " + manifest.olderText());
      }
      decide(BackupChanges.opened());
    }
  }

  private TaskRequest requirePendingRequest() {
if (pendingRequest == null) { throw new IllegalStateException("a request stays pending until its restore begins or is rejected"); }
return pendingRequest; }

/** Selects the backup for a request in the background, protects it from expiry, and then begins the restore. */
private void begin(TaskRequest call) { UUID own = port.image().requireClusterId();
    progressTracker = null;
    lostObject = null;
    ControllerResponse refusal =
        call.task().topic().isEmpty() ? BackupChanges.refuseRestore(port.image()) : null;
    if (refusal != null) {
      refuse(refusal);
      return;
    }
    long now = port.wallClockMs();
    port.offload(
        catalogs -> {
          SelectedBackup selected =
              SelectedBackup.of(call.task(), own, settings.enabled(), catalogs);
          if (!selected.restore().whole()) { return new Chosen(selected, RestoreOrigin.NONE); }
ClusterLineage lineage = ClusterLineage.in(catalogs.at(call.task().url()), /* skipsUnreadable= */ true);
return new Chosen(selected, lineage.originOf(selected.manifest(), now));
        },
        chosen -> pin.begin(chosen.choice().restore(), () -> begin(call, chosen), this::refuse),
        this::refuse);
  }

  /** Records the start of the restore in the metadata. The restore of a whole cluster is rejected if this cluster already has data. */
  private void begin(TaskRequest call, Chosen chosen) {
    SelectedBackup choice = chosen.choice();
    manifest = choice.manifest();
    if (!choice.restore().whole()) {
      decide(BackupChanges.copy(manifest, choice.restore(), call.id(), port.voters()));
      return;
    }
    // This first check keeps a mistaken request from stopping the writes of a cluster in use.
    check(/* sealed= */ false,
        data -> {
          if (data == null) {
            decide(BackupChanges.seal(choice.manifest(), choice.restore(), chosen.origin()));
          } else {
            refuse(BackupChanges.notEmpty(data));
          }
        });
  }

  /**
   * Runs an {@link EmptyClusterCheck}, and schedules a retry if it is inconclusive.
   *
   * @param sealed whether all leaders must already reject writes
   * @param found receives a description of the data that was found, or null if the cluster is empty
   */
  private void check(boolean sealed, Consumer<@Nullable String> found) {
    new EmptyClusterCheck(
            port.image(),
            sealed,
            found,
            why -> pause("checking that the cluster is empty; " + why, settings.holdMs()))
        .start(rounds, settings.timeoutMs());
  }

  /** Submits a metadata change to the controller. A failure is retried, unless it is permanent and the restore has not begun, in which case the request is rejected. */
  private void decide(MetadataDecision decision) {
    port.decide(
        decision,
        answer -> {
          if (!(answer instanceof ControllerResponse.Failed failed)) {
            pendingRequest = null;
            pause("creating the topics", 0);
          } else if (pendingRequest != null && !failed.error().isRetriable()) {
            refuse(failed);
          } else {
            retryLater("waiting, because " + failed.message(), settings.holdMs());
          }
        });
  }

  private void refuse(RuntimeException failure) {
    refuse(BackupResponses.failed(failure));
  }

  private void refuse(ControllerResponse response) {
    refused = new RejectedRequest(requirePendingRequest().id(), response);
    pendingRequest = null;
    manifest = null;
    busy = false;
  }

  private void read(BackupManifest found) {
    manifest = found;
    lostObject = null;
    busy = false;
  }

  /** Schedules another attempt to read the manifest. Waiting clients get an error, unless the failure may be temporary. */
  private void storeFailed(RuntimeException failure) {
    lostObject =
        failure instanceof ObjectStoreException it && !it.isLost() ? null : failure.getMessage();
    retryLater("retrying, because " + failure.getMessage(), settings.timeoutMs());
  }

  private void polled(RestoreProgressTracker.Poll poll) {
    lostObject = poll.lost();
    pause(poll.step(), poll.pauseMs());
    retrying = poll.retrying();
  }

  private void retryLater(String reason, long ms) {
    pause(reason, ms);
    retrying = true;
  }

  /** Ends the current step, shows the given text as the restore's progress, and schedules the next step. */
  private void pause(String reason, long ms) {
    retrying = false;
    step = BackupResponses.shortened(reason);
    stepAt = port.nowMs() + ms;
    busy = false;
  }
}
