package io.tidemark.internal.protocol.metadata;

import io.tidemark.common.Backup;
import java.util.List;
import java.util.UUID;

/**
 * Records which cluster's backup this cluster was restored from. A restored cluster has a new ID,
 * so one object store can hold the backups of several related clusters. This record is included in
 * backups, so that the next restore can tell which cluster succeeded which.
 *
 * @param root the ID of the original cluster with which the chain of restores began
 * @param parent the cluster whose backup was restored
 * @param sinceMs the time of the restore, in ms since the epoch
 * @param replaced the latest backup that each cluster with the same root had at the time of the
 *     restore
 * @param order the {@code tidemark.restore} settings that the nodes had for the restore
 * @param paused whether side effects such as timers and jobs wait for the operator to finish the
 *     restore
 */
public record RestoreOrigin(
    UUID root,
    UUID parent,
    long sinceMs,
    List<Backup> replaced,
    RestoreOrder order,
    boolean paused) {
  /** The origin of a cluster that was never restored. */
  public static final RestoreOrigin NONE =
      new RestoreOrigin(
          RestoreOrder.NO_CLUSTER, RestoreOrder.NO_CLUSTER, 0, List.of(), RestoreOrder.NONE, false);

  public RestoreOrigin {
    replaced = List.copyOf(replaced);
  }

  /** Returns whether this cluster was restored from a backup. */
  public boolean exists() {
    return !equals(NONE);
  }

  /** Returns a copy with these restore settings, in which side effects are paused or not. */
  public RestoreOrigin withOrder(RestoreOrder newOrder, boolean isPaused) {
    return new RestoreOrigin(root, parent, sinceMs, replaced, newOrder, isPaused);
  }
}
