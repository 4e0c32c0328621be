package io.tidemark.internal.controller.decision;

import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * A partition's replicas and the state of its reassignment (KIP-455). During a reassignment, the
 * old replicas stay in addition to the new ones. So no data is lost if it never completes.
 *
 * <p>A replica that a cancelled or replaced reassignment has added is <em>abandoned</em>, and is in
 * both {@code adding} and {@code removing}. It does not leave at once, because it may have the last
 * copy of the records.
 *
 * @param replicas the broker IDs of the replicas that the partition should end up with, followed by
 *     those of the replicas to remove
 * @param adding the broker IDs of the replicas that the reassignment adds
 * @param pinned whether an operator chose the replicas, in which case automatic balancing does not
 *     move them
 */
public record ReplicaAssignment(
    List<Integer> replicas, List<Integer> adding, List<Integer> removing, boolean pinned) {

  public static ReplicaAssignment of(PartitionState state) {
    return new ReplicaAssignment(
        state.replicas(), state.adding(), state.removing(), state.pinned());
  }

  public boolean isInProgress() {
    return !adding.isEmpty() || !removing.isEmpty();
  }

  /** Returns the replicas that the partition will have when the reassignment is complete. */
  public List<Integer> target() {
    return removing.isEmpty() ? replicas : without(replicas, removing);
  }

  /** Returns the replicas that the partition had before the reassignment. */
  public List<Integer> original() {
    return without(replicas, adding);
  }

  /**
   * Returns the assignment that moves the partition to these replicas. It replaces any reassignment
   * in progress, and keeps all current replicas.
   */
  public ReplicaAssignment reassignTo(List<Integer> target) {
    List<Integer> leaving = without(replicas, target);
    List<Integer> all = new ArrayList<>(target);
    all.addAll(leaving);
    return new ReplicaAssignment(all, without(all, original()), leaving, pinned);
  }

  public ReplicaAssignment withPinned(boolean isPinned) {
    return new ReplicaAssignment(replicas, adding, removing, isPinned);
  }

  /**
   * Returns the completed assignment if all target replicas are in the given ISR, and otherwise
   * this instance. It is not enough that the ISR has its previous size.
   */
  ReplicaAssignment completeIfInSync(Collection<Integer> isr) {
    return isInProgress() && isr.containsAll(target())
        ? new ReplicaAssignment(target(), List.of(), List.of(), pinned)
        : this;
  }

  /** Returns the assignment without the abandoned replicas that lack committed records. */
  ReplicaAssignment withoutUnfinishedCopies(PartitionState state) {
    List<Integer> unfinished =
        adding.stream()
            .filter(id -> removing.contains(id) && !state.hasAllCommittedRecords(id))
            .toList();
    return new ReplicaAssignment(
        without(replicas, unfinished),
        without(adding, unfinished),
        without(removing, unfinished),
        pinned);
  }

  /**
   * Returns the number of replicas before or after the reassignment, whichever is smaller, like
   * {@link PartitionState#replicationFactor}.
   */
  int replicationFactor() {
    return replicas.size() - Math.max(adding.size(), removing.size());
  }

  private static List<Integer> without(List<Integer> all, List<Integer> excluded) {
    return all.stream().filter(id -> !excluded.contains(id)).toList();
  }
}
