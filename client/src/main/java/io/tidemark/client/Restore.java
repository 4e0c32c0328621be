package io.tidemark.client;

import io.tidemark.protocol.BackupTask;
import java.time.Instant;
import java.util.UUID;

/** Says what {@link BackupAdmin#restore} restores. Immutable. */
public final class Restore {

  private final BackupTask task;

  private Restore(BackupTask task) {
    this.task = task;
  }

  /**
   * Restores the whole cluster from the latest backup in a store.
   *
   * @param url a directory or bucket that every node can read; empty for the cluster's own store
   */
  public static Restore from(String url) {
    return new Restore(new BackupTask(BackupTask.Kind.RESTORE, url));
  }

  /** Takes the last backup at or before this time. */
  public Restore at(Instant time) {
    return new Restore(
        new BackupTask(
            task.kind(),
            task.url(),
            task.clusterId(),
            time.toEpochMilli(),
            task.topic(),
            task.newName()));
  }

  /** Chooses a cluster. It is needed only when the store has backups of several. */
  public Restore ofCluster(UUID clusterId) {
    return new Restore(
        new BackupTask(
            task.kind(), task.url(), clusterId, task.timeMs(), task.topic(), task.newName()));
  }

  /**
   * Restores only this topic, into a cluster that may be in use.
   *
   * @param newName of the restored topic; no topic may have this name yet
   */
  public Restore topic(String topic, String newName) {
    if (topic.isEmpty() || newName.isEmpty()) {
      throw new IllegalArgumentException(
          "cannot restore topic '%s' as '%s': a name is empty".formatted(topic, newName));
    }
    return new Restore(
        new BackupTask(task.kind(), task.url(), task.clusterId(), task.timeMs(), topic, newName));
  }

  BackupTask task() {
    return task;
  }
}
