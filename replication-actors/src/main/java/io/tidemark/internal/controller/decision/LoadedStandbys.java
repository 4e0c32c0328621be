package io.tidemark.internal.controller.decision;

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
 * as reported in the brokers' heartbeats. The active controller prefers these hot standbys as
 * leaders, because they can serve requests without first replaying the log (M4). For the same
 * reason, a reassignment keeps its old replicas until the new ones have loaded.
 *
 * <p>This information is not stored in the metadata log. Losing it is harmless, because it only
 * decides between replicas that can all lead safely.
 */
public final class LoadedStandbys {
  /** A new topic's replicas load at about the same time, and need no move. */
  private static final long PATIENCE_NANOS = 2_000_000_000L;

  private static final int MAX_MOVES = 100;

  private final Map<Integer, Set<PartitionId>> byBroker = new HashMap<>();

  /** Since when a follower has been loaded while its leader is not. */
  private Map<PartitionId, Long> waitingSince = Map.of();

  public void reported(int broker, List<PartitionId> loaded) {
    byBroker.put(broker, Set.copyOf(loaded));
  }

  boolean isLoaded(PartitionId partition, int broker) {
    return byBroker.getOrDefault(broker, Set.of()).contains(partition);
  }

  /**
   * Returns whether completing a reassignment now would replace a replica that can serve requests
   * by one that is still loading. A new replica whose node does not run the state machine type
   * would never load, so it is not awaited.
   */
  boolean delaysReassignment(
      PartitionId partition, ReplicaAssignment assignment, MetadataImage image) {
    List<Integer> hosts =
        image.hostsOf(image.topicsById().get(partition.topicId()).name()).stream()
            .map(StateMachineHosts.Host::brokerId)
            .filter(id -> image.brokers().get(id).eligible())
            .toList();
    // After a controller failover, an old replica counts as loaded until its first heartbeat.
    return assignment.adding().stream()
            .anyMatch(id -> hosts.contains(id) && !isLoaded(partition, id))
        && assignment.removing().stream()
            .filter(id -> hosts.contains(id) && image.partition(partition).isr().contains(id))
            .anyMatch(id -> isLoaded(partition, id) || !byBroker.containsKey(id));
  }

  /** The partitions whose reassignments may be waiting for their new replicas to load. */
  public static List<PartitionId> beingReassigned(MetadataImage image) {
    return image.hostings().keySet().stream()
        .flatMap(topic -> image.partitionsOf(topic).stream())
        .filter(id -> !image.partition(id).removing().isEmpty())
        .toList();
  }

  /** The partitions whose leaders stay unloaded, for example because they have older code. */
  public List<PartitionId> toMove(MetadataImage image, long now) {
    Map<PartitionId, Long> stillWaiting = new LinkedHashMap<>();
    byBroker.keySet().retainAll(image.brokers().keySet());
    for (Set<PartitionId> loaded : byBroker.values()) {
      for (PartitionId id : loaded) {
        PartitionState state = image.partition(id);
        if (state != null
            && byBroker.containsKey(state.leader())
            && !isLoaded(id, state.leader())) {
          stillWaiting.put(id, waitingSince.getOrDefault(id, now));
        }
      }
    }
    waitingSince = stillWaiting;
    return stillWaiting.keySet().stream()
        .filter(id -> now - stillWaiting.get(id) >= PATIENCE_NANOS)
        .sorted(Comparator.comparing(PartitionId::toString))
        .limit(MAX_MOVES)
        .toList();
  }
}
