package io.tidemark.internal.backup.continuous;

import io.tidemark.common.BackupProgress;
import io.tidemark.common.BackupStatus;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.context.BackupHealth;
import io.tidemark.internal.backup.context.BackupHealth.ProblemSource;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupResponses;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.backup.ownership.StoreFolderOwnership;
import io.tidemark.internal.catalog.BackupManifest;
import io.tidemark.internal.catalog.DamagedObjects;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.RestoreState;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The continuous backup: it decides when cuts are taken, and lets the other parts take turns. */
public final class ContinuousBackup {

  /**
   * An urgent cut never completes if its topic is deleted, so another one follows. The hurry also
   * ends this long after the last call, because it costs many requests.
   */
  private static final long URGENT_MS = 60_000;

  private final BackupPort port;
  private final ReplicaRequestRounds rounds;
  private final BackupSettings settings;
  private final BooleanSupplier mayExpire;
  private final BackupHealth health;
  private final StoreFolderOwnership owner;
  private final PendingManifestWriter pending;
  private final BackupExpiry expiry;
  private final ObjectMergeScheduler merges;
  private final BackupScrubber scrub;
  private final ManifestCaptureAttempt.AttemptHistory experience =
      new ManifestCaptureAttempt.AttemptHistory();
  private boolean wasFinishUnsaved;
  private boolean cutting;
  private long cutAt;

  /** Numbers of attempts: the last one, and the one that somebody waits for. */
  private long attempts;

  private long wanted;

  private long urgentUntil;
  private Supplier<String> urgentFailure = () -> null;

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
    this.owner = new StoreFolderOwnership(port, settings, health);
    this.pending = new PendingManifestWriter(port, rounds, settings, health);
    this.expiry = new BackupExpiry(port, settings, health);
    this.merges =
        new ObjectMergeScheduler(port, settings, health, it -> suspect(List.of(it), () -> {}));
    this.scrub = new BackupScrubber(port, settings, health, this::lost);
    // A new controller usually has leaders to elect first.
    this.cutAt = port.nowMs() + Math.min(settings.intervalMs(), settings.timeoutMs());
  }

  /** Takes a cut now. The result answers each later request of this call. */
  public Supplier<ControllerResponse> take() {
    if (!settings.enabled()) {
      return () -> new ControllerResponse.Failed(ErrorCode.INVALID_CONFIG, BackupSettings.NO_STORE);
    }
    hurry();
    merges.backupRequested();
    long attempt = wanted;
    Supplier<String> failure = health.nextFailure();
    return () -> {
      urgentUntil = port.nowMs() + URGENT_MS;
      if (pending.completed() >= attempt) {
        return BackupResponses.done(pending.last(), pending.last().partitions().size());
      }
      return failure.get() != null
          ? new ControllerResponse.Failed(ErrorCode.KAFKA_STORAGE_ERROR, failure.get())
          : BackupResponses.running(
              owner.owns()
                  ? pending.progress
                  : new BackupProgress("checking that no other cluster writes to the store", 0, 0));
    };
  }

  private void hurry() {
    wanted = attempts + 1;
    cutAt = port.nowMs();
    urgentUntil = port.nowMs() + URGENT_MS;
    urgentFailure = health.nextFailure();
    pending.progress = new BackupProgress("asking the leaders", 0, 0);
  }

  /** After a failure, the store gets no more requests than usual. */
  private boolean isUrgent() {
    return wanted > pending.completed()
        && port.nowMs() < urgentUntil
        && urgentFailure.get() == null;
  }

  /** The last backup counts as broken until a new one has found all of its objects. */
  private void lost(String reason) {
    health.set(ProblemSource.LAST_BACKUP, reason);
    hurry();
    pending.distrustBefore(wanted);
  }

  /**
   * Takes what a reader has missed in any store, and checks the cluster's own folder for it.
   *
   * @param done runs when the next backup will know the damaged objects
   */
  public void suspect(List<ObjectStoreException> losses, Runnable done) {
    UUID cluster = port.image().clusterId();
    String reason =
        losses.stream()
            .map(Throwable::getMessage)
            .filter(it -> it.contains(cluster + "/"))
            .findFirst()
            .orElse(null);
    if (reason == null || !owner.owns()) {
      done.run();
      return;
    }
    port.offload(
        it ->
            losses.stream()
                .flatMap(loss -> loss.damagedIn(cluster).stream())
                .filter(new DamagedObjects(it.at("").store(), cluster)::check)
                .toList(),
        damaged -> {
          lost(reason);
          done.run();
        },
        failure -> {
          health.set(ProblemSource.SCRUB, reason);
          done.run();
        });
  }

  public boolean isIdle() {
    return !settings.enabled() && health.isReported();
  }

  /** The newest backup; null until this controller has completed one, or without the folder. */
  public BackupManifest last() {
    return pending.completed() > 0 && owner.owns() ? pending.last() : null;
  }

  public boolean isExpiring() {
    return expiry.isRunning();
  }

  public void step() {
    health.step();
    if (settings.enabled()) {
      owner.step();
    }
    if (!owner.owns()) {
      // The folder may have been emptied.
      pending.distrustBefore(attempts + 1);
      return;
    }
    boolean isFinishUnsaved =
        pending.last() != null
            && pending.last().metadata().backups().origin().rehearsal()
            && !port.image().backups().origin().rehearsal();
    if (isFinishUnsaved && !wasFinishUnsaved) {
      // Until a backup says so, the next restore would take the original's older one.
      hurry();
    }
    wasFinishUnsaved = isFinishUnsaved;
    RestoreState restore = port.image().backups().restore();
    if (!cutting
        && port.nowMs() >= cutAt
        && !port.image().backups().isClosed()
        && !(restore.running() && restore.whole())) {
      cut();
    }
    pending.step(isUrgent() ? wanted : Long.MAX_VALUE);
    if (pending.last() != null) {
      scrub.step(pending.last());
    }
    if (last() != null && owner.mayDelete() && mayExpire.getAsBoolean()) {
      expiry.step(pending.last());
    }
    if (last() != null && owner.mayDelete()) {
      merges.step(expiry.oldest(), last());
    }
  }

  private void cut() {
    BackupStatus status = health.status();
    if (attempts == 0 && (status.lastCompleteMs() == 0 || !status.problem().isEmpty())) {
      // The cluster is not healthy until this backup is complete.
      hurry();
    }
    long attempt = ++attempts;
    cutting = true;
    cutAt = port.nowMs() + Math.min(settings.intervalMs(), isUrgent() ? URGENT_MS : Long.MAX_VALUE);
    new ManifestCaptureAttempt(port, rounds, settings, experience, this::attemptFailed)
        .start(owner::stopwatch, (cut, holdMs) -> taken(new PendingManifest(cut, attempt, holdMs)));
  }

  /** Each attempt may delay commits, so the pauses grow up to the interval. */
  private void attemptFailed(String reason) {
    cutting = false;
    cutWithin(settings.holdMs() << Math.min(experience.failures(), isUrgent() ? 3 : 16));
    pending.progress = new BackupProgress("retrying, because " + reason, 0, 0);
    if (experience.failures() > 3) {
      health.set(ProblemSource.CUTS, "no cut can be taken: " + reason);
    }
  }

  private void taken(PendingManifest cut) {
    cutting = false;
    health.clear(ProblemSource.CUTS);
    pending.add(cut);
    if (!cut.unavailable.isEmpty()) {
      cutWithin(isUrgent() ? 5 * settings.timeoutMs() : URGENT_MS);
    }
  }

  private void cutWithin(long ms) {
    cutAt = Math.min(cutAt, port.nowMs() + ms);
  }
}
