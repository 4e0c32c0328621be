package io.tidemark.management.internal.status.diagnosis;

import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.BackupStatus;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.management.internal.status.ClusterHealth;
import io.tidemark.management.internal.status.ClusterHistory;
import io.tidemark.management.internal.status.ClusterHistoryEvent;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.EntityFailoverEvent;
import io.tidemark.management.internal.status.GroupLag;
import io.tidemark.management.internal.status.MachineSummary;
import io.tidemark.management.internal.status.NodeReport;
import io.tidemark.management.internal.status.Severity;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The overall status of a cluster as one node sees it, including its problems, nodes and recent
 * events. The dashboard and {@code tidemark status} receive it as JSON.
 *
 * @param healthy true if no partition is under-replicated and no problem is more severe than {@code
 *     INFO}. A cluster that would not survive the loss of one node has such a problem, and is
 *     therefore not healthy
 * @param reportedBy the ID of the reporting node
 * @param records the sum of all high watermarks in the application's topics, and in those of its
 *     entities and state machines
 * @param featureLevel the cluster-wide version of the stored and wire formats, or 0 while a new
 *     cluster is forming
 * @param commonLevel the highest feature level that all nodes support
 * @param events the recent events, newest first
 * @param backup null if backups are disabled
 */
public record ClusterStatusReport(
    boolean healthy,
    String summary,
    List<Problem> problems,
    int reportedBy,
    ClusterHealth counts,
    long records,
    int featureLevel,
    int commonLevel,
    List<Node> nodes,
    List<ClusterHistoryEvent> events,
    @Nullable LastBackup backup,
    List<EntityFailoverEvent> failovers,
    List<MachineSummary> machines) {
  /**
   * When the cluster last completed a backup.
   *
   * @param ageMs the age of the last complete backup or, if there is none, the time since backups
   *     were enabled
   * @param lastCompleteMs the time of that backup in milliseconds since the epoch, or 0 if there is
   *     none
   */
  public record LastBackup(long ageMs, long lastCompleteMs) {}

  /**
   * One row of the table of nodes.
   *
   * @param drained whether the node was asked to drain, and has no replicas and no vote left
   * @param inSync how many of its replicas are in sync, leaders included
   * @param maxLevel the highest feature level that its version supports
   * @param disk null when the node does not respond
   */
  public record Node(
      int id,
      String address,
      String version,
      int maxLevel,
      ClusterView.State state,
      NodeState.Mode mode,
      boolean drained,
      boolean controller,
      boolean voter,
      long leaders,
      long inSync,
      long replicas,
      NodeReport.@Nullable Disk disk) {}

  /**
   * Diagnoses the cluster's problems, and assembles its status.
   *
   * @param stalledGroups the consumer groups that have unread records but have not committed for
   *     too long
   */
  public static ClusterStatusReport of(
      ClusterView view,
      List<GroupLag> stalledGroups,
      ClusterHistory history,
      List<EntityFailoverEvent> failovers) {
    ClusterHealth counts = ClusterHealth.of(view.image());
    List<Problem> problems = ClusterDiagnosis.findProblems(view, counts, stalledGroups);
    long seriousProblems = problems.stream().filter(it -> it.severity() != Severity.INFO).count();
    long records =
        view.image().partitions().keySet().stream()
            .filter(it -> !TopicName.INTERNAL.contains(view.topicOf(it)))
            .mapToLong(it -> Math.max(0, view.mostAdvancedReplica(it).highWatermark()))
            .sum();
    return new ClusterStatusReport(
        seriousProblems == 0 && counts.underReplicated() == 0,
        ClusterDiagnosis.summarize(view, counts, seriousProblems),
        problems,
        view.self(),
        counts,
        records,
        view.image().features().level().number(),
        view.image().features().commonLevel(),
        view.image().brokers().values().stream().map(it -> describeNode(view, it)).toList(),
        history.events(view, failovers),
        lastBackupOf(view),
        failovers,
        MachineSummary.of(view));
  }

  /**
   * Returns a copy whose problems quote no application data, for users who may not read that data.
   */
  public ClusterStatusReport withoutApplicationData() {
    return new ClusterStatusReport(
        healthy,
        summary,
        problems.stream().map(Problem::withoutApplicationData).toList(),
        reportedBy,
        counts,
        records,
        featureLevel,
        commonLevel,
        nodes,
        events,
        backup,
        failovers,
        machines);
  }

  /** Returns the age and time of the last complete backup, or null if backups are disabled. */
  private static @Nullable LastBackup lastBackupOf(ClusterView view) {
    BackupStatus status = view.image().backups().status();
    return status.enabled()
        ? new LastBackup(status.ageMs(view.wallClockMs()), status.lastCompleteMs())
        : null;
  }

  private static Node describeNode(ClusterView view, RegisteredBroker broker) {
    int id = broker.id();
    NodeReport report = view.peer(id).report();
    List<PartitionState> states =
        view.image().partitionsOn(id).stream().map(view.image()::requirePartition).toList();
    return new Node(
        id,
        broker.address(),
        view.image().features().buildOf(id).version(),
        view.image().features().buildOf(id).maxLevel(),
        view.stateOf(broker),
        view.image().nodes().stateOf(id).mode(),
        view.image().nodes().stateOf(id).mode() == NodeState.Mode.DRAINING && view.mayStop(id),
        view.controller() == id,
        view.isVoter(id),
        states.stream().filter(it -> it.leader() == id).count(),
        states.stream().filter(it -> it.isr().contains(id)).count(),
        states.size(),
        report == null ? null : report.disk());
  }
}
