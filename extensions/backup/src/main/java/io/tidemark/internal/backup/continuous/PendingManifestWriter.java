package io.tidemark.internal.backup.continuous;

import static java.util.concurrent.TimeUnit.HOURS;

import io.tidemark.common.Backup;
import io.tidemark.common.BackupProgress;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.catalog.DamagedObjects;
import io.tidemark.internal.backup.context.BackupHealth;
import io.tidemark.internal.backup.context.BackupHealth.ProblemSource;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.backup.continuous.PendingManifest.LostRecords;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.BackupRequest.UploadRecords;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.BackupResponse.UploadProgress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Completes backups on the active controller. A backup's manifest fixes each partition's end
 * offset, but may be stored only when the leaders have uploaded all records up to those offsets.
 * This class queues the waiting manifests, polls the object store, and writes each manifest once
 * the store has all of its records.
 *
 * <p>Leaders normally upload on their own schedule. This class asks them to upload at once if the
 * backup is urgent (for example, an operator has requested it), if it is about to become overdue,
 * or if an object is missing or corrupt. The queue is only in memory, so a new controller captures
 * new manifests after a failover.
 */
final class PendingManifestWriter {

  /**
   * The limit for manifests that wait for the leaders' next uploads, or for open transactions to
   * end.
   */
  private static final int MAX_PENDING = 32;

  private static final long MAX_CHECK_PAUSE_MS = 10_000;

  /**
   * How long new backups may assume that earlier objects still exist before all objects are listed
   * again.
   */
  private static final long LIST_ALL_INTERVAL_MS = HOURS.toMillis(1);

  /**
   * The result of checking the pending manifests against the store.
   *
   * @param previousBackup the last backup before this check, or null
   * @param complete the newest manifest that this check has completed, or null
   */
  private record CheckResult(
      @Nullable BackupManifest previousBackup, @Nullable PendingManifest complete) {}

  private final BackupPort port;
  private final ReplicaRequestRounds rounds;
  private final BackupSettings settings;
  private final BackupHealth health;
  private final List<PendingManifest> pending = new ArrayList<>();
  private boolean checking;
  private long lastCheckMs;
  private long nextFullListingMs;
  private int lastRequestCount;

  private long lastCompletedAttempt;

  private long lastCheckedAttempt;

  /**
   * The sequence number of the first attempt to capture a manifest after a possible loss of
   * objects.
   */
  private long firstTrustedAttempt;

  private @Nullable BackupManifest lastBackup;
  private BackupProgress progress = new BackupProgress("", /* done= */ 0, /* total= */ 0);

  PendingManifestWriter(
      BackupPort port, ReplicaRequestRounds rounds, BackupSettings settings, BackupHealth health) {
    this.port = port;
    this.rounds = rounds;
    this.settings = settings;
    this.health = health;
  }

  /**
   * Returns the sequence number of the capture attempt whose manifest was completed last, or 0 if
   * there is none.
   */
  long lastCompletedAttempt() {
    return lastCompletedAttempt;
  }

  /**
   * Returns the last complete backup, or null if there is none or the store has not been checked
   * yet.
   */
  @Nullable BackupManifest lastBackup() {
    return lastBackup;
  }

  BackupProgress progress() {
    return progress;
  }

  /** Sets the text that tells waiting clients what the backup is doing. */
  void showStep(String description) {
    progress = new BackupProgress(description, /* done= */ 0, /* total= */ 0);
  }

  void add(PendingManifest manifest) {
    if (pending.size() == MAX_PENDING) {
      // Drop the second oldest manifest. The oldest is closest to completion, and dropping it each
      // time could keep any backup from completing.
      pending.remove(1);
    }
    pending.add(manifest);
  }

  /**
   * Lists all objects in each check until this attempt or a later one completes, because earlier
   * attempts may rely on an object that has since been lost.
   */
  void requireFullListingUntil(long attempt) {
    firstTrustedAttempt = attempt;
  }

  /**
   * Checks the pending manifests against the store, if one of them is new or the polling interval
   * has elapsed.
   *
   * @param firstUrgentAttempt the number of the first attempt whose manifest is urgent; {@link
   *     Long#MAX_VALUE} for none
   */
  void step(long firstUrgentAttempt) {
    if (checking || pending.isEmpty()) {
      return;
    }
    long newest = pending.get(pending.size() - 1).attempt;
    long pauseMs =
        newest < firstUrgentAttempt
            ? Math.min(MAX_CHECK_PAUSE_MS, settings.intervalMs() / 6)
            : settings.roundMs(lastRequestCount) / 2;
    if (newest > lastCheckedAttempt || port.nowMs() >= lastCheckMs + pauseMs) {
      checkStore(List.copyOf(pending), newest >= firstUrgentAttempt);
    }
  }

