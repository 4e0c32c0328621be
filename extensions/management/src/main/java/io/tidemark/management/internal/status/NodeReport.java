package io.tidemark.management.internal.status;

import io.tidemark.internal.broker.access.BrokerStatus;
import io.tidemark.internal.clock.ClockSkew;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.GroupResponse.ListedGroup;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The status that a node reports about itself for the dashboard and the metrics. It contains what
 * the controller's metadata does not, such as replica offsets, disk space and failing background
 * tasks.
 *
 * @param groups the consumer groups that the node coordinates
 * @param silent the IDs of the nodes that do not respond to this node's requests for reports
 * @param loaded the state machine and journal partitions whose state the node has loaded, so that
 *     it could lead them immediately
 * @param hasOutdatedVoters whether the node's setting {@code tidemark.controller.voters} lists none
 *     of the other nodes that are in service, so that the node might not find its cluster again
 *     after losing its disk
 * @param deadMembers the {@code host:port} of each dead member that Akka still lists on this node
 * @param coordinatorPartitions the partitions of the groups topic that {@code groups} covers; null
 *     if the node's version does not say
 * @param dashboard the URL of the node's dashboard; null if it serves none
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
    boolean hasOutdatedVoters,
    List<String> deadMembers,
    @SinceFeatureLevel(value = 2, ignorable = true) @Nullable List<Integer> coordinatorPartitions,
    @SinceFeatureLevel(value = 2, ignorable = true) @Nullable String dashboard) {
  /**
   * The state of the disk that holds the node's data directory.
   *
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
      @Nullable String failure) {}
}
