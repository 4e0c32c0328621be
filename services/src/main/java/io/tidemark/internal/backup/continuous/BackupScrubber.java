package io.tidemark.internal.backup.continuous;

import io.tidemark.internal.archive.ArchiveListing;
import io.tidemark.internal.archive.CoveringObjects;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.backup.context.BackupHealth;
import io.tidemark.internal.backup.context.BackupHealth.ProblemSource;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.catalog.BackupCatalog;
import io.tidemark.internal.catalog.BackupManifest;
import io.tidemark.internal.catalog.DamagedObjects;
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
  private long runAt;
  private long passAt;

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
    this.runAt = port.nowMs() + settings.intervalMs();
  }

  /** Starts reading the next objects of the newest backup in the background, at most once per backup interval. */
  void step(BackupManifest last) {
    if (running || port.nowMs() < runAt) {
      return;
    }
    if (partitions.isEmpty() && objects.isEmpty() && port.nowMs() >= passAt) {
      passAt = port.nowMs() + INTERVALS_PER_PASS * settings.intervalMs();
      partitions.addAll(last.partitions().keySet());
      // Vary the first partition, or frequent controller failovers would keep the last partitions
      // from ever being checked.
      Collections.rotate(partitions, (int) last.backup().id());
    }
    running = true;
    runAt = port.nowMs() + settings.intervalMs();
    port.offload(
        catalogs -> read(catalogs.at(""), last),
        found -> {
          running = false;
          health.clear(ProblemSource.SCRUB);
          found.stream().findFirst().ifPresent(onLoss);
        },
        failure -> {
          running = false;
          health.set(ProblemSource.SCRUB, "cannot read the last backup: " + failure.getMessage());
        });
  }

  /**
   * Reads the next objects of this pass, and returns a description of each loss or corruption
   * found. This method blocks.
   */
  private List<String> read(BackupCatalog catalog, BackupManifest last) {
    UUID cluster = last.backup().clusterId();
    List<String> found = new ArrayList<>();
    if (catalog.readIfIntact(last.backup()) == null) {
      found.add(
          "the manifest of the backup of %s is missing or damaged".formatted(last.backup().time()));
    }
    long bytes = 0;
    for (int i = 0; i < READS_PER_INTERVAL && bytes < BYTES_PER_INTERVAL; i++) {
      if (!objects.isEmpty()) {
        // The object stays queued until it has been read, so that a failed read is retried.
PartitionFolder folder = objects.element().folder();
ObjectName name = objects.element().name();
        bytes += name.bytes();
        if (!DamagedObjects.isIntact(folder, name)
            && new DamagedObjects(catalog.store(), cluster).check(folder.path() + name)) {
          found.add(PendingManifest.damageOf(folder, name));
        }
        objects.remove();
      } else if (!partitions.isEmpty()) {
        PartitionId id = partitions.remove(partitions.size() - 1);
        PartitionFolder folder = catalog.folder(cluster, id);
        Optional.ofNullable(last.partitions().get(id))
            .ifPresent(it -> list(folder, it.range(), last.backup().id(), found));
      }
    }
    return found;
  }

  /** Queues the objects that contain an offset range, and adds a description to {@code found} if some of its records are missing. */
  private void list(PartitionFolder folder,LogRange range, long backupId, List<String> found) {
    CoveringObjects cover = ArchiveListing.list(folder).cover(range);
    // Reading a large partition can take longer than a controller runs, so the start varies.
    List<ObjectName> rotated = new ArrayList<>(cover.objects());
    Collections.rotate(rotated, (int) backupId);
    rotated.forEach(name -> objects.add(new UnreadObject(folder, name)));
    if (!cover.isComplete()) {
      found.add(folder.lacks(cover.firstMissingFrom(cover.start())).getMessage());
    }
  }
}
