package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.metadata.BackupStatus;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The part of the cluster's metadata that describes backups and restores. It lets a new controller
 * continue this work after a failover, and tells every node which requests and background tasks
 * must wait for a restore.
 *
 * @param restoredTopics the topics of a restore that is not finished yet, each mapped to whether
 *     its replicas are still downloading records
 * @param restoreOrders each node's {@code tidemark.restore} settings, by broker ID, until the new
 *     cluster is restored
 * @param origin the cluster from whose backup this cluster was restored, if any
 * @param storeOwnership this cluster's right to write to its folder in the backup store
 */
public record BackupsImage(
    BackupStatus status,
    RestoreState restore,
    PMap<UUID, Boolean> restoredTopics,
    PMap<Integer, RestoreOrder> restoreOrders,
    RestoreOrigin origin,
    StoreOwnership storeOwnership) {

  static final BackupsImage NONE =
      new BackupsImage(
          BackupStatus.OFF,
          RestoreState.NONE,
          TreePMap.empty(),
          TreePMap.empty(),
          RestoreOrigin.NONE,
          StoreOwnership.NONE);

  /**
   * Returns whether the cluster rejects applications' requests, because its restore at startup is
   * incomplete, or a restore was cancelled.
   */
  public boolean isClosedForRestore() {
    return !restoreOrders.isEmpty() || restore.cancelled();
  }

  /**
   * Returns whether a restore has paused the application's timers, jobs and leader elections. The
   * original cluster may still be running them.
   */
  public boolean pausesSideEffects() {
    return isClosedForRestore() || origin.paused();
  }

  /**
   * Returns whether the topic's replicas are still downloading the backup. Its partitions have no
   * leaders until they finish.
   */
  public boolean isDownloading(UUID topicId) {
    return restoredTopics.getOrDefault(topicId, false);
  }

  /** Returns how the current or most recent restore affects the topic's replicas. */
  public TopicRestoreState restoreStateOf(UUID topicId) {
    return new TopicRestoreState(
        isDownloading(topicId) && !restore.cancelled() ? restore : null,
        restore.blocksWrites(),
        restoredTopics.containsKey(topicId),
        restore.fencedBelow());
  }

  BackupsImage with(BackupStatus newer) {
    return new BackupsImage(newer, restore, restoredTopics, restoreOrders, origin, storeOwnership);
  }

  BackupsImage with(RestoreState newer) {
    return new BackupsImage(
        status,
        newer,
        newer.phase() == RestoreState.Phase.NONE ? NONE.restoredTopics : restoredTopics,
        newer.phase() == RestoreState.Phase.OPEN ? NONE.restoreOrders : restoreOrders,
        origin,
        storeOwnership);
  }

  BackupsImage with(MetadataRecord.RestoreOrdered ordered) {
    return new BackupsImage(
        status,
        restore,
        restoredTopics,
        !ordered.order().exists()
            ? restoreOrders.minus(ordered.brokerId())
            : restoreOrders.plus(ordered.brokerId(), ordered.order()),
        origin,
        storeOwnership);
  }

  BackupsImage with(RestoreOrigin newer) {
    return new BackupsImage(status, restore, restoredTopics, restoreOrders, newer, storeOwnership);
  }

  BackupsImage with(MetadataRecord.TopicRestored topic) {
    return new BackupsImage(
        status,
        restore,
        restoredTopics.plus(topic.topicId(), topic.filling()),
        restoreOrders,
        origin,
        storeOwnership);
  }

  BackupsImage with(StoreOwnership newer) {
    return new BackupsImage(status, restore, restoredTopics, restoreOrders, origin, newer);
  }

  BackupsImage without(UUID topicId) {
    return new BackupsImage(
        status, restore, restoredTopics.minus(topicId), restoreOrders, origin, storeOwnership);
  }

  /**
   * Returns the records that rebuild this part of the metadata in a snapshot. There are none if the
   * cluster has never had a backup or a restore.
   */
  List<MetadataRecord> snapshotRecords() {
    List<MetadataRecord> records = new ArrayList<>();
    if (!equals(NONE)) {
      records.add(new MetadataRecord.BackupsChanged(status));
      records.add(new MetadataRecord.StoreWriterChanged(storeOwnership));
      records.add(new MetadataRecord.RestoreChanged(restore));
      restoredTopics.forEach(
          (id, filling) -> records.add(new MetadataRecord.TopicRestored(id, filling)));
      restoreOrders.forEach(
          (id, order) -> records.add(new MetadataRecord.RestoreOrdered(id, order)));
      records.add(new MetadataRecord.OriginChanged(origin));
    }
    return records;
  }
}
