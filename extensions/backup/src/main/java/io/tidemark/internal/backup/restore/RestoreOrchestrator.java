package io.tidemark.internal.backup.restore;

import io.tidemark.common.BackupProgress;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupResponses;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.backup.decision.BackupChanges;
import io.tidemark.internal.backup.ownership.ClusterLineage;
import io.tidemark.internal.controller.decision.MetadataDecision;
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
import org.jspecify.annotations.Nullable;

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

  private static final int MAX_REQUESTS = 32;

  private record RestorePlan(SelectedBackup selected, RestoreOrigin origin) {}

  private record TaskRequest(UUID id, BackupTask task) {}

  private record RejectedRequest(UUID id, ControllerResponse response) {}

  private final BackupPort port;
  private final ReplicaRequestRounds rounds;
  private final BackupSettings settings;
  private final SourceBackupPin pin;

  /** The most recent requests that have waited for a restore, and whether it was cancelled. */
  private final Map<UUID, Boolean> cancelledByRequestId = new LinkedHashMap<>();

  private final List<Consumer<ControllerResponse>> cancelCallbacks = new ArrayList<>();
  private boolean busy;
  private long nextStepMs;

  private boolean hasRemindedToFinish;

  /** The request whose restore has not begun yet; null for none. */
  private @Nullable TaskRequest pendingRequest;

  /** The last rejected request, whose client gets the error when it polls again; null for none. */
  private @Nullable RejectedRequest lastRejected;

  /** The manifest of the backup that is being restored; null until it has been read. */
  private @Nullable BackupManifest manifest;

  private @Nullable RestoreProgressTracker progressTracker;
  private String stepDescription = "";

  /**
   * Whether {@link #stepDescription} describes a failure that is being retried, rather than
   * progress.
   */
  private boolean retrying;

  /** The error message about a missing or corrupt object that blocks the restore, or null. */
  private @Nullable String lossMessage;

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
    return !hasWork() && pin.isIdle() && cancelCallbacks.isEmpty();
  }

  /** Returns the IDs of the most recent restore requests. */
  public Set<UUID> openRequestIds() {
    return cancelledByRequestId.keySet();
  }

  private boolean hasWork() {
    return pendingRequest != null || busy || (state().running() && !state().cancelled());
  }

  /**
   * Cancels the restore. The returned supplier gives the current response each time the client
   * polls.
   */
  public Supplier<ControllerResponse> cancel() {
    ControllerResponse[] currentResponse = {
      BackupResponses.running(new BackupProgress("cancelling", 0, 0))
    };
    if (cancelCallbacks.size() == MAX_REQUESTS) {
      cancelCallbacks.remove(0);
    }
    cancelCallbacks.add(
        response ->
            currentResponse[0] =
                response instanceof ControllerResponse.Failed
                    ? response
                    : BackupResponses.done(List.of(), 0));
    return () -> currentResponse[0];
  }

  /**
   * Commits the cancellation, and responds to the clients that requested it. This runs only between
   * two steps of the restore, so that none of its metadata changes can follow the cancellation.
   */
  private void commitCancellation() {
    boolean wasRunning = hasWork();
    busy = true;
    port.submitChange(
        BackupChanges.cancelRestore(),
        response -> {
          if (wasRunning && !(response instanceof ControllerResponse.Failed)) {
            cancelledByRequestId.replaceAll((id, before) -> true);
            pendingRequest = null;
            lossMessage = null;
          }
          cancelCallbacks.forEach(it -> it.accept(response));
          cancelCallbacks.clear();
          scheduleNextStep("", 0);
        });
  }

  /** Returns why the running restore makes no progress, or null if nothing blocks it. */
  @Nullable String problem() {
    return lossMessage == null && retrying ? stepDescription : lossMessage;
  }

  /**
   * Accepts a request for a restore, or returns that restore's progress or result if the client is
   * polling. Rejects the request while another restore is running.
   */
  public ControllerResponse handleRequest(UUID requestId, BackupTask task) {
    RestoreState state = state();
    if (lastRejected != null && lastRejected.id().equals(requestId)) {
      return lastRejected.response();
    }
    if (state.cancelled() || cancelledByRequestId.computeIfAbsent(requestId, it -> false)) {
      return new ControllerResponse.Failed(
          ErrorCode.INVALID_REQUEST,
          state.cancelled() ? RestoreState.CANCELLED_TEXT : "the restore was cancelled");
    }
    if (cancelledByRequestId.size() > MAX_REQUESTS) {
      cancelledByRequestId.remove(cancelledByRequestId.keySet().iterator().next());
    }
    if (matchesRestore(task, state) && !state.running()) {
      return progressTracker == null || manifest == null
          ? BackupResponses.done(List.of(state.backup()), 0)
          : BackupResponses.done(manifest, progressTracker.progress("").total());
    }
    if (matchesRestore(task, state) && lossMessage != null) {
      return new ControllerResponse.Failed(
          ErrorCode.KAFKA_STORAGE_ERROR,
          lossMessage
              + ". The restore continues when the object is back; repeat this request to wait for it, or cancel it");
    }
    if (isOtherRestoreActive(task, state)) {
      return new ControllerResponse.Failed(
          ErrorCode.INVALID_REQUEST, "another restore is running; wait for its end, or cancel it");
    }
    if (!state.running()) {
      if (pendingRequest == null) {
        stepDescription = "looking for the backup";
        retrying = false;
      }
      pendingRequest = new TaskRequest(requestId, task);
    }
    return BackupResponses.running(
        state.phase() == Phase.FILLING && progressTracker != null
            ? progressTracker.progress(stepDescription)
            : new BackupProgress(stepDescription, 0, 0));
  }

  private boolean isOtherRestoreActive(BackupTask task, RestoreState state) {
    if (state.running()) {
      return !matchesRestore(task, state);
    }
    return pendingRequest != null && !pendingRequest.task().equals(task);
  }

  /**
   * Returns whether the running or finished restore in the metadata is the one that the task asks
   * for.
   */
  private boolean matchesRestore(BackupTask task, RestoreState state) {
    return state.phase() != Phase.NONE
        && state.url().equals(task.url())
        && state.askedMs() == task.timeMs()
        && (task.clusterId() == null || task.clusterId().equals(state.backup().clusterId()))
        && state.copy().topic().equals(task.topic())
        && state.copy().newName().equals(task.newName())
        && (state.coversWholeCluster() || isRestoredTopic(task.newName()));
  }

  private boolean isRestoredTopic(String name) {
    TopicImage topic = port.image().topicsByName().get(name);
    return topic != null && port.image().backups().restoredTopics().containsKey(topic.id());
  }

  /**
   * Reminds the operator to finish the restore. Each new controller logs this once, because a
   * cluster with paused side effects otherwise appears to work normally.
   */
  private void remindToFinish() {
    if (!hasRemindedToFinish && !state().running() && port.image().backups().origin().paused()) {
      hasRemindedToFinish = true;
      port.logWarning(
          "This cluster was restored or forked, so its consumers, timers, jobs and leader elections are paused. To resume them, check the data, make sure that the original cluster cannot do the same work, and run 'tidemark restore --finish'");
    }
  }

  /**
   * Starts the next step of the restore, according to its phase in the metadata, unless a step is
   * still in progress.
   */
  public void step() {
    remindToFinish();
    RestoreState state = state();
    if (!busy && !cancelCallbacks.isEmpty()) {
      commitCancellation();
    }
    if (!pin.step(state.running() ? !state.cancelled() : busy)
        || !hasWork()
        || busy
        || port.nowMs() < nextStepMs
        || port.image().clusterId() == null) {
      return;
    }
    busy = true;
    if (!state.running()) {
      selectBackup(requirePendingRequest());
      return;
    }
    pendingRequest = null;
    if (manifest == null) {
      port.offload(
          catalogs -> catalogs.manifestOf(state),
          this::handleManifestRead,
          this::handleStoreFailure);
    } else if (state.phase() == Phase.CHECKING) {
      BackupManifest source = manifest;
      checkClusterIsEmpty(
          /* sealed= */ true,
          data -> submitChange(BackupChanges.completeEmptinessCheck(source, data == null)));
    } else if (state.phase() == Phase.CREATING) {
      submitChange(BackupChanges.restoreNextBatch(manifest, port.voterCount()));
    } else if (port.image().backups().restoredTopics().containsValue(true)) {
      if (progressTracker == null) {
        progressTracker = new RestoreProgressTracker(port, rounds, settings, manifest);
      }
      progressTracker.poll(this::handlePollResult);
    } else {
      port.logInfo(
          "The backup of %s of cluster %s is restored"
              .formatted(state.backup().time(), state.backup().clusterId()));
      if (!manifest.older().isEmpty()) {
        port.logWarning("In the restored backup, " + manifest.describeOlderPartitions());
      }
      submitChange(BackupChanges.markRestoreOpen());
    }
  }

  private TaskRequest requirePendingRequest() {
    if (pendingRequest == null) {
      throw new IllegalStateException(
          "a request stays pending until its restore begins or is rejected");
    }
    return pendingRequest;
  }

  /**
   * Selects the backup for a request in the background, protects it from expiry, and then begins
   * the restore.
   */
  private void selectBackup(TaskRequest request) {
    UUID ownClusterId = port.image().requireClusterId();
    progressTracker = null;
    lossMessage = null;
    ControllerResponse rejection =
        request.task().topic().isEmpty() ? BackupChanges.checkClusterIsUnused(port.image()) : null;
    if (rejection != null) {
      rejectPendingRequest(rejection);
      return;
    }
    long wallClockMs = port.wallClockMs();
    port.offload(
        catalogs -> {
          SelectedBackup selected = SelectedBackup.select(request.task(), ownClusterId, catalogs);
          if (!selected.restore().coversWholeCluster()) {
            return new RestorePlan(selected, RestoreOrigin.NONE);
          }
          ClusterLineage lineage =
              ClusterLineage.readFrom(
                  catalogs.catalogAt(request.task().url()), /* skipsUnreadable= */ true);
          return new RestorePlan(selected, lineage.originOf(selected.manifest(), wallClockMs));
        },
        plan ->
            pin.acquire(
                plan.selected().restore(),
                () -> beginRestore(request, plan),
                this::rejectPendingRequest),
        this::rejectPendingRequest);
  }

  /**
   * Records the start of the restore in the metadata. The restore of a whole cluster is rejected if
   * this cluster already has data.
   */
  private void beginRestore(TaskRequest request, RestorePlan plan) {
    SelectedBackup selected = plan.selected();
    manifest = selected.manifest();
    if (!selected.restore().coversWholeCluster()) {
      submitChange(
          BackupChanges.beginTopicRestore(
              manifest, selected.restore(), request.id(), port.voterCount()));
      return;
    }
    // This first check keeps a mistaken request from stopping the writes of a cluster in use.
    checkClusterIsEmpty(
        /* sealed= */ false,
        data -> {
          if (data == null) {
            submitChange(
                BackupChanges.beginClusterRestore(
                    selected.manifest(), selected.restore(), plan.origin()));
          } else {
            rejectPendingRequest(BackupChanges.rejectUsedCluster(data));
          }
        });
  }

  /**
   * Runs an {@link EmptyClusterCheck}, and schedules a retry if it is inconclusive.
   *
   * @param sealed whether all leaders must already reject writes
   * @param onResult receives a description of the data that was found, or null if the cluster is
   *     empty
   */
  private void checkClusterIsEmpty(boolean sealed, Consumer<@Nullable String> onResult) {
    new EmptyClusterCheck(
            port.image(),
            sealed,
            onResult,
            reason ->
                scheduleNextStep(
                    "checking that the cluster is empty; " + reason, settings.commitPauseMs()))
        .start(rounds, settings.timeoutMs());
  }

  /**
   * Submits a metadata change to the controller. A failure is retried, unless it is permanent and
   * the restore has not begun, in which case the request is rejected.
   */
  private void submitChange(MetadataDecision decision) {
    port.submitChange(
        decision,
        response -> {
          if (!(response instanceof ControllerResponse.Failed failed)) {
            pendingRequest = null;
            scheduleNextStep("creating the topics", 0);
          } else if (pendingRequest != null && !failed.error().isRetriable()) {
            rejectPendingRequest(failed);
          } else {
            retryLater("waiting, because " + failed.message(), settings.commitPauseMs());
          }
        });
  }

  private void rejectPendingRequest(RuntimeException failure) {
    rejectPendingRequest(BackupResponses.failed(failure));
  }

  private void rejectPendingRequest(ControllerResponse response) {
    lastRejected = new RejectedRequest(requirePendingRequest().id(), response);
    pendingRequest = null;
    manifest = null;
    busy = false;
  }

  private void handleManifestRead(BackupManifest loaded) {
    manifest = loaded;
    lossMessage = null;
    busy = false;
  }

  /**
   * Schedules another attempt to read the manifest. Waiting clients get an error, unless the
   * failure may be temporary.
   */
  private void handleStoreFailure(RuntimeException failure) {
    lossMessage =
        failure instanceof ObjectStoreException it && !it.isMissingOrDamaged()
            ? null
            : failure.getMessage();
    retryLater("retrying, because " + failure.getMessage(), settings.timeoutMs());
  }

  private void handlePollResult(RestoreProgressTracker.PollResult poll) {
    lossMessage = poll.lossMessage();
    scheduleNextStep(poll.step(), poll.pauseMs());
    retrying = poll.retrying();
  }

  private void retryLater(String reason, long delayMs) {
    scheduleNextStep(reason, delayMs);
    retrying = true;
  }

  /**
   * Ends the current step, shows the given text as the restore's progress, and schedules the next
   * step.
   */
  private void scheduleNextStep(String reason, long delayMs) {
    retrying = false;
    stepDescription = BackupResponses.truncate(reason);
    nextStepMs = port.nowMs() + delayMs;
    busy = false;
  }
}
