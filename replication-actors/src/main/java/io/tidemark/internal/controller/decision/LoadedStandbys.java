package io.tidemark.internal.controller.decision;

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
 * reassignment keeps its old replicas until the new ones have loaded.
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
   */
  public void recordReport(int broker, List<PartitionId> loaded) {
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
            .filter(assignment.target()::contains)
            .anyMatch(id -> hosts.contains(id) && !isLoaded(partition, id))
        && assignment.removing().stream()
            .filter(
                id -> hosts.contains(id) && image.requirePartition(partition).isr().contains(id))
            .anyMatch(id -> isLoaded(partition, id) || !loadedByBroker.containsKey(id));
  }

  /** Returns the IDs of the live brokers that run the partition's state machine type or journal. */
  private static List<Integer> liveHosts(PartitionId partition, MetadataImage image) {
    return image.hostsOf(image.requireTopic(partition.topicId()).name()).stream()
        .map(StateMachineHosts.Host::brokerId)
        .filter(id -> image.requireBroker(id).isEligible())
        .toList();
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
