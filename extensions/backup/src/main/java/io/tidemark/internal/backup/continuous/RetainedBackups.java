package io.tidemark.internal.backup.continuous;

import static java.util.concurrent.TimeUnit.DAYS;

import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The oldest and the newest backup at the time of an expiry or a round of merges. Together, they
 * determine which objects are needed, so comparing them with those of the previous round shows
 * which partitions can be skipped without a request to the store.
 *
 * @param oldest null until some backup is older than the retention
 */
record RetainedBackups(@Nullable BackupManifest oldest, BackupManifest newest) {
  private static final long MAX_COMPACTED_PERIOD_MS = DAYS.toMillis(1);

  /**
   * Returns whether the partition may have objects to delete, trim or merge that it did not have in
   * the earlier round.
   *
   * @param earlier null if there was no earlier round
   */
  boolean needsVisit(PartitionId id, @Nullable RetainedBackups earlier, long retentionMs) {
    if (earlier == null
        || !Objects.equals(rangeIn(oldest, id), rangeIn(earlier.oldest, id))
        || !Objects.equals(rangeIn(newest, id), rangeIn(earlier.newest, id))) {
      return true;
    }
    // An idle compacted partition can get a new base, which no offset shows. The records that the
    // base replaces must leave the store within the retention.
    long periodMs = Math.clamp(retentionMs / 2, 1, MAX_COMPACTED_PERIOD_MS);
    return oldest != null
        && (isCompactedIn(oldest, id) || isCompactedIn(newest, id))
        && newest.backup().id() / periodMs != earlier.newest.backup().id() / periodMs;
  }

  /** Returns the partition's range, or null if there is no backup or it lacks the partition. */
  static @Nullable LogRange rangeIn(@Nullable BackupManifest backup, PartitionId id) {
    BackupManifest.PartitionRange part = backup == null ? null : backup.partitions().get(id);
    return part == null ? null : part.range();
  }

  private static boolean isCompactedIn(BackupManifest backup, PartitionId id) {
    TopicImage topic = backup.metadata().topicsById().get(id.topicId());
    return topic != null && topic.config().compaction() != null;
  }
}
