package io.tidemark.internal.backup.continuous;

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
import io.tidemark.internal.backup.continuous.PartitionListing.LostRecords;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.BackupRequest.UploadRecords;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.BackupResponse.UploadProgress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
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
   * The result of checking the pending manifests against the store.
   *
   * @param previousBackup the last backup before this check, or null
   * @param complete the newest manifest that this check has completed, or null
   * @param isCutShort whether the next check should follow at once
   */
  private record CheckResult(
      @Nullable BackupManifest previousBackup,
      @Nullable PendingManifest complete,
      boolean isCutShort) {}

  private final BackupPort port;
  private final ReplicaRequestRounds rounds;
  private final BackupSettings settings;
  private final BackupHealth health;
  private final List<PendingManifest> pending = new ArrayList<>();
  private boolean checking;
  private long lastCheckMs;
  private boolean wasCutShort;
  private boolean hadLosses;
  private boolean distrustsAll = true;
  private final HourlyListing hourlyListing = new HourlyListing();

  /** During a check, only the background thread uses this field. */
  private final DistrustedPartitions distrusted = new DistrustedPartitions();

  /** The partitions that the next check adds to the distrusted ones. */
  private final Set<PartitionId> toDistrust = new HashSet<>();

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
   * Makes the next backup list all objects, because one may have been lost. A problem of the last
   * backup stays in the status until this attempt or a later one completes.
   */
  void requireFullListingUntil(long attempt) {
    firstTrustedAttempt = attempt;
    distrustsAll = true;
  }

  /** Makes the next backup list all objects of these partitions. */
  void requireFullListingOf(Collection<PartitionId> partitions) {
    toDistrust.addAll(partitions);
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
    if (wasCutShort || newest > lastCheckedAttempt || port.nowMs() >= lastCheckMs + pauseMs) {
      checkStore(List.copyOf(pending), firstUrgentAttempt);
    }
  }

  /**
   * Writes, in the background, each manifest whose records are all in the store. If the manifests
   * have been stuck for long, writes a partial backup instead.
   */
  private void checkStore(List<PendingManifest> manifests, long firstUrgentAttempt) {
    PendingManifest newest = manifests.get(manifests.size() - 1);
    BackupManifest cachedBackup = lastBackup;
    MetadataImage image = port.image();
    boolean isUrgent = newest.attempt >= firstUrgentAttempt;
    boolean isNew = newest.attempt > lastCheckedAttempt;
    boolean isStuck =
        newest.manifest().backup().id() - manifests.get(0).manifest().backup().id()
            > settings.overdueMs() / 2;
    lastCheckedAttempt = newest.attempt;
    checking = true;
    wasCutShort = false;
    updateDistrusted(manifests);
    port.offload(
        catalogs -> {
          BackupCatalog catalog = catalogs.catalogAt("");
          UUID cluster = image.requireClusterId();
          distrusted.listDamagedObjects(
              new DamagedObjects(catalog.store(), cluster), isNew, manifests);
          BackupManifest previousBackup =
              cachedBackup != null ? cachedBackup : readLastBackup(catalog, cluster);
          ManifestCheck check = new ManifestCheck(catalogs, manifests, distrusted, previousBackup);
          PendingManifest complete = check.writeComplete(image);
          if (complete == null && isStuck) {
            // Save a partial backup. Take a manifest from the middle of the queue, whose records
            // the healthy leaders have had time to upload.
            complete =
                check.writeCompleteOrPartial(manifests.get(Math.max(0, manifests.size() / 2 - 1)));
          }
          return new CheckResult(previousBackup, complete, check.isCutShort());
        },
        result -> {
          wasCutShort = result.isCutShort();
          lastBackup = result.previousBackup();
          if (result.complete() != null) {

            recordCompletion(result.complete());
          } else if (lastBackup == null && health.status().lastCompleteMs() > 0) {
            health.setProblem(
                ProblemSource.LAST_BACKUP,
                "the store lacks the last backup, and the next one is not complete yet");
          }
          showProgress(manifests, firstUrgentAttempt);
          handleIncompleteManifests(manifests, isUrgent || (isStuck && isNew));
        },
        this::handleStoreFailure);
  }

  /** Passes on the requests for full listings. No check may be running. */
  private void updateDistrusted(List<PendingManifest> manifests) {
    toDistrust.addAll(hourlyListing.takeDue(manifests.getLast().manifest(), port.nowMs()));
    if (distrustsAll) {
      distrusted.addAll(manifests);
    }
    distrusted.add(toDistrust, manifests);
    distrustsAll = false;
    toDistrust.clear();
  }

  /** Tells waiting clients how many partitions of the first urgent manifest are in the store. */
  private void showProgress(List<PendingManifest> manifests, long firstUrgentAttempt) {
    for (PendingManifest each : manifests) {
      List<PartitionId> missing =
          each.attempt < firstUrgentAttempt ? List.of() : each.missingPartitions();
      if (each.attempt > lastCompletedAttempt && !missing.isEmpty()) {
        int total = each.manifest().partitions().size();
        String step =
            wasCutShort
                ? "looking for the records in the store"
                : "waiting for the upload or the open transactions of "
                    + each.manifest().metadata().nameOf(missing.getFirst());
        progress = new BackupProgress(step, total - missing.size(), total);
        return;
      }
    }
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
      // Other objects may have been lost in the same way.
      distrustsAll |= !hadLosses;
      health.setProblem(ProblemSource.LAST_BACKUP, losses.get(0).description());
    }
    hadLosses = !losses.isEmpty();
    if (newest.attempt > lastCompletedAttempt && newest.missingPartitions().isEmpty()) {
      String reason =
          "%s is unavailable, so newer backups can restore only single other topics"
              .formatted(newest.manifest().metadata().nameOf(newest.unavailable.get(0)));
      health.setProblem(ProblemSource.STORE, reason);
      showStep("waiting, because " + reason);
    }
    pending.removeIf(it -> it.attempt <= newest.attempt && it.missingPartitions().isEmpty());
    Set<PartitionId> toUpload =
        new LinkedHashSet<>(uploadsNow ? newest.partitionsToRequest(lastBackup) : List.of());
    losses.forEach(it -> toUpload.add(it.partition()));
    requestUploads(
        newest, toUpload.stream().filter(port.image().partitions()::containsKey).toList(), losses);
  }

  /** Asks the leaders of the missing partitions to upload now, ahead of their schedule. */
  private void requestUploads(
      PendingManifest manifest, List<PartitionId> missing, List<LostRecords> losses) {
    lastRequestCount = missing.size();
    List<ReplicaRequestRounds.AddressedRequest> requests =
        ReplicaRequestRounds.AddressedRequest.toLeaders(
            missing,
            port.image(),
            (id, epoch) -> new UploadRecords(id, epoch, manifest.rangeOf(id).endOffset()));
    Consumer<List<BackupResponse>> done =
        responses -> {
          for (int i = 0; i < missing.size(); i++) {
            if (responses.get(i) instanceof UploadProgress) {
              manifest.recordUploadRequest(missing.get(i));
            }
          }
          handleUploadResponses(missing, responses, losses);
        };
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
