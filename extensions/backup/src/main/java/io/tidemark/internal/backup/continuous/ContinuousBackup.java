package io.tidemark.internal.backup.continuous;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.common.BackupProgress;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.catalog.DamagedObjects;
import io.tidemark.internal.backup.context.BackupHealth;
import io.tidemark.internal.backup.context.BackupHealth.ProblemSource;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupResponses;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.backup.ownership.StoreFolderOwnership;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.BackupStatus;
import io.tidemark.internal.protocol.metadata.RestoreState;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the active controller's backups, both periodically and on request. Partition leaders
 * upload their records by themselves, so taking a backup means capturing a consistent set of end
 * offsets in a manifest ({@link ManifestCaptureAttempt}), and storing that manifest once the
 * uploads have caught up ({@link PendingManifestWriter}).
 *
 * <p>It also drives the deletion of old backups, the merging of small objects and the search for
 * corrupt ones. None of this starts unless the cluster owns its folder in the object store ({@link
 * StoreFolderOwnership}), which keeps a cluster that was started from copied disks from overwriting
 * the original's backups.
 */
public final class ContinuousBackup {

  /**
   * While somebody waits for a backup, a new manifest is captured at least this often, because a
   * pending one may never complete if one of its topics is deleted. The urgency also ends this long
   * after the client's last poll, because it costs many requests to the store.
   */
  private static final long URGENT_MS = MINUTES.toMillis(1);

  private final BackupPort port;
  private final ReplicaRequestRounds rounds;
  private final BackupSettings settings;
  private final BooleanSupplier mayExpire;
  private final BackupHealth health;
  private final StoreFolderOwnership ownership;
  private final PendingManifestWriter manifestWriter;
  private final BackupExpiry expiry;
  private final ObjectMergeScheduler merges;
  private final BackupScrubber scrubber;
  private final ManifestCaptureAttempt.AttemptHistory history =
      new ManifestCaptureAttempt.AttemptHistory();

  /**
   * Whether, at the last step, an operator had finished a restore, but no backup had recorded that
   * yet.
   */
  private boolean wasFinishUnsaved;

  private boolean capturing;
  private long nextCaptureMs;

  /** The sequence number of the latest attempt to capture a manifest. */
  private long attempts;

  /** The first attempt that can satisfy the latest request for an urgent backup. */
  private long awaitedAttempt;

  private long urgentUntilMs;
  private Supplier<@Nullable String> urgentFailure = () -> null;

  public ContinuousBackup(
      BackupPort port,
      ReplicaRequestRounds rounds,
      BackupSettings settings,
      BooleanSupplier mayExpire) {
    this.port = port;
    this.rounds = rounds;
    this.settings = settings;
    this.mayExpire = mayExpire;
    this.health = new BackupHealth(port, settings);
    this.ownership = new StoreFolderOwnership(port, settings, health);
    this.manifestWriter = new PendingManifestWriter(port, rounds, settings, health);
    this.expiry = new BackupExpiry(port, settings, health);
    this.merges =
        new ObjectMergeScheduler(port, settings, health, it -> handleLosses(List.of(it), () -> {}));
    this.scrubber = new BackupScrubber(port, settings, health, this::reportLossAndRepair);
    // Delay the first backup, because a new controller usually has partition leaders to elect
    // first.
    this.nextCaptureMs = port.nowMs() + Math.min(settings.intervalMs(), settings.timeoutMs());
  }

  /**
   * Starts a backup now, which lists all objects that it needs. The returned supplier gives the
   * current response each time the client polls.
   */
  public Supplier<ControllerResponse> takeBackup() {
    return takeBackupChecking(port.image().partitions().keySet());
  }

  /** Like {@link #takeBackup}, but lists only the new objects of partitions other than these. */
  public Supplier<ControllerResponse> takeBackupChecking(Collection<PartitionId> partitions) {
    if (!settings.enabled()) {
      return () ->
          new ControllerResponse.Failed(ErrorCode.INVALID_CONFIG, BackupSettings.NO_STORE_MESSAGE);
    }
    requestUrgentBackup();
    manifestWriter.requireFullListingOf(partitions);
    merges.handleBackupRequested();
    long attempt = awaitedAttempt;
    Supplier<@Nullable String> failure = health.nextFailure();
    return () -> {
      urgentUntilMs = port.nowMs() + URGENT_MS;
      if (manifestWriter.lastCompletedAttempt() >= attempt) {
        BackupManifest manifest =
            requireNonNull(manifestWriter.lastBackup(), "a completed attempt leaves its manifest");
        return BackupResponses.done(manifest, manifest.partitions().size());
      }
      String reason = failure.get();
      if (reason != null) {
        return new ControllerResponse.Failed(ErrorCode.KAFKA_STORAGE_ERROR, reason);
      }
      if (!ownership.isOwner()) {
        return BackupResponses.running(
            new BackupProgress(
                "checking that no other cluster writes to the store",
                /* done= */ 0,
                /* total= */ 0));
      }
      return BackupResponses.running(manifestWriter.progress());
    };
  }

  /**
   * Makes the next backup due at once, and marks it as urgent, so that leaders are asked to upload
   * ahead of their schedule.
   */
  private void requestUrgentBackup() {
    awaitedAttempt = attempts + 1;
    nextCaptureMs = port.nowMs();
    urgentUntilMs = port.nowMs() + URGENT_MS;
    urgentFailure = health.nextFailure();
    manifestWriter.showStep("asking the leaders");
  }

  /**
   * Returns whether an urgent backup is outstanding. A failure ends the urgency, so that a failing
   * store is not polled at the higher rate.
   */
  private boolean isUrgent() {
    return awaitedAttempt > manifestWriter.lastCompletedAttempt()
        && port.nowMs() < urgentUntilMs
        && urgentFailure.get() == null;
  }