  /**
   * Writes, in the background, each manifest whose records are all in the store. If the manifests
   * have been stuck for long, writes a partial backup instead.
   */
  private void checkStore(List<PendingManifest> manifests, boolean isUrgent) {
    PendingManifest newest = manifests.get(manifests.size() - 1);
    BackupManifest cachedBackup = lastBackup;
    MetadataImage image = port.image();
    boolean listsAll =
        isUrgent || lastCompletedAttempt < firstTrustedAttempt || port.nowMs() >= nextFullListingMs;
    boolean isNew = newest.attempt > lastCheckedAttempt;
    boolean isStuck =
        newest.manifest().backup().id() - manifests.get(0).manifest().backup().id()
            > settings.overdueMs() / 2;
    lastCheckedAttempt = newest.attempt;
    checking = true;
    port.offload(
        catalogs -> {
          BackupCatalog catalog = catalogs.catalogAt("");
          if (listsAll) {
            Set<String> damaged = listDamagedObjects(catalog, image.requireClusterId(), isNew);
            manifests.forEach(it -> it.requireFullListing(damaged));
          }
          BackupManifest previousBackup =
              cachedBackup != null
                  ? cachedBackup
                  : readLastBackup(catalog, image.requireClusterId());
          PendingManifest complete = null;
          for (PendingManifest each : manifests) {
            if (each.tryComplete(
                catalog, complete == null ? previousBackup : complete.manifest(), image)) {
              complete = each;
            }
          }
          if (complete == null && isStuck) {
            // Save a partial backup. Take a manifest from the middle of the queue, whose records
            // the healthy leaders have had time to upload.
            manifests
                .get(Math.max(0, manifests.size() / 2 - 1))
                .writePartial(catalog, previousBackup);
          }
          return new CheckResult(previousBackup, complete);
        },
        result -> {
          lastBackup = result.previousBackup();
          if (result.complete() != null) {
            if (listsAll) {
              nextFullListingMs = port.nowMs() + LIST_ALL_INTERVAL_MS;
            }
            recordCompletion(result.complete());
          } else if (lastBackup == null && health.status().lastCompleteMs() > 0) {
            health.setProblem(
                ProblemSource.LAST_BACKUP,
                "the store lacks the last backup, and the next one is not complete yet");
          }
          handleIncompleteManifests(manifests, isUrgent || (isStuck && isNew));
        },
        this::handleStoreFailure);
  }

  /**
   * Lists the objects known to be corrupt. For each new manifest they are read again, because an
   * operator may have put intact copies back.
   */
  private static Set<String> listDamagedObjects(
      BackupCatalog catalog, UUID cluster, boolean readsAgain) {
    DamagedObjects notes = new DamagedObjects(catalog.store(), cluster);
    return notes.list().stream()
        .filter(it -> !readsAgain || notes.checkAndRecord(it))
        .collect(Collectors.toSet());
  }

  /**
   * Reads the last backup that an earlier controller took. Returns null if there is none or it is
   * corrupt, which must not prevent new backups.
   */
  private static @Nullable BackupManifest readLastBackup(BackupCatalog catalog, UUID cluster) {
    List<Backup> all = catalog.list(cluster);
    return all.isEmpty() ? null : catalog.readIfIntact(all.get(all.size() - 1));
  }

  /** Makes a manifest that has been written the last backup, and updates the backup status. */
  private void recordCompletion(PendingManifest complete) {
    // Drop earlier manifests too. If they are still incomplete, the records that they lack no
    // longer exist.
    pending.removeIf(it -> it.attempt <= complete.attempt);
    lastBackup = complete.manifest();
    lastCompletedAttempt = complete.attempt;
    health.recordBackup(lastBackup.backup(), complete.commitPauseMs);
    health.clearProblem(ProblemSource.STORE);
    if (!lastBackup.older().isEmpty()) {
      health.setProblem(ProblemSource.LAST_BACKUP, lastBackup.describeOlderPartitions());
    } else if (lastCompletedAttempt >= firstTrustedAttempt) {
      health.clearProblem(ProblemSource.LAST_BACKUP);
    }
  }

