package io.tidemark.client;

import io.tidemark.internal.protocol.metadata.BackupTask;
import java.time.Instant;
import java.util.UUID;

/** Says what {@link BackupAdmin#restore} restores. Immutable. */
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

  /** Takes the last backup at or before this time. */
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

  /** Chooses a cluster. It is needed only when the store has backups of several. */
  public RestoreOptions ofCluster(UUID clusterId) {
    return new RestoreOptions(
        new BackupTask(
            task.kind(), task.url(), clusterId, task.timeMs(), task.topic(), task.newName()));
  }

  /**
   * Restores only this topic, into a cluster that may be in use.
   *
   * @param newName of the restored topic; no topic may have this name yet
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
