package io.tidemark.internal.controller.decision;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks which replicas have loaded their partition's state machines or journal state into memory,
 * as reported in the brokers' heartbeats. The active controller prefers these replicas as leaders,
 * because they can serve requests without first replaying the log (M4). For the same reason, a
 * reassignment keeps its old replicas until the new ones have loaded. A reassignment also keeps,
 * for up to five minutes, an old replica whose external calls are still running, so that the next
 * leader can collect their outcomes instead of repeating the calls (E17).
 *
 * <p>This information is not stored in the metadata log. Losing it is harmless, because it only
 * decides between replicas that can all lead safely.
 */
public final class LoadedStandbys {
  /**
   * How long a leader may keep loading before a loaded follower replaces it. A new topic's replicas
   * finish loading at slightly different times, which should not cause an election.
   */
  private static final long MAX_LEADER_LOADING_NANOS = SECONDS.toNanos(2);

  private static final int MAX_MOVES = 100;

  private static final long MAX_CALL_WAIT_NANOS = MINUTES.toNanos(5);

  /** For each broker, the partitions whose replicas there may be running external calls. */
  private final Map<Integer, Set<PartitionId>> callingByBroker = new HashMap<>();

  /**
   * For each reassignment, the time since which all target replicas have been in sync and one of
   * them has been the leader.
   */
  private final Map<PartitionId, Long> handedOverAtNanos = new HashMap<>();

  private long reviewedAtNanos;

  private final Map<Integer, Set<PartitionId>> loadedByBroker = new HashMap<>();

  /**
   * For each partition, the time since which a follower has had the state loaded while the leader
   * has not.
   */
  private Map<PartitionId, Long> waitingSinceNanos = Map.of();

  /**
   * Stores what a broker's heartbeat says about its standbys.
   *
   * @param loaded the partitions whose state the broker has loaded
   * @param calling the partitions for which it may be running external calls
   */
  public void recordReport(int broker, List<PartitionId> loaded, List<PartitionId> calling) {
    callingByBroker.put(broker, Set.copyOf(calling));
    loadedByBroker.put(broker, Set.copyOf(loaded));
  }

  boolean isLoaded(PartitionId partition, int broker) {
    return loadedByBroker.getOrDefault(broker, Set.of()).contains(partition);
  }

  /**
   * Returns whether completing a reassignment now would replace a replica that can serve requests
   * by one that is still loading. A new replica whose node does not run the state machine type
   * would never load, so it is not awaited.
   */
  boolean delaysReassignment(
      PartitionId partition, ReplicaAssignment assignment, MetadataImage image) {
    List<Integer> hosts = liveHosts(partition, image);
    // After a controller failover, an old replica counts as loaded until its first heartbeat.
    return assignment.adding().stream()
            .anyMatch(id -> hosts.contains(id) && !isLoaded(partition, id))
        && assignment.removing().stream()
            .filter(
                id -> hosts.contains(id) && image.requirePartition(partition).isr().contains(id))
            .anyMatch(id -> isLoaded(partition, id) || !loadedByBroker.containsKey(id));
  }

  /**
   * Returns whether completing a reassignment now would remove a replica whose external calls the
   * next leader would then repeat. Waiting is useless if no remaining replica can adopt them.
   */
  boolean awaitsExternalCalls(
      PartitionId partition, ReplicaAssignment assignment, MetadataImage image) {
    List<Integer> hosts = liveHosts(partition, image);
    return reviewedAtNanos - handedOverAtNanos.getOrDefault(partition, reviewedAtNanos)
            < MAX_CALL_WAIT_NANOS
        && assignment.target().stream()
            .anyMatch(
                id -> hosts.contains(id) && isReportedOrUnknown(loadedByBroker, id, partition))
        && assignment.removing().stream()
            .filter(
                id -> hosts.contains(id) && image.requirePartition(partition).isr().contains(id))
            .anyMatch(id -> isReportedOrUnknown(callingByBroker, id, partition));
  }

  /**
   * Returns whether the broker has reported the partition. This is also assumed of a broker that
   * has not yet sent a heartbeat to this controller.
   */
  private static boolean isReportedOrUnknown(
      Map<Integer, Set<PartitionId>> reports, int broker, PartitionId partition) {
    return !reports.containsKey(broker) || reports.get(broker).contains(partition);
  }

  /** Returns the IDs of the live brokers that run the partition's state machine type or journal. */
  private static List<Integer> liveHosts(PartitionId partition, MetadataImage image) {
    return image.hostsOf(image.requireTopic(partition.topicId()).name()).stream()
        .map(StateMachineHosts.Host::brokerId)
        .filter(id -> image.requireBroker(id).isEligible())
        .toList();
  }

  /**
   * Returns the state machine and journal partitions whose reassignments still have replicas to
   * remove. Also starts the timeout for external calls where the target replicas have taken over.
   */
  public List<PartitionId> reviewReassignments(MetadataImage image, long nowNanos) {
    List<PartitionId> moving =
        image.hostings().keySet().stream()
            .flatMap(topic -> image.partitionsOf(topic).stream())
            .filter(id -> !image.requirePartition(id).removing().isEmpty())
            .toList();
    List<PartitionId> handedOver =
        moving.stream().filter(id -> isHandedOver(image.requirePartition(id))).toList();
    handedOverAtNanos.keySet().retainAll(Set.copyOf(handedOver));
    handedOver.forEach(id -> handedOverAtNanos.putIfAbsent(id, nowNanos));
    callingByBroker.keySet().retainAll(image.brokers().keySet());
    reviewedAtNanos = nowNanos;
    return moving;
  }

  /** Returns whether all target replicas of a reassignment are in sync, and one of them leads. */
  private static boolean isHandedOver(PartitionState state) {
    List<Integer> target = ReplicaAssignment.of(state).target();
    return target.contains(state.leader()) && state.isr().containsAll(target);
  }

  /**
   * Returns the partitions whose leadership should move, because a follower has loaded the state
   * and the leader still has not, for example because it runs an older release.
   */
  public List<PartitionId> findLeadershipsToMove(MetadataImage image, long nowNanos) {
    Map<PartitionId, Long> stillWaiting = new LinkedHashMap<>();
    loadedByBroker.keySet().retainAll(image.brokers().keySet());
    for (Set<PartitionId> loaded : loadedByBroker.values()) {
      for (PartitionId id : loaded) {
        PartitionState state = image.partition(id);
        if (state != null
            && loadedByBroker.containsKey(state.leader())
            && !isLoaded(id, state.leader())) {
          stillWaiting.put(id, waitingSinceNanos.getOrDefault(id, nowNanos));
        }
      }
    }
    waitingSinceNanos = stillWaiting;
    return stillWaiting.entrySet().stream()
        .filter(entry -> nowNanos - entry.getValue() >= MAX_LEADER_LOADING_NANOS)
        .map(Map.Entry::getKey)
        .sorted(Comparator.comparing(PartitionId::toString))
        .limit(MAX_MOVES)
        .toList();
  }
}
