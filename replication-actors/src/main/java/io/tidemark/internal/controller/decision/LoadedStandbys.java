package io.tidemark.internal.controller.decision;

import io.tidemark.common.PartitionState;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The hot standbys that could lead at once, from the brokers' heartbeats (M4). It is not in the
 * log, because it only decides between replicas that may all lead.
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

  /** The partitions whose leaders stay unloaded, for example because they have older code. */
  public List<PartitionId> toMove(MetadataImage image, long now) {
    Map<PartitionId, Long> still = new LinkedHashMap<>();
    byBroker.keySet().retainAll(image.brokers().keySet());
    for (Set<PartitionId> loaded : byBroker.values()) {
      for (PartitionId id : loaded) {
        PartitionState state = image.partition(id);
        if (state != null
            && byBroker.containsKey(state.leader())
            && !isLoaded(id, state.leader())) {
          still.put(id, waitingSince.getOrDefault(id, now));
        }
      }
    }
    waitingSince = still;
    return still.keySet().stream()
        .filter(id -> now - still.get(id) >= PATIENCE_NANOS)
        .sorted(Comparator.comparing(PartitionId::toString))
        .limit(MAX_MOVES)
        .toList();
  }
}
