package io.tidemark.management.internal.status;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.wire.ReplicaMessage.Described;
import io.tidemark.internal.wire.ReplicationDetails;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The detailed replication state of one partition, which the dashboard and the command line show
 * when an operator inspects it. It combines the leader and ISR from the metadata with each
 * replica's offsets and leader epochs, which reveals where a replica lags or has diverged.
 *
 * @param leader the ID of the leader's node, or −1 if there is no leader
 * @param stale whether the leader and the ISR may be old; see {@link ClusterView#isStale}
 * @param events recent elections, ISR changes and truncations, newest first
 */
public record PartitionReport(
    String topic,
    int partition,
    int leader,
    int leaderEpoch,
    boolean stale,
    List<Replica> replicas,
    List<ClusterHistoryEvent> events) {
  /**
   * Limits the elections and ISR changes in a report. Truncations are exempt, so that a flapping
   * ISR cannot push them out.
   */
  private static final int MAX_CHANGES = 20;

  /**
   * One replica. Its offsets are −1 if it did not respond, and its lag is −1 if unknown.
   *
   * @param failed whether its log has failed or is damaged
   * @param joining whether a reassignment is adding it
   * @param epochs the most recent leader epochs in its log, oldest first
   * @param lag how many of the leader's records it has not acknowledged
   * @param lagMs the time since it last had all of the leader's records
   */
  public record Replica(
      int node,
      boolean inSync,
      boolean failed,
      boolean joining,
      long startOffset,
      long highWatermark,
      long endOffset,
      List<ReplicationDetails.Epoch> epochs,
      long lag,
      long lagMs) {}

  /**
   * Combines the metadata with the replicas' responses.
   *
   * @param responses the responses by node ID, without the replicas that did not respond
   * @param changes the partition's elections and ISR changes, newest first
   */
  public static PartitionReport of(
      ClusterView view,
      PartitionId id,
      Map<Integer, Described> responses,
      List<ClusterHistoryEvent> changes,
      long nowMs) {
    PartitionRow row = PartitionRow.of(view, id);
    Described leader =
        responses.getOrDefault(
            row.leader(), Described.offline(id, row.leader(), /* failure= */ null));
    List<Replica> replicas = new ArrayList<>();
    List<ClusterHistoryEvent> events =
        new ArrayList<>(changes.stream().limit(MAX_CHANGES).toList());
    for (PartitionRow.Replica replica : row.replicas()) {
      Described response =
          responses.getOrDefault(
              replica.node(), Described.offline(id, replica.node(), /* failure= */ null));
      replicas.add(replicaOf(replica, response, leader));
      for (ReplicationDetails.Truncation truncation : response.details().truncations()) {
        events.add(
            new ClusterHistoryEvent(
                nowMs - truncation.ageMs(), Severity.WARNING, truncation.description()));
      }
    }
    events.sort(Comparator.comparingLong(ClusterHistoryEvent::timeMs).reversed());
    return new PartitionReport(
        row.topic(),
        row.partition(),
        row.leader(),
        row.epoch(),
        row.stale(),
        replicas,
        List.copyOf(events));
  }

  /**
   * Combines a replica's metadata with its own response and the leader's. The lag comes from the
   * leader, because a follower's own log may end with diverged records.
   */
  private static Replica replicaOf(
      PartitionRow.Replica replica, Described response, Described leader) {
    Optional<ReplicationDetails.Follower> progress =
        leader.details().followers().stream()
            .filter(it -> it.brokerId() == replica.node())
            .findAny();
    return new Replica(
        replica.node(),
        replica.inSync(),
        replica.failed(),
        replica.joining(),
        response.startOffset(),
        response.highWatermark(),
        response.endOffset(),
        response.details().epochs(),
        progress
            .filter(it -> it.endOffset() >= 0)
            .map(it -> Math.max(0, leader.endOffset() - it.endOffset()))
            .orElse(-1L),
        progress.map(ReplicationDetails.Follower::lagMs).orElse(-1L));
  }
}
