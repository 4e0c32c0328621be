package io.tidemark.management.internal.status;

import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machine.internal.core.MachinesStatus;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * One type of state machine in the whole cluster. Machines and timers are those that the leaders
 * report.
 *
 * @param pending messages and calls
 * @param parked timers, calls and messages that fail
 * @param led partitions whose leader runs commands
 * @param loaded replicas that could lead at once
 */
public record MachineSummary(
    String type,
    long machines,
    long inMemory,
    long timers,
    long pending,
    long parked,
    int led,
    int partitions,
    int loaded,
    int replicas) {

  public static List<MachineSummary> of(ClusterView view) {
    List<MachineReplicaReport> reported =
        view.peers().values().stream()
            .filter(it -> it.report() != null)
            .flatMap(it -> it.report().machines().stream())
            .toList();
    return view.image().topicsById().values().stream()
        .map(it -> it.name())
        .filter(it -> it.startsWith(TopicName.MACHINES))
        .sorted()
        .map(topic -> of(view, topic, reported))
        .toList();
  }

  private static MachineSummary of(
      ClusterView view, String topic, List<MachineReplicaReport> reported) {
    var partitions = view.image().partitionsOf(topic);
    List<MachineReplicaReport> replicas =
        reported.stream().filter(it -> partitions.contains(it.partition())).toList();
    // A replaced leader may still report that it leads, so each partition counts once.
    List<MachinesStatus> leaders =
        partitions.stream()
            .flatMap(
                id ->
                    replicas.stream()
                        .filter(it -> it.leads() && it.partition().equals(id))
                        .limit(1))
            .map(MachineReplicaReport::state)
            .toList();
    return new MachineSummary(
        topic.substring(TopicName.MACHINES.length()),
        sum(leaders, MachinesStatus::machines),
        sum(leaders, MachinesStatus::inMemory),
        sum(leaders, MachinesStatus::timers),
        sum(leaders, MachinesStatus::pending),
        sum(leaders, MachinesStatus::parked),
        leaders.size(),
        partitions.size(),
        (int) replicas.stream().filter(MachineReplicaReport::loaded).count(),
        partitions.stream().mapToInt(it -> view.image().partition(it).replicas().size()).sum());
  }

  private static long sum(List<MachinesStatus> all, ToLongFunction<MachinesStatus> figure) {
    return all.stream().mapToLong(figure).sum();
  }
}
