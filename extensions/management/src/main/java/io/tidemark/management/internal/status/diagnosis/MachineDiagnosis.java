package io.tidemark.management.internal.status.diagnosis;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.MachineReplicaReport;
import io.tidemark.management.internal.status.NodeReport;
import io.tidemark.management.internal.status.QuantityFormatter;
import io.tidemark.management.internal.status.diagnosis.Problem.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds problems with replicated state machines for the cluster's status, such as unreadable state,
 * replicas that differ from their leader, blocked or saturated threads, or a node that has replicas
 * of a state machine type for which the application has not called {@code Machines.init} there.
 * {@link ParkedWorkDiagnosis} covers failing timers.
 *
 * <p>A faulty release usually affects every node in the same way, so each problem is reported once
 * per state machine type, with a list of the affected nodes.
 */
final class MachineDiagnosis {
  private static final long BLOCKED_AFTER_MS = 10_000;

  /** Even a saturated thread spends some time between its inputs, which is not measured. */
  private static final int SATURATED_PERCENT = 80;

  /**
   * How long after a node's start the application may take to initialize its state machine types
   * before they are reported as missing.
   */
  private static final long STARTUP_GRACE_MS = 30_000;

  /** How long after a node's start it is reported that its release check had no sample. */
  private static final long UNCHECKED_RELEASE_NOTICE_MS = Duration.ofDays(1).toMillis();

  private record Replica(int node, long uptimeMs, MachineReplicaReport report) {
    MachinesStatus state() {
      return report.state();
    }

    boolean hasRecentlyStartedWithoutSample() {
      return state().startedWithoutSample() && uptimeMs < UNCHECKED_RELEASE_NOTICE_MS;
    }

    /**
     * A follower is also busy while it loads its state, and a blocked thread is reported as such.
     */
    boolean isSaturatedLeader() {
      return report.leads()
          && report.busyPercent() >= SATURATED_PERCENT
          && report.silentMs() <= BLOCKED_AFTER_MS;
    }
  }

  private MachineDiagnosis() {}

  static List<Problem> findProblems(ClusterView view) {
    List<Replica> replicas = new ArrayList<>();
    Map<String, List<Integer>> notStarted = new TreeMap<>();
    for (int node : view.image().brokers().keySet()) {
      NodeReport report = view.peer(node).report();
      if (report != null) {
        report.machines().forEach(it -> replicas.add(new Replica(node, report.uptimeMs(), it)));
        typesNotStarted(view, node, report)
            .forEach(type -> notStarted.computeIfAbsent(type, it -> new ArrayList<>()).add(node));
      }
    }
    List<Problem> problems = new ArrayList<>();
    groupFaultyByType(replicas, it -> it.state().unavailable() > 0)
        .forEach((type, affected) -> problems.add(describeUnavailable(type, affected)));
    groupFaultyByType(replicas, it -> it.state().divergences() > 0)
        .forEach((type, affected) -> problems.add(describeDiverged(type, affected)));
    groupFaultyByType(replicas, it -> it.report.silentMs() > BLOCKED_AFTER_MS)
        .forEach((type, affected) -> problems.add(describeBlocked(type, affected)));
    groupFaultyByType(replicas, Replica::isSaturatedLeader)
        .forEach((type, affected) -> problems.add(describeSaturated(type, affected)));
    List<Replica> unchecked =
        replicas.stream().filter(Replica::hasRecentlyStartedWithoutSample).toList();
    if (!unchecked.isEmpty()) {
      problems.add(describeUnchecked(unchecked));
    }
    notStarted.forEach(
        (type, nodes) ->
            problems.add(
                Kind.MACHINES_NOT_STARTED.of(
                    nodes.size() == 1
                        ? "%s has replicas of machine type '%s', but does not run that type."
                        : "%s have replicas of machine type '%s', but do not run that type.",
                    QuantityFormatter.capitalize(QuantityFormatter.nodes(nodes)),
                    type)));
    return problems;
  }

  /** Groups the replicas that match the predicate by their state machine type. */
  private static Map<String, List<Replica>> groupFaultyByType(
      List<Replica> replicas, Predicate<Replica> isFaulty) {
    return replicas.stream()
        .filter(isFaulty)
        .collect(Collectors.groupingBy(it -> it.state().type(), TreeMap::new, Collectors.toList()));
  }

  private static String formatNodes(List<Replica> replicas) {
    return QuantityFormatter.nodes(replicas.stream().map(Replica::node).distinct().toList());
  }