  /**
   * Reports why the checked manifests are still incomplete, and asks the leaders to upload lost
   * records again.
   *
   * @param uploadsNow whether to request the newest manifest's other missing records too
   */
  private void handleIncompleteManifests(List<PendingManifest> manifests, boolean uploadsNow) {
    PendingManifest newest = manifests.get(manifests.size() - 1);
    // Collect the losses of all incomplete manifests. The newest alone could hide a loss, because
    // its check stops at a partition that awaits an upload.
    List<LostRecords> losses =
        manifests.stream()
            .filter(it -> it.attempt > lastCompletedAttempt)
            .flatMap(it -> it.lossesOf(newest.manifest()).stream())
            .distinct()
            .toList();
    if (!losses.isEmpty()) {
      nextFullListingMs = port.nowMs();
      health.setProblem(ProblemSource.LAST_BACKUP, losses.get(0).description());
    }
    if (newest.attempt > lastCompletedAttempt && newest.missingPartitions().isEmpty()) {
      String reason =
          "%s is unavailable, so newer backups can restore only single other topics"
              .formatted(newest.manifest().metadata().nameOf(newest.unavailable.get(0)));
      health.setProblem(ProblemSource.STORE, reason);
      showStep("waiting, because " + reason);
    }
    pending.removeIf(it -> it.attempt <= newest.attempt && it.missingPartitions().isEmpty());
    Set<PartitionId> toUpload =
        new LinkedHashSet<>(uploadsNow ? newest.missingPartitions() : List.of());
    losses.forEach(it -> toUpload.add(it.partition()));
    requestUploads(
        newest.manifest(),
        toUpload.stream().filter(port.image().partitions()::containsKey).toList(),
        losses);
  }

  /** Asks the leaders of the missing partitions to upload now, ahead of their schedule. */
  private void requestUploads(
      BackupManifest manifest, List<PartitionId> missing, List<LostRecords> losses) {
    int total = manifest.partitions().size();
    lastRequestCount = missing.size();
    if (!missing.isEmpty()) {
      progress =
          new BackupProgress(
              "waiting for the upload or the open transactions of "
                  + manifest.metadata().nameOf(missing.get(0)),
              total - missing.size(),
              total);
    }
    List<ReplicaRequestRounds.AddressedRequest> requests =
        ReplicaRequestRounds.AddressedRequest.toLeaders(
            missing,
            port.image(),
            (id, epoch) ->
                new UploadRecords(id, epoch, manifest.requirePartition(id).range().endOffset()));
    Consumer<List<BackupResponse>> done =
        responses -> handleUploadResponses(missing, responses, losses);
    if (losses.isEmpty()) {
      rounds.sendOnce(requests, BackupResponse.class, settings.timeoutMs(), done);
    } else {
      rounds.sendWithRetries(requests, BackupResponse.class, settings.timeoutMs(), done);
    }
  }

  /**
   * Handles the leaders' responses. A corrupt object is deleted only if the leader can upload its
   * records again, because it may otherwise be the only copy of those that are still readable.
   */
  private void handleUploadResponses(
      List<PartitionId> partitions, List<BackupResponse> responses, List<LostRecords> losses) {
    for (BackupResponse response : responses) {
      if (response instanceof UploadProgress upload && !upload.failure().isEmpty()) {
        health.fail(ProblemSource.STORE, upload.failure());
        break;
      }
    }
    List<String> replaceable = new ArrayList<>();
    for (LostRecords loss : losses) {
      int index = partitions.indexOf(loss.partition());
      if (index < 0 || !(responses.get(index) instanceof UploadProgress upload)) {
        continue;
      }
      if (upload.logStartOffset() > loss.offset()) {
        health.fail(
            ProblemSource.STORE,
            loss.description()
                + ", and its records are on no disk. Put a copy back, or delete those records");
      } else if (loss.damagedObject() != null && upload.failure().isEmpty()) {
        replaceable.add(loss.damagedObject());
      }
    }
    if (replaceable.isEmpty()) {
      finishCheck();
      return;
    }
    UUID cluster = port.image().requireClusterId();
    port.offload(
        catalogs ->
            replaceable.stream()
                .filter(
                    new DamagedObjects(catalogs.catalogAt("").store(), cluster)::deleteIfDamaged)
                .toList(),
        deleted -> {
          deleted.forEach(
              objectName ->
                  port.logWarning(
                      "Deleted the damaged object %s; its leader uploads the records again"
                          .formatted(objectName)));
          finishCheck();
        },
        this::handleStoreFailure);
  }

  private void handleStoreFailure(RuntimeException failure) {
    health.fail(ProblemSource.STORE, failure.getMessage());
    finishCheck();
  }

  private void finishCheck() {
    checking = false;
    lastCheckMs = port.nowMs();
  }
}
