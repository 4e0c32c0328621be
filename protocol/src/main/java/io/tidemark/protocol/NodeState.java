package io.tidemark.protocol;

/**
 * The part of a node's state that outlasts its restarts.
 *
 * @param lost whether the node has been down for so long that other nodes take its replicas and its
 *     vote
 * @param takesVoteOf the voter whose place this node is to take; its own ID after it lost its vote
 *     with its directory; {@link #NOBODY} otherwise
 */
public record NodeState(Mode mode, boolean lost, Disk disk, int takesVoteOf) {
  public static final int NOBODY = -1;
  public static final NodeState ACTIVE = new NodeState(Mode.ACTIVE, false, Disk.FREE, NOBODY);

  /** Only an active node gets replicas and votes (KIP-1066). */
  public enum Mode {
    ACTIVE,
    /** An operator wants to remove the node. */
    DRAINING,
    /** The node has no lasting disk. */
    NO_STORAGE
  }

  /** How much of the node's disk is used. */
  public enum Disk {
    FREE,
    /** No replica moves to this disk. */
    CROWDED,
    /** Replicas move away from this disk. */
    FULL;

    /** The gap between the two limits keeps a replica from moving back and forth. */
    public static Disk of(int usedPercent, int limitPercent) {
      if (usedPercent <= limitPercent) {
        return FREE;
      }
      return 2 * usedPercent > limitPercent + 100 ? FULL : CROWDED;
    }
  }

  /** Returns whether the node's replicas and vote stay where they are. */
  public boolean stays() {
    return mode == Mode.ACTIVE && !lost;
  }

  public NodeState with(Mode other) {
    return new NodeState(other, lost, disk, takesVoteOf);
  }

  public NodeState with(Disk other) {
    return new NodeState(mode, lost, other, takesVoteOf);
  }

  public NodeState withLost(boolean isLost) {
    return new NodeState(mode, isLost, disk, takesVoteOf);
  }

  public NodeState takingVoteOf(int voter) {
    return new NodeState(mode, lost, disk, voter);
  }
}
