package io.tidemark.internal.partition.model;

import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.Map;

/**
 * The part of the cluster metadata that one replica needs: its partition's leader and in-sync
 * replicas, the topic's settings, and the status of the other replicas' brokers. The local broker
 * sends a new view whenever any of this changes, and the replica derives its role from it.
 *
 * @param brokerEpoch the number that identifies this broker's current registration with the
 *     controller
 * @param rack this broker's rack; empty when unknown
 * @param peers the other brokers that have a replica of the partition, by broker ID
 * @param restore how a restore from a backup affects the topic, for example by pausing retention
 * @param awaitsLogComparison whether this replica must not follow the leader, because the leader is
 *     provisional, and the controller cannot ask for this log while the replica is not live
 */
public record PartitionView(
    PartitionId partition,
    PartitionState state,
    long brokerEpoch,
    String rack,
    ReplicaTopicConfig topic,
    Map<Integer, Peer> peers,
    TopicRestoreState restore,
    boolean awaitsLogComparison) {

  public PartitionView {
    peers = Map.copyOf(peers);
  }

  /** Creates the view of a replica that may follow its leader. */
  public PartitionView(
      PartitionId partition,
      PartitionState state,
      long brokerEpoch,
      String rack,
      ReplicaTopicConfig topic,
      Map<Integer, Peer> peers,
      TopicRestoreState restore) {
    this(
        partition,
        state,
        brokerEpoch,
        rack,
        topic,
        peers,
        restore,
        /* awaitsLogComparison= */ false);
  }

  /**
   * The status of another broker that has a replica of the partition.
   *
   * @param brokerEpoch the number that identifies that broker's current registration
   * @param eligible whether it can be in the ISR: its broker is neither fenced nor shutting down,
   *     and its replica is online
   * @param rack empty when unknown
   */
  public record Peer(long brokerEpoch, boolean eligible, String rack) {}

  /** Returns the same view with a newer partition state from the controller. */
  public PartitionView withState(PartitionState newState) {
    return new PartitionView(
        partition, newState, brokerEpoch, rack, topic, peers, restore, awaitsLogComparison);
  }

  /**
   * Returns the topic's minimum ISR size, capped at the replication factor so that it can be
   * reached.
   */
  public int effectiveMinInsync() {
    return Math.min(topic.minInsyncReplicas(), state.replicationFactor());
  }
}
