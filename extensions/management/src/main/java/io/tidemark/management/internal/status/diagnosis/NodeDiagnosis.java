package io.tidemark.management.internal.status.diagnosis;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.partition.compaction.CompactionStatus;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.NodeReport;
import io.tidemark.management.internal.status.QuantityFormatter;
import io.tidemark.management.internal.status.diagnosis.Problem.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * Finds the problems of one node for the dashboard and {@code tidemark status}. If the node has
 * sent a status report, it checks the disk, network, replication, compaction, background tasks and
 * clock. Otherwise, it explains whether the node is down, unreachable or still starting.
 */
final class NodeDiagnosis {
  private static final long SLOW_FLUSH_MS = 250;

  private static final int MIN_FREE_SPACE_PERCENT = 10;

  /**
   * Limits the failing background tasks reported per node, so that they do not bury other problems.
   */
  private static final int MAX_FAILURES = 10;

  private final ClusterView view;
  private final RegisteredBroker broker;
  private final int id;

  private final List<Problem> problems = new ArrayList<>();

  private NodeDiagnosis(ClusterView view, RegisteredBroker broker) {
    this.view = view;
    this.broker = broker;
    this.id = broker.id();
  }

  static List<Problem> findProblems(ClusterView view, RegisteredBroker broker) {
    NodeDiagnosis diagnosis = new NodeDiagnosis(view, broker);
    NodeReport report = view.peer(broker.id()).report();
    if (report != null) {
      diagnosis.checkReport(report);
    } else if (!view.mayStop(broker.id())) {
      diagnosis.explainMissingReport();
    }
    diagnosis.checkServices();
    return diagnosis.problems;
  }

  /** Reports a node that stores partitions of internal topics, but lacks the code to lead them. */
  private void checkServices() {
    MetadataImage image = view.image();
    List<PartitionId> followed =
        image.partitionsOn(id).stream()
            .filter(partition -> !image.mayLead(id, image.topicNameOf(partition)))
            .toList();
    if (!followed.isEmpty()) {
      problems.add(
          Kind.SERVICES_MISSING.of(
              "Node %s lacks the services, so it can neither lead nor compact %s.",
              id, QuantityFormatter.partitions(followed.size(), image.nameOf(followed.get(0)))));
    }
  }

  /** Reports why the node has sent no report: it is down, unreachable or still starting. */
  private void explainMissingReport() {
    ClusterView.State state = view.stateOf(broker);
    if (state == ClusterView.State.DOWN) {
      String reason = broker.shuttingDown() ? "it was shut down" : "its process has exited";
      problems.add(
          Kind.NODE_DOWN.of(
              "Node %s (%s) is down: %s.%s",
              id, broker.address(), reason, describeRemainingVoters()));
    } else if (state == ClusterView.State.FENCED) {
      problems.add(Kind.NODE_FENCED.of("Node %s has registered, and is not in service yet.", id));
    } else if (state == ClusterView.State.UNREACHABLE) {
      String reason;
      if (broker.fenced() || view.isStale()) {
        reason =
            "Its process was not seen to exit: there is a network partition, or its host hangs or is off."
                + describeRemainingVoters();
      } else {
        reason =
            "The controller still receives its heartbeats: there is a network partition between the two nodes, or it does not run the management module.";
      }
      problems.add(
          Kind.NODE_UNREACHABLE.of(
              "Node %s (%s) does not answer node %s. %s",
              id, broker.address(), view.self(), reason));
    }
  }

  /**
   * Returns a sentence that says how many voters remain without this node, or an empty string if it
   * is not a voter.
   */
  private String describeRemainingVoters() {
    if (!view.isVoter(id)) {
      return "";
    }
    long runningVoters =
        view.nodesInState(ClusterView.State.UP).stream().filter(view::isVoter).count();
    int voterCount = view.voters().size();
    return " It is a voter: the controller quorum has %s of %s left, and needs %s."
        .formatted(runningVoters, voterCount, voterCount / 2 + 1);
  }

