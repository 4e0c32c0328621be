package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;

/**
 * Lets a test name only the parts of a partition's state that matter to it. By default, all
 * replicas are in sync, the first replica leads, and both epochs are 0.
 */
public final class PartitionStateBuilder {
  private final List<Integer> replicas;
  private List<Integer> isr;
  private List<Integer> elr = List.of();
  private List<Integer> offline = List.of();
  private int leader;
  private int leaderEpoch;
  private int uncleanEpoch;
  private int partitionEpoch;

  private PartitionStateBuilder(List<Integer> replicas) {
    this.replicas = replicas;
    this.isr = replicas;
    this.leader = replicas.get(0);
  }

  public static PartitionStateBuilder partitionOn(List<Integer> replicas) {
    return new PartitionStateBuilder(replicas);
  }

  public static PartitionStateBuilder partitionOn(Integer... replicas) {
    return partitionOn(List.of(replicas));
  }

  public PartitionStateBuilder isr(List<Integer> value) {
    isr = value;
    return this;
  }

  public PartitionStateBuilder elr(List<Integer> value) {
    elr = value;
    return this;
  }

  public PartitionStateBuilder offline(List<Integer> value) {
    offline = value;
    return this;
  }

  public PartitionStateBuilder leader(int value) {
    leader = value;
    return this;
  }

  public PartitionStateBuilder leaderEpoch(int value) {
    leaderEpoch = value;
    return this;
  }

  public PartitionStateBuilder partitionEpoch(int value) {
    partitionEpoch = value;
    return this;
  }

  /** Leaves the partition without a leader and an ISR, as a forced recovery does. */
  public PartitionStateBuilder awaitingRecovery() {
    uncleanEpoch = Integer.MAX_VALUE;
    return leader(PartitionState.NO_LEADER).isr(List.of());
  }

  public PartitionState build() {
    return new PartitionState(
        replicas,
        isr,
        elr,
        leader,
        leaderEpoch,
        partitionEpoch,
        /* recovering= */ false,
        /* adding= */ List.of(),
        /* removing= */ List.of(),
        offline,
        uncleanEpoch,
        /* pinned= */ false,
        /* lastKnownElr= */ List.of(),
        /* provisional= */ false);
  }
}
