package io.tidemark.management.internal.status;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * One row of the dashboard's partition table, with the partition's leader and the offsets and ISR
 * membership of each replica. Offsets are -1 if the replica's node has not reported them.
 *
 * @param leader the ID of the leader's node, or −1 if there is no leader
 * @param epoch the leader epoch
 * @param stale whether the leader and the ISR may be old; see {@link ClusterView#isStale}
 */
public record PartitionRow(
    String topic, int partition, int leader, int epoch, boolean stale, List<Replica> replicas) {
  private static final int OFFLINE = 0;
  private static final int UNDER_REPLICATED = 1;
  private static final int IN_SYNC = 2;

  /**
   * One replica of the partition.
   *
   * @param lag how many of the leader's records the replica lacks, or −1 if unknown
   * @param failed whether its log has failed or is damaged
   * @param joining whether a reassignment is adding the replica
   */
  public record Replica(
      int node,
      boolean inSync,
      boolean failed,
      boolean joining,
      long endOffset,
      long highWatermark,
      long lag) {}

  /**
   * Returns the partitions of the matching topics, starting with those that have no leader,
   * followed by the under-replicated ones.
   */
  public static List<PartitionId> listWorstFirst(ClusterView view, Predicate<String> topicFilter) {
    MetadataImage image = view.image();
    List<List<PartitionId>> partitionsByRank =
        List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    image.topicsByName().keySet().stream()
        .filter(topicFilter)
        .sorted(Comparator.comparing(TopicName::isInternal))
        .flatMap(it -> image.partitionsOf(it).stream())
        .forEach(it -> partitionsByRank.get(rankOf(view.partitionState(it))).add(it));
    return partitionsByRank.stream().flatMap(List::stream).toList();
  }

  public static boolean isInternalAndInSync(ClusterView view, PartitionId id) {
    return TopicName.isInternal(view.topicOf(id)) && rankOf(view.partitionState(id)) == IN_SYNC;
  }

  /**
   * Returns a partition's sort key, which is lowest if it is offline and highest if all replicas
   * are in sync.
   */
  private static int rankOf(PartitionState state) {
    if (state.leader() == PartitionState.NO_LEADER) {
      return OFFLINE;
    }
    return state.isr().size() < state.replicas().size() ? UNDER_REPLICATED : IN_SYNC;
  }

  public static PartitionRow of(ClusterView view, PartitionId id) {
    PartitionState state = view.partitionState(id);
    List<Replica> replicas = new ArrayList<>();
    for (int node : new TreeSet<>(state.replicas())) {
      ReplicaStatus log = view.replica(id, node);
      boolean failed = log.damaged() || state.offline().contains(node);
      replicas.add(
          new Replica(
              node,
              state.isr().contains(node),
              failed,
              state.adding().contains(node),
              log.endOffset(),
              log.highWatermark(),
              view.lag(id, node)));
    }
    return new PartitionRow(
        view.topicOf(id),
        id.partition(),
        state.leader(),
        state.leaderEpoch(),
        view.isStale(),
        replicas);
  }
}
