package io.tidemark.management.internal.status;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.machines.internal.core.MachinesStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * The cluster-wide totals for one state machine type, as shown by the dashboard and {@code tidemark
 * status}. State machines and their timers are counted only on partition leaders, so that
 * replication does not multiply the numbers.
 *
 * @param parked the timers that have failed and are kept for a later retry
 * @param led the number of partitions whose leader is serving commands
 * @param leaders for each node that leads some of the partitions, how many it leads
 * @param loaded the replicas that have loaded their state, and could take over as leader
 *     immediately
 */
public record MachineSummary(
    String type,
    long machines,
    long inMemory,
    long timers,
    long parked,
    int led,
    int partitions,
    Map<Integer, Long> leaders,
    int loaded,
    int replicas) {

  /**
   * Returns whether the totals are only lower bounds, because a partition's leader has not
   * reported.
   */
  @JsonProperty(access = JsonProperty.Access.READ_ONLY)
  public boolean partial() {
    return led < partitions;
  }

  /** Returns the totals of every state machine type, sorted by the type's name. */
  public static List<MachineSummary> of(ClusterView view) {
    List<MachineReplicaReport> reported =
        view.reports().flatMap(it -> it.machines().stream()).toList();
    List<MachineReplicaReport> leaders = leadersOf(view);
    return view.image().topicsById().values().stream()
        .map(it -> it.name())
        .filter(it -> it.startsWith(TopicName.MACHINES))
        .sorted()
        .map(topic -> summarizeType(view, topic, reported, leaders))
        .toList();
  }

  /**
   * Returns one leader's report per partition. If a replaced leader still claims to lead, the
   * report of the leader in the metadata takes precedence.
   */
  public static List<MachineReplicaReport> leadersOf(ClusterView view) {
    Map<PartitionId, MachineReplicaReport> leaders = new LinkedHashMap<>();
    view.peers()
        .forEach(
            (node, peer) -> {
              if (peer.report() == null) {
                return;
              }
              for (MachineReplicaReport replica : peer.report().machines()) {
                PartitionState state = view.image().partitions().get(replica.partition());
                if (replica.leads() && state != null) {
                  leaders.merge(
                      replica.partition(),
                      replica,
                      (other, own) -> state.leader() == node ? own : other);
                }
              }
            });
    return List.copyOf(leaders.values());
  }

  private static MachineSummary summarizeType(
      ClusterView view,
      String topic,
      List<MachineReplicaReport> reported,
      List<MachineReplicaReport> allLeaders) {
    var partitions = view.image().partitionsOf(topic);
    List<MachineReplicaReport> replicas =
        reported.stream().filter(it -> partitions.contains(it.partition())).toList();
    List<MachinesStatus> leaders =
        allLeaders.stream()
            .filter(it -> partitions.contains(it.partition()))
            .map(MachineReplicaReport::state)
            .toList();
    return new MachineSummary(
        topic.substring(TopicName.MACHINES.length()),
        sum(leaders, MachinesStatus::machines),
        sum(leaders, MachinesStatus::inMemory),
        sum(leaders, MachinesStatus::timers),
        sum(leaders, MachinesStatus::parked),
        leaders.size(),
        partitions.size(),
        partitions.stream()
            .map(it -> view.partitionState(it).leader())
            .filter(leader -> leader >= 0)
            .collect(Collectors.groupingBy(node -> node, TreeMap::new, Collectors.counting())),
        (int) replicas.stream().filter(MachineReplicaReport::loaded).count(),
        partitions.stream()
            .mapToInt(it -> view.image().requirePartition(it).replicas().size())
            .sum());
  }

  private static long sum(List<MachinesStatus> statuses, ToLongFunction<MachinesStatus> value) {
    return statuses.stream().mapToLong(value).sum();
  }
}
