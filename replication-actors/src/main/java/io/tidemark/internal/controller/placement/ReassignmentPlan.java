package io.tidemark.internal.controller.placement;

import io.tidemark.internal.protocol.PartitionId;
import java.util.List;
import java.util.Map;

/**
 * The partition reassignments that {@code ReassignmentPlanner} proposes to repair or balance the
 * cluster, and the reasons why others must wait. The controller starts the moves, and operators see
 * the reasons in the cluster's status.
 *
 * @param moves the reassignments that may start now, the most urgent first
 * @param running how many partitions are being reassigned, including those that an operator
 *     requested
 * @param waiting how many moves cannot start or finish, by reason
 */
public record ReassignmentPlan(List<Move> moves, int running, Map<Obstacle, Integer> waiting) {
  public static final int MAX_MOVES = 50;

  /**
   * A planned reassignment of one partition.
   *
   * @param target the partition's replicas after the move, with the preferred leader first
   */
  public record Move(PartitionId partition, List<Integer> target, Purpose purpose) {}

  /** Why a partition moves, in the order of urgency. */
  public enum Purpose {
    HEAL("away from lost nodes"),
    DRAIN("away from draining nodes"),
    GROW("to more replicas, because the cluster has grown"),
    HOST("to nodes that run their state machines"),
    CANCEL("back, because their moves are no longer needed"),
    DISK("away from full disks"),
    RACKS("into more racks"),
    REPLICAS("to balance the replicas"),
    LEADERS("to balance the leaders");

    private final String text;

    Purpose(String text) {
      this.text = text;
    }

    /** Returns the purpose as a phrase that follows "moves 3 partitions" in a log line. */
    public String text() {
      return text;
    }

    /**
     * Returns whether such a move may start without waiting until the set of running nodes is
     * stable.
     */
    public boolean isUrgent() {
      return compareTo(DISK) <= 0;
    }
  }

  /** Why a move waits. */
  public enum Obstacle {
    PAUSED("moves are paused"),
    MANY_DOWN(
        "half of the nodes or more are down; start them, or drain those that are gone for good"),
    NO_LEADER("the partition has no leader to copy from"),
    PROVISIONAL_LEADER(
        "the leader's log must first be compared with that of a replica that is offline; start its node if that is down, repair its disk and restart it if it runs, or drain it if the replica is gone for good"),
    NO_NODE("each running, active node already has a replica; add a node"),
    NO_SPACE("the disks of all other nodes are above tidemark.healing.max-disk-usage-percent"),
    DISK_FULL("the disk of the new replica is full"),
    LOADING(
        "the new replicas have all records, but have not yet confirmed that they run, or loaded their state machines or entities"),
    NODE_DOWN("a node or its disk is down, and may return"),
    LIMIT("at most " + MAX_MOVES + " moves run at a time");

    private final String text;

    Obstacle(String text) {
      this.text = text;
    }

    /** Returns the reason as a clause that follows "because" in a status message. */
    public String text() {
      return text;
    }
  }
}