  /**
   * Reports a missing or corrupt object, and starts an urgent backup. The problem stays in the
   * status until a new backup has found all of its objects.
   */
  private void reportLossAndRepair(String reason) {
    health.setProblem(ProblemSource.LAST_BACKUP, reason);
    requestUrgentBackup();
    manifestWriter.requireFullListingUntil(awaitedAttempt);
  }

  /**
   * Handles missing or corrupt objects that a reader has found. If they are in this cluster's own
   * folder, it records the damage and starts a new backup to repair it.
   *
   * @param done runs after the attempt to record the damage, or at once if there is nothing to
   *     record
   */
  public void handleLosses(List<ObjectStoreException> losses, Runnable done) {
    UUID cluster = port.image().clusterId();
    String reason =
        losses.stream()
            .map(Throwable::getMessage)
            .filter(it -> it.contains(cluster + "/"))
            .findFirst()
            .orElse(null);
    if (cluster == null || reason == null || !ownership.isOwner()) {
      done.run();
      return;
    }
    port.offload(
        catalogs ->
            losses.stream()
                .flatMap(loss -> loss.damagedObjectName(cluster).stream())
                .filter(new DamagedObjects(catalogs.catalogAt("").store(), cluster)::checkAndRecord)
                .toList(),
        damaged -> {
          reportLossAndRepair(reason);
          done.run();
        },
        failure -> {
          health.setProblem(ProblemSource.SCRUB, reason);
          done.run();
        });
  }

  public boolean isIdle() {
    return !settings.enabled() && health.isReported();
  }

  /**
   * Returns the newest backup, or null if this controller has not completed one or the cluster does
   * not own its folder in the store.
   */
  public @Nullable BackupManifest lastBackup() {
    return manifestWriter.lastCompletedAttempt() > 0 && ownership.isOwner()
        ? manifestWriter.lastBackup()
        : null;
  }

  /** Returns whether expired backups are being deleted right now. */
  public boolean isExpiring() {
    return expiry.isRunning();
  }

  /**
   * Renews the ownership of the store's folder and, if the cluster owns it, starts the backups and
   * maintenance tasks that are due.
   */
  public void step() {
    health.step();
    if (settings.enabled()) {
      ownership.step();
    }
    if (!ownership.isOwner()) {
      // The folder may be emptied while this cluster does not own it, so the next backup must not
      // assume that earlier objects still exist.
      manifestWriter.requireFullListingUntil(attempts + 1);
      return;
    }
    boolean isFinishUnsaved =
        manifestWriter.lastBackup() != null
            && manifestWriter.lastBackup().metadata().backups().origin().paused()
            && !port.image().backups().origin().paused();
    if (isFinishUnsaved && !wasFinishUnsaved) {
      // The operator has just finished the restore. Until a backup records that, another
      // restore would not recognize this cluster as the successor of the original.
      requestUrgentBackup();
    }
    wasFinishUnsaved = isFinishUnsaved;
    RestoreState restore = port.image().backups().restore();
    if (!capturing
        && port.nowMs() >= nextCaptureMs
        && !port.image().backups().isClosedForRestore()
        && !(restore.running() && restore.coversWholeCluster())) {
      captureManifest();
    }
    manifestWriter.step(isUrgent() ? awaitedAttempt : Long.MAX_VALUE);
    if (manifestWriter.lastBackup() != null) {
      scrubber.step(manifestWriter.lastBackup());
    }
    if (lastBackup() != null && ownership.mayDelete() && mayExpire.getAsBoolean()) {
      expiry.step(lastBackup());
    }
    if (lastBackup() != null && ownership.mayDelete()) {
      merges.step(expiry.oldest(), lastBackup());
    }
  }

  private void captureManifest() {
    BackupStatus status = health.status();
    if (attempts == 0 && (status.lastCompleteMs() == 0 || !status.problem().isEmpty())) {
      // The cluster is not healthy until this backup is complete.
      requestUrgentBackup();
    }
    long attempt = ++attempts;
    capturing = true;
    nextCaptureMs =
        port.nowMs() + Math.min(settings.intervalMs(), isUrgent() ? URGENT_MS : Long.MAX_VALUE);
    new ManifestCaptureAttempt(port, rounds, settings, history, this::handleCaptureFailure)
        .start(
            ownership::clusterTimeMs,
            (manifest, commitPauseMs) ->
                handleCapturedManifest(new PendingManifest(manifest, attempt, commitPauseMs)));
  }

  /**
   * Schedules a retry with exponential backoff, up to the backup interval, because each attempt may
   * delay commits.
   */
  private void handleCaptureFailure(String reason) {
    capturing = false;
    captureWithin(settings.commitPauseMs() << Math.min(history.failures(), isUrgent() ? 3 : 16));
    manifestWriter.showStep("retrying, because " + reason);
    if (history.failures() > 3) {
      health.setProblem(ProblemSource.CAPTURE, "no backup can be taken: " + reason);
    }
  }

  /**
   * Queues a captured manifest until its records are uploaded. If it omits unavailable partitions,
   * the next attempt is brought forward.
   */
  private void handleCapturedManifest(PendingManifest manifest) {
    capturing = false;
    health.clearProblem(ProblemSource.CAPTURE);
    manifestWriter.add(manifest);
    if (!manifest.unavailable.isEmpty()) {
      captureWithin(isUrgent() ? 5 * settings.timeoutMs() : URGENT_MS);
    }
  }

  /** Makes the next attempt to capture a manifest start after this delay at the latest. */
  private void captureWithin(long delayMs) {
    nextCaptureMs = Math.min(nextCaptureMs, port.nowMs() + delayMs);
  }
}
