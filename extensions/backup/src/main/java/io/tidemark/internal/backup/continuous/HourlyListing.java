package io.tidemark.internal.backup.continuous;

import static java.util.concurrent.TimeUnit.HOURS;

import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.protocol.PartitionId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the partitions whose objects are all listed once an hour, so that a lost object is
 * noticed while its records may still be on a disk. These are the partitions that have changed in
 * that hour, and a fixed number of the idle ones in turn, so that more idle partitions cost no more
 * requests.
 */
final class HourlyListing {
  private static final long INTERVAL_MS = HOURS.toMillis(1);
  private static final int IDLE_PARTITIONS = 250;

  /** The newest manifest at the last listing, or null before the first call. */
  private @Nullable BackupManifest previous;

  private long nextListingMs;
  private int nextIdleIndex;

  /** Returns the partitions to list now, which are none unless an hour has passed. */
  Set<PartitionId> takeDue(BackupManifest newest, long nowMs) {
    if (previous != null && nowMs < nextListingMs) {
      return Set.of();
    }
    Set<PartitionId> due = new HashSet<>();
    List<PartitionId> idle = new ArrayList<>();
    for (var entry : newest.partitions().entrySet()) {
      if (entry.getValue().range().equals(RetainedBackups.rangeIn(previous, entry.getKey()))) {
        idle.add(entry.getKey());
      } else {
        due.add(entry.getKey());
      }
    }
    for (int i = 0; i < Math.min(IDLE_PARTITIONS, idle.size()); i++) {
      nextIdleIndex = (nextIdleIndex + 1) % idle.size();
      due.add(idle.get(nextIdleIndex));
    }
    previous = newest;
    nextListingMs = nowMs + INTERVAL_MS;
    return due;
  }
}
