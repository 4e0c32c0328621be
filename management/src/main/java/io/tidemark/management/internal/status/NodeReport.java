package io.tidemark.management.internal.status;

import io.tidemark.internal.broker.access.BrokerStatus;
import io.tidemark.internal.clock.ClockSkew;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.GroupResponse.ListedGroup;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.util.List;
import java.util.Set;

/**
 * What a node knows about itself.
 *
 * @param groups those that it coordinates
 * @param silent the nodes that do not answer it
 * @param loaded the partitions of machines and of the journal that it could lead at once
 * @param hasOutdatedVoters whether its settings name no other active node
 */
public record NodeReport(
    long uptimeMs,
    BrokerStatus broker,
    Disk disk,
    List<ListedGroup> groups,
    List<Integer> silent,
    List<MachineReplicaReport> machines,
    ClockSkew clock,
    List<BackgroundFailures.Failure> failures,
    Set<PartitionId> loaded,
    boolean hasOutdatedVoters) {
  /**
   * @param full whether the node rejects records for lack of space
   * @param flushMs mean time of the last flushes
   * @param failure why the directory cannot be used; null when it can
   */
  public record Disk(
      String directory,
      long freeBytes,
      long sizeBytes,
      boolean full,
      long flushMs,
      String failure) {}
}