  /** Describes a start without a sample once for all types, because a crash affects them alike. */
  private static Problem describeUnchecked(List<Replica> replicas) {
    return Kind.RELEASE_UNCHECKED.of(
        "%s started without a current sample of states, so the release check may have missed a changed event handler of these machine types: %s.",
        QuantityFormatter.capitalize(formatNodes(replicas)),
        replicas.stream()
            .map(it -> it.state().type())
            .distinct()
            .sorted()
            .collect(Collectors.joining(", ")));
  }

  /** Describes the problem that these replicas cannot serve some of a type's state machines. */
  private static Problem describeUnavailable(String type, List<Replica> replicas) {
    // The replicas of a partition usually fail for the same state machines, so take the maximum per
    // partition to avoid counting them repeatedly.
    Map<PartitionId, Integer> counts = new HashMap<>();
    replicas.forEach(
        replica ->
            counts.merge(replica.report.partition(), replica.state().unavailable(), Math::max));
    long machines = counts.values().stream().mapToLong(it -> it).sum();
    return Kind.MACHINE_FAILED
        .of(
            "%s cannot serve %s of type '%s'.",
            QuantityFormatter.capitalize(formatNodes(replicas)),
            QuantityFormatter.count(machines, "state machine"),
            type)
        .withDetails(describeExampleFailure(replicas.get(0).report));
  }

  /** Describes the problem that the state on these replicas has differed from the leader's. */
  private static Problem describeDiverged(String type, List<Replica> replicas) {
    long comparisons = replicas.stream().mapToLong(it -> it.state().divergences()).sum();
    return Kind.MACHINE_DIVERGED
        .of(
            "On %s, state machines of type '%s' differed from the leader's in %s.",
            formatNodes(replicas), type, QuantityFormatter.count(comparisons, "comparison"))
        .withDetails(describeExampleFailure(replicas.get(0).report));
  }

  /**
   * Describes the problem that the threads of these replicas have stopped updating their status.
   */
  private static Problem describeBlocked(String type, List<Replica> replicas) {
    List<Integer> partitions =
        replicas.stream().map(it -> it.report.partition().partition()).distinct().toList();
    long silentMs = replicas.stream().mapToLong(it -> it.report.silentMs()).min().orElseThrow();
    return Kind.MACHINES_BLOCKED.of(
        "On %s, %s of machine type '%s' %s been blocked for %s.",
        formatNodes(replicas),
        QuantityFormatter.partitions(partitions.size(), "partition " + partitions.get(0)),
        type,
        partitions.size() == 1 ? "has" : "have",
        QuantityFormatter.duration(silentMs));
  }

  /** Describes the problem that the threads of these leaders are busy nearly all of the time. */
  private static Problem describeSaturated(String type, List<Replica> leaders) {
    int firstPartition = leaders.get(0).report.partition().partition();
    return Kind.MACHINES_SATURATED.of(
        "On %s, %s of machine type '%s' %s saturated, and busy %s%% of the time.",
        formatNodes(leaders),
        QuantityFormatter.partitions(leaders.size(), "partition " + firstPartition),
        type,
        leaders.size() == 1 ? "is" : "are",
        leaders.stream().mapToInt(it -> it.report.busyPercent()).min().orElseThrow());
  }

  /**
   * Returns the state machine types that a node does not run, although it stores records of them.
   * The list is empty while the node is still starting.
   */
  private static List<String> typesNotStarted(ClusterView view, int node, NodeReport report) {
    Set<PartitionId> running =
        report.machines().stream().map(MachineReplicaReport::partition).collect(Collectors.toSet());
    return view.image().partitionsOn(node).stream()
        .filter(it -> report.uptimeMs() > STARTUP_GRACE_MS && !running.contains(it))
        .filter(it -> view.replica(it, node).endOffset() > 0)
        .map(view::topicOf)
        .filter(it -> it.startsWith(TopicName.MACHINES))
        .distinct()
        .map(it -> it.substring(TopicName.MACHINES.length()))
        .toList();
  }

  /**
   * Describes one of the replica's failing state machines, or returns an empty string if there is
   * none.
   */
  private static String describeExampleFailure(MachineReplicaReport replica) {
    return replica.state().problems().entrySet().stream()
        .findFirst()
        .map(it -> "State machine '%s': %s".formatted(it.getKey(), it.getValue()))
        .orElse("");
  }
}
