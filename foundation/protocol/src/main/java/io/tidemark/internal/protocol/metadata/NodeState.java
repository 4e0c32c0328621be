package io.tidemark.internal.protocol.metadata;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.tidemark.internal.protocol.codec.OptionalField;

/**
 * What the controller remembers about a node in order to place replicas and quorum voters, such as
 * whether the node is being drained (emptied before its removal) or its disk is full. Unlike a
 * broker's registration, this state survives restarts of the node.
 *
 * @param lost whether the node has been down for so long that its replicas and its place as a voter
 *     are given to other nodes
 * @param takesVoteOf the ID of the voter that this node is to replace in the quorum. It is the
 *     node's own ID if the node is to become a voter without replacing another node, for example
 *     after it has lost its storage directory. It is {@link #NOBODY} if no such change is planned
 * @param withoutServices whether the node's latest process lacks the module {@code
 *     tidemark-services}, so that it must not lead a partition of an internal topic
 */
public record NodeState(
    Mode mode,
    boolean lost,
    Disk disk,
    int takesVoteOf,
    Vote vote,
    @OptionalField @JsonInclude(Include.NON_DEFAULT) boolean withoutServices) {
  public static final int NOBODY = -1;
  public static final NodeState ACTIVE =
      new NodeState(
          Mode.ACTIVE, false, Disk.FREE, NOBODY, Vote.USUAL, /* withoutServices= */ false);

  /**
   * Whether the node may be given replicas and a place as a voter, which only an active node may
   * (KIP-1066).
   */
  public enum Mode {
    ACTIVE,
    /** An operator wants to remove the node. */
    DRAINING,
    /** The node has no persistent storage. */
    NO_STORAGE
  }

  /** Why the node is, or is not, a voter in the controller quorum. */
  public enum Vote {
    USUAL,
    /**
     * The controller made the node a voter when the cluster grew, so a drain may shrink the quorum
     * again.
     */
    GROWN,
    /**
     * An operator has removed the node from the voters. The quorum does not grow automatically
     * while this node stays in the cluster.
     */
    REMOVED
  }

  /** How much of the node's disk is used. */
  public enum Disk {
    FREE,
    /** No replica moves to this disk. */
    CROWDED,
    /** Replicas move away from this disk. */
    FULL;

    /**
     * Classifies a disk as crowded above the limit, and as full beyond halfway from the limit to
     * 100%. The gap between the two thresholds keeps a replica from moving back and forth.
     */
    public static Disk of(int usedPercent, int limitPercent) {
      if (usedPercent <= limitPercent) {
        return FREE;
      }
      return 2 * usedPercent > limitPercent + 100 ? FULL : CROWDED;
    }
  }

  /**
   * Returns whether the node keeps its replicas and its place in the quorum, because it is active
   * and has not been down for too long.
   */
  public boolean staysInCluster() {
    return mode == Mode.ACTIVE && !lost;
  }

  public NodeState with(Mode other) {
    return new NodeState(other, lost, disk, takesVoteOf, vote, withoutServices);
  }

  public NodeState with(Disk other) {
    return new NodeState(mode, lost, other, takesVoteOf, vote, withoutServices);
  }

  public NodeState with(Vote other) {
    return new NodeState(mode, lost, disk, takesVoteOf, other, withoutServices);
  }

  public NodeState withLost(boolean isLost) {
    return new NodeState(mode, isLost, disk, takesVoteOf, vote, withoutServices);
  }

  public NodeState withServices(boolean hasServices) {
    return new NodeState(mode, lost, disk, takesVoteOf, vote, !hasServices);
  }

  /** Returns a copy in which this node is to replace the given voter in the controller quorum. */
  public NodeState replacingVoter(int voterId) {
    return new NodeState(mode, lost, disk, voterId, vote, withoutServices);
  }
}
