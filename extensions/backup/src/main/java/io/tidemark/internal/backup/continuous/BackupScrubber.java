package io.tidemark.internal.backup.continuous;

import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.CoveringObjects;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.catalog.DamagedObjects;
import io.tidemark.internal.backup.context.BackupHealth;
import io.tidemark.internal.backup.context.BackupHealth.ProblemSource;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.protocol.PartitionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Reads the newest backup repeatedly in the background, to find missing or corrupt objects in the
 * object store while the brokers can still upload the records again. Successive backups share their
 * objects, so an unnoticed loss would also break all later backups. The amount read per backup
 * interval is limited.
 */
final class BackupScrubber {
  private static final int READS_PER_INTERVAL = 32;
  private static final long BYTES_PER_INTERVAL = 64 << 20;

  /**
   * The minimum number of backup intervals between the starts of two passes, so that a small store
   * is not reread constantly.
   */
  private static final int INTERVALS_PER_PASS = 10;

  private record UnreadObject(PartitionFolder folder, ObjectName name) {}

  private final BackupPort port;
  private final BackupSettings settings;
  private final BackupHealth health;
  private final Consumer<String> onLoss;
  private boolean running;
  private long nextRunMs;
  private long nextPassMs;

  /**
   * The partitions that this pass has yet to visit. During a read, only the background thread uses
   * this field and the next one.
   */
  private final List<PartitionId> partitions = new ArrayList<>();

  private final Deque<UnreadObject> objects = new ArrayDeque<>();

  BackupScrubber(
      BackupPort port, BackupSettings settings, BackupHealth health, Consumer<String> onLoss) {
    this.port = port;
    this.settings = settings;
    this.health = health;
    this.onLoss = onLoss;
    this.nextRunMs = port.nowMs() + settings.intervalMs();
  }

  /**
   * Starts reading the next objects of the newest backup in the background, at most once per backup
   * interval.
   */
  void step(BackupManifest lastBackup) {
    if (running || port.nowMs() < nextRunMs) {
      return;
    }
    if (partitions.isEmpty() && objects.isEmpty() && port.nowMs() >= nextPassMs) {
      nextPassMs = port.nowMs() + INTERVALS_PER_PASS * settings.intervalMs();
      partitions.addAll(lastBackup.partitions().keySet());
      // Vary the first partition, or frequent controller failovers would keep the last partitions
      // from ever being checked.
      Collections.rotate(partitions, (int) lastBackup.backup().id());
    }
    running = true;
    nextRunMs = port.nowMs() + settings.intervalMs();
    port.offload(
        catalogs -> readNextObjects(catalogs.catalogAt(""), lastBackup),
        losses -> {
          running = false;
          health.clearProblem(ProblemSource.SCRUB);
          losses.stream().findFirst().ifPresent(onLoss);
        },
        failure -> {
          running = false;
          health.setProblem(
              ProblemSource.SCRUB, "cannot read the last backup: " + failure.getMessage());
        });
  }

  /**
   * Reads the next objects of this pass, and returns a description of each loss or corruption
   * found. This method blocks.
   */
  private List<String> readNextObjects(BackupCatalog catalog, BackupManifest lastBackup) {
    UUID cluster = lastBackup.backup().clusterId();
    List<String> losses = new ArrayList<>();
    if (catalog.readIfIntact(lastBackup.backup()) == null) {
      losses.add(
          "the manifest of the backup of %s is missing or damaged"
              .formatted(lastBackup.backup().time()));
    }
    long bytes = 0;
    for (int i = 0; i < READS_PER_INTERVAL && bytes < BYTES_PER_INTERVAL; i++) {
      if (!objects.isEmpty()) {
        // The object stays queued until it has been read, so that a failed read is retried.
        PartitionFolder folder = objects.element().folder();
        ObjectName name = objects.element().name();
        bytes += name.batchBytes();
        if (!DamagedObjects.isIntact(folder, name)
            && new DamagedObjects(catalog.store(), cluster).checkAndRecord(folder.path() + name)) {
          losses.add(PartitionListing.describeDamage(folder, name));
        }
        objects.remove();
      } else if (!partitions.isEmpty()) {
        PartitionId id = partitions.remove(partitions.size() - 1);
        PartitionFolder folder = catalog.folder(cluster, id);
        Optional.ofNullable(lastBackup.partitions().get(id))
            .ifPresent(it -> queueObjects(folder, it.range(), lastBackup.backup().id(), losses));
      }
    }
    return losses;
  }

  /**
   * Queues the objects that contain an offset range, and adds a description to {@code losses} if
   * some of its records are missing.
   */
  private void queueObjects(
      PartitionFolder folder, LogRange range, long backupId, List<String> losses) {
    CoveringObjects cover = ArchiveListing.list(folder).selectCovering(range);
    // Reading a large partition can take longer than a controller runs, so the start varies.
    List<ObjectName> rotated = new ArrayList<>(cover.objects());
    Collections.rotate(rotated, (int) backupId);
    rotated.forEach(name -> objects.add(new UnreadObject(folder, name)));
    if (!cover.isComplete()) {
      losses.add(
          folder.missingOffsetException(cover.firstMissingFrom(cover.startOffset())).getMessage());
    }
  }
}
