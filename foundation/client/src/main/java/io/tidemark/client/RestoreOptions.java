package io.tidemark.client;

import io.tidemark.internal.protocol.metadata.BackupTask;
import java.time.Instant;
import java.util.UUID;

/**
 * Selects what {@link BackupAdmin#restore} restores. Instances are immutable, and each method
 * returns a modified copy.
 *
 * <pre>{@code
 * RestoreOptions.from("s3://backups/shop").at(yesterday).topic("orders", "orders-restored");
 * }</pre>
 */
public final class RestoreOptions {

  private final BackupTask task;

  private RestoreOptions(BackupTask task) {
    this.task = task;
  }

  /**
   * Restores the whole cluster from the latest backup in a store.
   *
   * @param url a directory or bucket that every node can read; empty for the cluster's own store
   */
  public static RestoreOptions from(String url) {
    return new RestoreOptions(new BackupTask(BackupTask.Kind.RESTORE, url));
  }

  /** Selects the last backup at or before the given time, for a point-in-time recovery. */
  public RestoreOptions at(Instant time) {
    return new RestoreOptions(
        new BackupTask(
            task.kind(),
            task.url(),
            task.clusterId(),
            time.toEpochMilli(),
            task.topic(),
            task.newName()));
  }

  /**
   * Selects the cluster whose backup is restored. This is required only if the store has backups of
   * several clusters.
   */
  public RestoreOptions ofCluster(UUID clusterId) {
    return new RestoreOptions(
        new BackupTask(
            task.kind(), task.url(), clusterId, task.timeMs(), task.topic(), task.newName()));
  }

  /**
   * Restores only one topic, which is possible while the cluster is in use.
   *
   * @param topic the topic's name in the backup
   * @param newName the name of the restored topic, which must not exist yet
   * @throws IllegalArgumentException if a name is empty
   */
  public RestoreOptions topic(String topic, String newName) {
    if (topic.isEmpty() || newName.isEmpty()) {
      throw new IllegalArgumentException(
          "cannot restore topic '%s' as '%s': a name is empty".formatted(topic, newName));
    }
    return new RestoreOptions(
        new BackupTask(task.kind(), task.url(), task.clusterId(), task.timeMs(), topic, newName));
  }

  BackupTask task() {
    return task;
  }
}
