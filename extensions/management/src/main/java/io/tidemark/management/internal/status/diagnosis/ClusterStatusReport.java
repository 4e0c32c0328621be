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
import io.tidemark.management.internal.status.Figure;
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
 * @param stale whether all that comes from the metadata, such as leaders and backups, may be old
 * @param unavailableCoordinators the number of partitions of the groups topic whose groups are
 *     unknown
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
    boolean stale,
    int unavailableCoordinators,
    Counts counts,
    Figure records,
    int featureLevel,
    int commonLevel,
    List<Node> nodes,
    List<ClusterHistoryEvent> events,
    @Nullable LastBackup backup,
    List<EntityFailoverEvent> failovers,
    List<MachineSummary> machines) {
  /**
   * The figures of {@link ClusterHealth}. Only a controller records failures, so those that count
   * failures are unknown while the status is stale.
   */
  public record Counts(
      long brokers,
      Figure fenced,
      long partitions,
      Figure offline,
      Figure underReplicated,
      Figure underMinIsr) {
    static Counts of(ClusterHealth health, boolean isStale) {
      return new Counts(
          health.brokers(),
          unknownIf(isStale, health.fenced()),
          health.partitions(),
          unknownIf(isStale, health.offline()),
          unknownIf(isStale, health.underReplicated()),
          unknownIf(isStale, health.underMinIsr()));
    }
  }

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
   * @param leaders how many partitions it leads; unknown if it is unreachable while the status is
   *     stale
   * @param inSync how many of its replicas are in sync, leaders included; unknown like {@code
   *     leaders}
   * @param maxLevel the highest feature level that its version supports
   * @param disk null when the node does not respond
   * @param dashboard the URL of its dashboard; null if it serves none or does not respond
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
      Figure leaders,
      Figure inSync,
      long replicas,
      NodeReport.@Nullable Disk disk,
      @Nullable String dashboard) {}

  /** Diagnoses the cluster's problems, and assembles its status. */
  public static ClusterStatusReport of(
      ClusterView view,
      List<GroupLag> groups,
      ClusterHistory history,
      List<EntityFailoverEvent> failovers) {
    ClusterHealth counts = ClusterHealth.of(view.image());
    List<Problem> problems = ClusterDiagnosis.findProblems(view, counts, groups);
    long seriousProblems = problems.stream().filter(it -> it.severity() != Severity.INFO).count();
    Figure records =
        view.image().partitions().keySet().stream()
            .filter(it -> !TopicName.INTERNAL.contains(view.topicOf(it)))
            .map(
                it ->
                    view.leaderLog(it)
                        .map(log -> Figure.of(log.highWatermark()))
                        .orElse(Figure.unknown()))
            .reduce(Figure.of(0), Figure::plus);
    return new ClusterStatusReport(
        seriousProblems == 0 && counts.underReplicated() == 0,
        ClusterDiagnosis.summarize(view, counts, seriousProblems),
        problems,
        view.self(),
        view.isStale(),
        view.countUnavailableCoordinators(),
        Counts.of(counts, view.isStale()),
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
        stale,
        unavailableCoordinators,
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
        view.image().partitionsOn(id).stream().map(view::partitionState).toList();
    boolean isUnknown =
        view.isStale() && report == null && view.stateOf(broker) != ClusterView.State.DOWN;
    return new Node(
        id,
        broker.address(),
        view.image().features().buildOf(id).version(),
        view.image().features().buildOf(id).maxLevel(),
        view.stateOf(broker),
        view.image().nodes().stateOf(id).mode(),
        view.image().nodes().stateOf(id).mode() == NodeState.Mode.DRAINING && view.mayStop(id),
        view.controller() == id && !view.isStale(),
        view.isVoter(id),
        unknownIf(isUnknown, states.stream().filter(it -> it.leader() == id).count()),
        unknownIf(isUnknown, states.stream().filter(it -> it.isr().contains(id)).count()),
        states.size(),
        report == null ? null : report.disk(),
        report == null ? null : report.dashboard());
  }

  private static Figure unknownIf(boolean isUnknown, long value) {
    return isUnknown ? Figure.unknown() : Figure.of(value);
  }
}
