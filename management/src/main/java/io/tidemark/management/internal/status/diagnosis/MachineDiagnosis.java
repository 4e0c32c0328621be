package io.tidemark.management.internal.status.diagnosis;

import static java.util.stream.Collectors.toSet;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machine.internal.core.MachinesStatus;
import io.tidemark.machine.internal.core.model.ParkedWorkEntry;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.MachineReplicaReport;
import io.tidemark.management.internal.status.NodeReport;
import io.tidemark.management.internal.status.QuantityFormatter;
import io.tidemark.management.internal.status.diagnosis.Problem.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Finds the problems of one node's state machines, at most one of each kind. A pure core. */
final class MachineDiagnosis {
  private static final long BLOCKED_MS = 10_000;

  /** An application may need this time from the start of its node until it starts its types. */
  private static final long START_MS = 30_000;

  private MachineDiagnosis() {}

  static List<Problem> of(ClusterView view, int node, NodeReport report) {
    List<Problem> found = new ArrayList<>();
    first(report, it -> it.state().unavailable() > 0)
        .map(
            it ->
                Kind.MACHINE_FAILED
                    .of(
                        "Node %s cannot serve %s of type '%s'.",
                        node,
                        QuantityFormatter.count(it.state().unavailable(), "machine"),
                        it.state().type())
                    .withData(example(it)))
        .ifPresent(found::add);
    first(report, it -> it.state().divergences() > 0)
        .map(
            it ->
                Kind.MACHINE_DIVERGED
                    .of(
                        "On node %s, machines of type '%s' differed from the leader's in %s.",
                        node,
                        it.state().type(),
                        QuantityFormatter.count(it.state().divergences(), "comparison"))
                    .withData(example(it)))
        .ifPresent(found::add);
    first(report, it -> it.state().parked() > 0)
        .map(it -> parked(node, it.state(), report))
        .ifPresent(found::add);
    first(report, it -> !it.state().messages().waiting().isEmpty())
        .map(it -> waiting(node, it.state()))
        .ifPresent(found::add);
    first(report, it -> it.silentMs() > BLOCKED_MS)
        .map(
            it ->
                Kind.MACHINES_BLOCKED.of(
                    "On node %s, partition %s of machine type '%s' has been blocked for %s.",
                    node,
                    it.partition().partition(),
                    it.state().type(),
                    QuantityFormatter.duration(it.silentMs())))
        .ifPresent(found::add);
    Set<PartitionId> running =
        report.machines().stream().map(MachineReplicaReport::partition).collect(toSet());
    view.image().partitionsOn(node).stream()
        .filter(it -> report.uptimeMs() > START_MS && !running.contains(it))
        .filter(it -> view.replica(it, node).endOffset() > 0)
        .map(view::topicOf)
        .filter(it -> it.startsWith(TopicName.MACHINES))
        .findFirst()
        .map(
            it ->
                Kind.MACHINES_NOT_STARTED.of(
                    "Node %s has replicas of machine type '%s', but does not run that type.",
                    node, it.substring(TopicName.MACHINES.length())))
        .ifPresent(found::add);
    return found;
  }

  private static Problem waiting(int node, MachinesStatus sender) {
    var target = sender.messages().waiting().entrySet().iterator().next();
    return Kind.MESSAGES_WAITING.of(
        "On node %s, messages of type '%s' wait for type '%s': %s.",
        node, sender.type(), target.getKey(), target.getValue());
  }

  private static Problem parked(int node, MachinesStatus first, NodeReport report) {
    long all =
        report.machines().stream()
            .map(MachineReplicaReport::state)
            .filter(it -> it.type().equals(first.type()))
            .mapToLong(MachinesStatus::parked)
            .sum();
    ParkedWorkEntry oldest = first.oldestParked();
    return Kind.WORK_PARKED
        .of(
            "Node %s has parked %s of type '%s'.",
            node, QuantityFormatter.count(all, "work item"), first.type())
        .withData(
            oldest == null
                ? ""
                : "The %s of machine '%s' fails: %s"
                    .formatted(
                        ParkedWorkEntry.nameOf(oldest.key()),
                        oldest.id(),
                        oldest.reason().lines().findFirst().orElse("")));
  }

  private static Optional<MachineReplicaReport> first(
      NodeReport report, Predicate<MachineReplicaReport> wrong) {
    return report.machines().stream().filter(wrong).findFirst();
  }

  private static String example(MachineReplicaReport replica) {
    return replica.state().problems().entrySet().stream()
        .findFirst()
        .map(it -> "Machine '%s': %s".formatted(it.getKey(), it.getValue()))
        .orElse("");
  }
}
