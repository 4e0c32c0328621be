package io.tidemark.internal.backup;

import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;

/** Creates the metadata of partitions that have one replica, for the tests of backups. */
public final class SingleReplicaStates {
  private SingleReplicaStates() {}

  /** Returns a partition in its first epoch. If it has no leader, its replica is on broker 1. */
  public static PartitionState ledBy(int leader) {
    List<Integer> replicas = List.of(Math.max(1, leader));
    return new PartitionState(
        replicas,
        /* isr= */ replicas,
        /* elr= */ List.of(),
        leader,
        /* leaderEpoch= */ 0,
        /* partitionEpoch= */ 0,
        /* recovering= */ false);
  }
}
