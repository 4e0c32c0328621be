package io.tidemark.management.internal.status.diagnosis;

import io.tidemark.common.GroupState;
import io.tidemark.internal.broker.access.BrokerStatus;
import io.tidemark.internal.clock.ClockSkew;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.ArchiveStatus;
import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.partition.compaction.CompactionStatus;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupResponse.ListedGroup;
import io.tidemark.internal.protocol.group.GroupResponse.ListedMember;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.management.internal.status.ClusterHistory;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.GroupLag;
import io.tidemark.management.internal.status.GroupLagTracker;
import io.tidemark.management.internal.status.NodeObservation;
import io.tidemark.management.internal.status.NodeReport;
import io.tidemark.management.internal.status.RangeContent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Three nodes as node 1 sees them in its polls. Node 2 leads the topic "orders", and node 3
 * coordinates the group "billing". A test changes the fields between polls.
 */
final class ReportedCluster {
  static final PartitionId ORDERS = new PartitionId(new UUID(1, 1), 0);
  private static final PartitionId GROUPS = new PartitionId(new UUID(1, 2), 0);
  private static final List<Integer> NODES = List.of(1, 2, 3);

  final Map<Integer, NodeObservation.Contact> silentNodes = new HashMap<>();
  int controller = 1;
  long startOffset;
  long highWatermark = 500;
  long offsetsAboveHighWatermark;
  long committed = -1;
  boolean hasMember = true;
  long sinceJoinMs;
  boolean coordinatorResponds = true;
  List<String> groupIds = List.of("billing");
  RangeContent unread = RangeContent.RECORDS;

  private final GroupLagTracker tracker = new GroupLagTracker(60_000, range -> unread);
  private final List<Voter> voters = new ArrayList<>();
  private MetadataImage image = MetadataImage.EMPTY;
  private List<GroupLag> groups = List.of();

  ReportedCluster() {
    for (int id : NODES) {
      UUID uuid = new UUID(0, id);
      apply(
          new MetadataRecord.BrokerRegistered(
              id, uuid, uuid, "n" + id + ":1", 0, "", 1 << 20, "", 0, "", 0, 0));
      apply(new MetadataRecord.BrokerUnfenced(id, image.brokers().get(id).epoch()));
      voters.add(new Voter(id, uuid, "n" + id + ":1"));
    }
    apply(new MetadataRecord.TopicCreated("orders", ORDERS.topicId(), Map.of()));
    apply(new MetadataRecord.TopicCreated(TopicName.GROUPS, GROUPS.topicId(), Map.of()));
    elect(ORDERS, 2);
    elect(GROUPS, 3);
  }

  private void apply(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }

  void elect(PartitionId partition, int leader) {
    apply(
        new MetadataRecord.PartitionChanged(
            partition, new PartitionState(NODES, NODES, List.of(), leader, 0, 0, false)));
  }

  /** Polls at this second, and returns the first group, or null if there is none. */
  GroupLag pollAt(long second) {
    groups = tracker.update(view(), second * 1_000);
    return groups.isEmpty() ? null : groups.getFirst();
  }

  ClusterStatusReport status() {
    return ClusterStatusReport.of(view(), groups, new ClusterHistory(), List.of());
  }

  ClusterView view() {
    Map<Integer, NodeObservation> peers = new TreeMap<>();
    NODES.forEach(id -> peers.put(id, NodeObservation.of(reportOf(id), 0)));
    silentNodes.forEach((id, contact) -> peers.put(id, NodeObservation.withoutReport(contact)));
    return new ClusterView(1, image, controller, voters, peers, 0);
  }

  private NodeReport reportOf(int id) {
    boolean coordinates = id == 3 && coordinatorResponds;
    var log =
        new ReplicaStatus(
            ORDERS,
            startOffset,
            highWatermark + offsetsAboveHighWatermark,
            highWatermark,
            0,
            null,
            false,
            CompactionStatus.NONE,
            false,
            ArchiveStatus.NONE);
    return new NodeReport(
        600_000,
        new BrokerStatus(controller, voters, List.of(log), List.of(), 0, 0),
        new NodeReport.Disk("/data", 500, 1_000, false, 1, null),
        coordinates ? groupIds.stream().map(this::listed).toList() : List.of(),
        /* silent= */ List.of(),
        /* machines= */ List.of(),
        ClockSkew.NONE,
        /* failures= */ List.of(),
        /* loaded= */ Set.of(),
        /* hasOutdatedVoters= */ false,
        /* deadMembers= */ List.of(),
        coordinates ? List.of(0) : List.of(),
        /* dashboard= */ null);
  }

  private ListedGroup listed(String id) {
    return new ListedGroup(
        id,
        hasMember ? List.of(new ListedMember("a", List.of(ORDERS))) : List.of(),
        committed < 0 ? List.of() : List.of(new CommittedOffset(ORDERS, committed, 0)),
        hasMember ? GroupState.STABLE : GroupState.EMPTY,
        "consumer",
        /* consumerEpoch= */ 0,
        hasMember || sinceJoinMs > 0 ? List.of(ORDERS.topicId()) : List.of(),
        sinceJoinMs);
  }
}