  private void checkReport(NodeReport report) {
    checkStorage(report);
    checkNetwork(report);
    // A storage or network problem already explains why a node is fenced or behind, so report those
    // symptoms only if there is no such problem.
    if (problems.isEmpty()) {
      checkReplication(report);
    }
    checkDiskLimits(report.disk());
    checkCompaction(report);
    checkObjectStore(report);
    checkBackgroundWork(report);
    checkClock(report);
  }

  /**
   * Reports a failed or full disk, damaged logs, and replicas with committed records that their
   * leader lacks.
   */
  private void checkStorage(NodeReport report) {
    NodeReport.Disk disk = report.disk();
    List<ReplicaStatus> replicas = report.broker().replicas();
    List<ReplicaStatus> failed =
        replicas.stream().filter(it -> it.failure() != null && !it.damaged()).toList();
    List<ReplicaStatus> damaged = replicas.stream().filter(ReplicaStatus::damaged).toList();
    if (disk.failure() != null) {
      problems.add(
          Kind.DISK_FAILED.of(
              "The disk of node %s has failed: %s %s.", id, disk.directory(), disk.failure()));
    } else if (disk.full()) {
      problems.add(
          Kind.DISK_FULL.of(
              "The disk of node %s is full: %s. The node rejects records, to keep its reserve and tidemark.storage.min-free-space.",
              id, formatFreeSpace(disk)));
    } else if (!failed.isEmpty()) {
      problems.add(
          Kind.DISK_FAILED.of(
              "Node %s cannot use the log of %s: %s.",
              id, formatPartitions(failed), failed.get(0).failure()));
    }
    List<ReplicaStatus> aheadOfLeader =
        replicas.stream().filter(ReplicaStatus::aheadOfLeader).toList();
    if (!aheadOfLeader.isEmpty()) {
      problems.add(
          Kind.LEADER_LACKS_RECORDS.of(
              "Node %s has committed records of %s that the leader lacks. It keeps them, and does not follow.",
              id, formatPartitions(aheadOfLeader)));
    }
    if (!damaged.isEmpty()) {
      problems.add(
          Kind.LOG_DAMAGED.of(
              "The log of %s on node %s is damaged.", formatPartitions(damaged), id));
    }
  }

  /**
   * Returns the partition's name for a single replica, and otherwise a count such as "3
   * partitions".
   */
  private String formatPartitions(List<ReplicaStatus> replicas) {
    return QuantityFormatter.partitions(
        replicas.size(), view.image().nameOf(replicas.get(0).partition()));
  }

  private static String formatFreeSpace(NodeReport.Disk disk) {
    return String.format(
        Locale.ROOT,
        "%,d of %,d MiB are free in %s",
        disk.freeBytes() >> 20,
        disk.sizeBytes() >> 20,
        disk.directory());
  }

  /**
   * Reports a network partition only if neither node reaches the other. A one-sided failure may
   * just mean that a node has not yet noticed the other's restart.
   */
  private void checkNetwork(NodeReport report) {
    for (int other : report.silent()) {
      NodeReport otherReport = view.peer(other).report();
      if (id < other && otherReport != null && otherReport.silent().contains(id)) {
        problems.add(
            Kind.NODE_UNREACHABLE.of(
                "Nodes %s and %s both run, but do not reach each other: there is a network partition between them.",
                id, other));
      }
    }
  }

  /** Reports a running node that is fenced, or whose replicas have dropped out of the ISR. */
  private void checkReplication(NodeReport report) {
    String uptime = QuantityFormatter.duration(report.uptimeMs());
    if (!broker.isEligible()) {
      problems.add(
          Kind.NODE_FENCED.of("Node %s started %s ago, and is not in service.", id, uptime));
      return;
    }
    List<PartitionId> behind =
        view.image().partitionsOn(id).stream().filter(this::isBehind).toList();
    if (!behind.isEmpty()) {
      long lag = behind.stream().mapToLong(it -> Math.max(0, view.lag(it, id))).sum();
      problems.add(
          Kind.FOLLOWER_BEHIND.of(
              "Node %s is %sbehind the leader in %s. The node has been running for %s.",
              id,
              lag == 0 ? "" : QuantityFormatter.count(lag, "record") + " ",
              QuantityFormatter.partitions(behind.size(), view.image().nameOf(behind.get(0))),
              uptime));
    }
  }

