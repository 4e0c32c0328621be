package io.tidemark.internal.protocol.metadata;

import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A node's {@code tidemark.restore} settings, which tell a new cluster which backup to restore.
 * Each node sends them when it registers, so that the controller can check that all nodes agree.
 *
 * @param clusterId the cluster whose backup to restore; may be {@link #NO_CLUSTER} if the store's
 *     content makes that unambiguous
 * @param timeMs the point in time to restore, in ms since the epoch, or {@link Long#MAX_VALUE} for
 *     the latest backup
 * @param drill whether the restore is only a test. Later restores ignore the test cluster's own
 *     backups until an operator finishes this restore
 */
public record RestoreOrder(String url, UUID clusterId, long timeMs, boolean drill) {
  public static final UUID NO_CLUSTER = new UUID(0, 0);
  public static final RestoreOrder NONE = new RestoreOrder("", NO_CLUSTER, Long.MAX_VALUE, false);

  public RestoreOrder {
    Objects.requireNonNull(url, "url");
    Objects.requireNonNull(clusterId, "clusterId");
  }

  /** Returns whether the node's settings request a restore at all. */
  public boolean exists() {
    return !equals(NONE);
  }

  /** Returns whether the settings specify the ID of the cluster whose backup is to be restored. */
  public boolean hasClusterId() {
    return !clusterId.equals(NO_CLUSTER);
  }

  /**
   * Creates the task that restores the given cluster's backup from the configured store and time.
   */
  public BackupTask taskFor(@Nullable UUID cluster) {
    return new BackupTask(
        BackupTask.Kind.RESTORE, url, cluster, timeMs, /* topic= */ "", /* newName= */ "");
  }

  /** Returns whether the other settings specify the same store, cluster and point in time. */
  public boolean selectsSameBackupAs(RestoreOrder other) {
    return taskFor(clusterId).equals(other.taskFor(other.clusterId));
  }
}
