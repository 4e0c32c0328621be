package io.tidemark.internal.controller.partition;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.PartitionLeaderElection.Loss;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Moves leaderships away from brokers that do not get into the Akka cluster, for example because of
 * a stale DNS answer. Such a broker sends heartbeats, but cannot run replicas. It can be the leader
 * of a partition that was created while most nodes were still joining, and that partition would be
 * unavailable for as long as the broker stays outside.
 */
public final class LeadersOutsideOfCluster {
  /** How long a broker may take to join. A healthy start needs a few rounds of gossip. */
  private static final long JOIN_TIME_NANOS = SECONDS.toNanos(5);

  /** When this controller first saw each unfenced broker outside the cluster, by broker ID. */
  private final Map<Integer, Long> outsideSinceNanos = new HashMap<>();

  /** Replaces each overdue leader, if one of the partition's in-sync replicas is a member. */
  public void replaceOverdue(MetadataBatchBuilder changes, long nowNanos) {
    MetadataImage image = changes.image();
    Set<Integer> outsiders = new TreeSet<>();
    for (RegisteredBroker broker : image.brokers().values()) {
      if (!broker.fenced() && !image.nodes().recognizedCluster().hasMember(broker.uid())) {
        outsiders.add(broker.id());
      }
    }
    outsideSinceNanos.keySet().retainAll(outsiders);
    for (int outsider : outsiders) {
      if (nowNanos - outsideSinceNanos.computeIfAbsent(outsider, id -> nowNanos)
          < JOIN_TIME_NANOS) {
        continue;
      }
      for (PartitionId partition : image.partitionsOn(outsider)) {
        PartitionState state = image.requirePartition(partition);
        if (state.leader() == outsider && !outsiders.containsAll(state.isr())) {
          changes.reelect(
              partition,
              (election, current) ->
                  election
                      .removeFromIsr(current, outsiders, Loss.NOTHING)
                      .filter(next -> next.leader() != PartitionState.NO_LEADER));
        }
      }
    }
  }
}
