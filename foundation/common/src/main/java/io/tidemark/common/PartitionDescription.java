package io.tidemark.common;

import java.util.List;

/**
 * An immutable snapshot of a partition's leader and replicas. Replicas are identified by the IDs of
 * their brokers.
 */
public interface PartitionDescription {
  /** The value of {@link #leader} while the partition has no leader. */
  int NO_LEADER = -1;

  /**
   * Returns the assigned replicas, with the preferred leader first. During a reassignment, the
   * target replicas come first and are followed by the replicas that are being removed.
   */
  List<Integer> replicas();

  /** Returns the in-sync replicas (ISR), which must all have a record before it is committed. */
  List<Integer> isr();

  /**
   * Returns the eligible leader replicas (KIP-966). These have left the ISR but still have every
   * committed record, so they can be elected without data loss.
   */
  List<Integer> elr();

  /** Returns the leader's broker ID, or {@link #NO_LEADER}. */
  int leader();

  /** Returns a counter that increases whenever a leader is elected or confirmed. */
  int leaderEpoch();

  /** Returns a counter that increases with every change to the partition's leader or replicas. */
  int partitionEpoch();

  /**
   * Returns whether the partition is still recovering from an unclean leader election or a forced
   * recovery of the controller quorum, either of which may have lost records.
   */
  boolean recovering();

  /** Returns the replicas that a reassignment is adding, or an empty list. */
  List<Integer> adding();

  /** Returns the replicas that a reassignment is removing, or an empty list. */
  List<Integer> removing();

  /** Returns the replicas whose logs have failed although their brokers are running. */
  List<Integer> offline();

  /**
   * Returns whether an operator chose the replicas, which excludes the partition from automatic
   * balancing.
   */
  boolean pinned();

  /**
   * Returns the intended number of replicas. During a reassignment, this is the smaller of the old
   * and the new number.
   */
  int replicationFactor();
}
