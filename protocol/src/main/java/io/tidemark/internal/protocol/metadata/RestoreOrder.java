package io.tidemark.internal.protocol.metadata;

import java.util.Objects;
import java.util.UUID;

/**
 * A node's {@code tidemark.restore} settings, which tell a new cluster which backup to restore.
 * Each node sends them when it registers, so that the controller can check that all nodes agree.
 *
 * @param clusterId whose backup to restore; {@link #NO_CLUSTER} if the store leaves no choice
 * @param timeMs in ms since the epoch; {@link Long#MAX_VALUE} for the latest backup
 * @param drill whether this is a restore drill, whose own backups later restores ignore until it is
 *     finished
 */
public record RestoreOrder(String url, UUID clusterId, long timeMs, boolean drill) {
  public static final UUID NO_CLUSTER = new UUID(0, 0);
  public static final RestoreOrder NONE = new RestoreOrder("", NO_CLUSTER, Long.MAX_VALUE, false);

  public RestoreOrder {
    Objects.requireNonNull(url, "url");
    Objects.requireNonNull(clusterId, "clusterId");
  }

  public boolean exists() {
    return !equals(NONE);
  }

  public boolean namesCluster() {
    return !clusterId.equals(NO_CLUSTER);
  }

  public BackupTask taskFor(UUID cluster) {
    return new BackupTask(BackupTask.Kind.RESTORE, url, cluster, timeMs, "", "");
  }

  /** Returns whether the other one has the same store, cluster and time. */
  public boolean asksSameAs(RestoreOrder other) {
    return taskFor(clusterId).equals(other.taskFor(other.clusterId));
  }
}
