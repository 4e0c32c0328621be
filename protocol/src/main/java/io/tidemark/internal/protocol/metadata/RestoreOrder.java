package io.tidemark.internal.protocol.metadata;

import java.util.Objects;
import java.util.UUID;

/**
 * A node's settings below {@code tidemark.restore}.
 *
 * @param clusterId {@link #NO_CLUSTER} when the store leaves no choice
 * @param timeMs in ms since the epoch; {@link Long#MAX_VALUE} for the latest backup
 */
public record RestoreOrder(String url, UUID clusterId, long timeMs, boolean rehearsal) {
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
