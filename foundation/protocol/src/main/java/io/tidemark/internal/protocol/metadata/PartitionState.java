package io.tidemark.internal.protocol.metadata;

import io.tidemark.common.PartitionDescription;
import java.util.List;

/**
 * A partition's replicas, leader and ISR, as the controller has recorded them in the metadata.
 *
 * @param replicas the assigned replicas with the preferred leader first; during a reassignment the
 *     target replicas, then those to remove
 * @param isr in-sync replicas
 * @param elr eligible leader replicas (KIP-966): when they left the ISR, fewer than {@code
 *     min-insync-replicas} members remained. Nothing is committed in that state, so these replicas
 *     still have all committed records
 * @param leader the leader's broker ID, or −1 if there is no leader
 * @param leaderEpoch increases when the leader changes, and sometimes under the same leader, for
 *     example when a replica is removed
 * @param partitionEpoch increases with every change
 * @param recovering whether the leader was elected uncleanly and has not yet told the controller
 *     that it has taken over (KIP-704). After an operator has forcibly recovered the controller
 *     quorum from a surviving node, and until the next election, it instead says whether that node
 *     may never have had the partition's records
 * @param adding replicas that the current reassignment adds (KIP-455)
 * @param removing replicas that the current reassignment removes
 * @param offline replicas whose logs failed while their brokers run (KIP-112). They are in no ISR
 *     and lead nothing until their brokers report them online again
 * @param uncleanEpoch the leader epoch of the last unclean election; 0 for none. Records that were
 *     committed in this epoch or a later one are never truncated. It is {@link Integer#MAX_VALUE}
 *     between a forced recovery of the quorum and the next election
 * @param pinned whether an operator chose the replicas. The controller then does not move them for
 *     balance
 * @param lastKnownElr the replicas that had all committed records when the partition lost its
 *     leader (KIP-966). Unlike in the ELR, they stay listed after a restart that may have lost
 *     unflushed writes. Empty while the partition has a leader, and once one of them has lost its
 *     whole log
 * @param provisional whether the leader was elected while an eligible replica was missing, and has
 *     been unable to commit anything since. The election is then repeated when a replica returns
 */
public record PartitionState(
    List<Integer> replicas,
    List<Integer> isr,
    List<Integer> elr,
    int leader,
    int leaderEpoch,
    int partitionEpoch,
    boolean recovering,
    List<Integer> adding,
    List<Integer> removing,
    List<Integer> offline,
    int uncleanEpoch,
    boolean pinned,
    List<Integer> lastKnownElr,
    boolean provisional)
    implements PartitionDescription {

  /**
   * The minimum increase of epochs after a forced quorum recovery or a restore. Both can lose
   * recent elections, whose epochs must not be used again.
   */
  public static final int EPOCH_LEAP = 1 << 16;

  public PartitionState {
    replicas = List.copyOf(replicas);
    isr = List.copyOf(isr);
    elr = List.copyOf(elr);
    adding = List.copyOf(adding);
    removing = List.copyOf(removing);
    offline = List.copyOf(offline);
    lastKnownElr = List.copyOf(lastKnownElr);
  }

  /**
   * Creates the state of a partition whose replicas the controller has chosen, and that has no
   * reassignment, no offline replicas, and no unclean election before this epoch.
   */
  public PartitionState(
      List<Integer> replicas,
      List<Integer> isr,
      List<Integer> elr,
      int leader,
      int leaderEpoch,
      int partitionEpoch,
      boolean recovering) {
    this(
        replicas,
        isr,
        elr,
        leader,
        leaderEpoch,
        partitionEpoch,
        recovering,
        /* adding= */ List.of(),
        /* removing= */ List.of(),
        /* offline= */ List.of(),
        /* uncleanEpoch= */ recovering ? leaderEpoch : 0,
        /* pinned= */ false,
        /* lastKnownElr= */ List.of(),
        /* provisional= */ false);
  }

  /**
   * Returns the state of the next partition epoch, with these offline replicas. The caller must
   * still update the leader and the ISR.
   */
  public PartitionState withOffline(List<Integer> offlineReplicas) {
    return new PartitionState(
        replicas,
        isr,
        elr,
        leader,
        leaderEpoch,
        partitionEpoch + 1,
        recovering,
        adding,
        removing,
        offlineReplicas,
        uncleanEpoch,
        pinned,
        lastKnownElr,
        provisional);
  }

  /** Returns the state of the next partition epoch, in which nothing else has changed. */
  public PartitionState withNextPartitionEpoch() {
    return withOffline(offline);
  }

  /** Returns the same state with a {@linkplain #provisional provisional} leader. */
  public PartitionState asProvisional() {
    return new PartitionState(
        replicas,
        isr,
        elr,
        leader,
        leaderEpoch,
        partitionEpoch,
        recovering,
        adding,
        removing,
        offline,
        uncleanEpoch,
        pinned,
        lastKnownElr,
        /* provisional= */ true);
  }

  /**
   * Returns whether the replica is in the ISR or the ELR, and so has all committed records unless
   * its disk has lost some unnoticed.
   */
  public boolean hasAllCommittedRecords(int replica) {
    return isr.contains(replica) || elr.contains(replica);
  }

  /** Returns whether the leader is provisional, and this replica's log may be more complete. */
  public boolean awaitsLogOf(int replica) {
    return provisional && elr.contains(replica);
  }

  @Override
  public int replicationFactor() {
    return replicas.size() - Math.max(adding.size(), removing.size());
  }
}