  /**
   * Returns whether the node is missing from the ISR of a partition that has a leader. A replica
   * that a reassignment is still adding does not count.
   */
  private boolean isBehind(PartitionId partition) {
    PartitionState state = view.image().requirePartition(partition);
    return state.leader() != PartitionState.NO_LEADER
        && !state.isr().contains(id)
        && !state.adding().contains(id);
  }

  /** Reports a disk that is slow or almost full. */
  private void checkDiskLimits(NodeReport.Disk disk) {
    if (disk.flushMs() > SLOW_FLUSH_MS) {
      problems.add(
          Kind.DISK_SLOW.of(
              "The disk of node %d is slow: a flush takes %,d ms.", id, disk.flushMs()));
    }
    if (!disk.full() && disk.freeBytes() < disk.sizeBytes() / 100 * MIN_FREE_SPACE_PERCENT) {
      problems.add(
          Kind.DISK_SPACE_LOW.of(
              "The disk of node %s is almost full: %s.", id, formatFreeSpace(disk)));
    }
  }

  private void checkCompaction(NodeReport report) {
    List<ReplicaStatus> replicas = report.broker().replicas();
    List<ReplicaStatus> failed =
        replicas.stream().filter(it -> it.compaction().failure() != null).toList();
    List<ReplicaStatus> overdue =
        replicas.stream()
            .filter(it -> it.compaction().failure() == null && it.compaction().overdueMs() > 0)
            .sorted(Comparator.comparingLong(it -> -it.compaction().overdueMs()))
            .toList();
    if (!failed.isEmpty()) {
      problems.add(
          Kind.COMPACTION_FAILED.of(
              "Node %s cannot compact %s: %s.",
              id, formatPartitions(failed), failed.get(0).compaction().failure()));
    }
    if (!overdue.isEmpty()) {
      CompactionStatus longest = overdue.get(0).compaction();
      problems.add(
          Kind.COMPACTION_OVERDUE.of(
              "Compaction of %s on node %s is %s overdue: %s.",
              formatPartitions(overdue),
              id,
              QuantityFormatter.duration(longest.overdueMs()),
              longest.overdueReason()));
    }
  }

  private void checkObjectStore(NodeReport report) {
    List<ReplicaStatus> failed =
        report.broker().replicas().stream().filter(it -> it.archive().failure() != null).toList();
    if (!failed.isEmpty()) {
      problems.add(
          Kind.OBJECT_STORE_FAILED.of(
              "Node %s cannot use the object store for %s: %s.",
              id, formatPartitions(failed), failed.get(0).archive().failure()));
    }
  }

  private void checkBackgroundWork(NodeReport report) {
    report.failures().stream()
        .limit(MAX_FAILURES)
        .map(
            failure ->
                Kind.BACKGROUND_TASK_FAILED
                    .of("%s fails on node %s.", failure.work(), id)
                    .withDetails("Cause: " + failure.reason()))
        .forEach(problems::add);
  }

  private void checkClock(NodeReport report) {
    long aheadMs = report.clock().aheadMs();
    if (aheadMs != 0) {
      problems.add(
          Kind.CLOCK_SKEW.of(
              "The clock of node %s is %s %s %s.",
              id,
              QuantityFormatter.duration(Math.abs(aheadMs)),
              aheadMs > 0 ? "ahead of" : "behind",
              report.clock().disputed()
                  ? "another node's, and no majority says which is right"
                  : "the cluster's time"));
    }
  }
}
