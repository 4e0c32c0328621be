package io.tidemark.internal.controller.placement;

import io.tidemark.internal.controller.placement.ReassignmentPlan.Move;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Plans how to give all nodes about the same number of preferred leaderships. A partition's
 * preferred leader is its first replica, so reordering the replicas is enough, and no data is
 * copied. If the busiest node A shares no partition with an underused node C, the planner finds a
 * chain: A hands one partition to B, and B hands another to C.
 */
final class PreferredLeaderPlanner {
  /** This node hands the partition to the next one in a chain. */
  private record Link(int from, PartitionId partition) {}

  private final MetadataImage image;
  private final Map<Integer, Integer> counts = new TreeMap<>();
  private final Map<Integer, List<PartitionId>> movable = new HashMap<>();
  private final List<Move> moves = new ArrayList<>();

  private PreferredLeaderPlanner(MetadataImage image, NodeReplicaCounts loads) {
    this.image = image;
    for (int node : loads.nodes()) {
      counts.put(node, 0);
      movable.put(node, new ArrayList<>());
    }
    for (PartitionState state : image.partitions().values()) {
      int first = state.replicas().get(0);
      counts.computeIfPresent(first, (node, count) -> state.pinned() ? count : count + 1);
    }
    if (!counts.isEmpty()
        && Collections.max(counts.values()) - Collections.min(counts.values()) >= 2) {
      image.partitions().keySet().stream()
          .filter(loads::isMovable)
          .forEach(id -> movable.get(image.partition(id).replicas().get(0)).add(id));
    }
  }

  /** Stops after the chain that reaches the limit. */
  static List<Move> balance(MetadataImage image, NodeReplicaCounts loads, int limit) {
    PreferredLeaderPlanner leaders = new PreferredLeaderPlanner(image, loads);
    boolean found = true;
    while (found && leaders.moves.size() < limit) {
      found = leaders.relieveBusiest();
    }
    return leaders.moves;
  }

  private boolean relieveBusiest() {
    int least = counts.values().stream().min(Integer::compare).orElse(0);
    for (int node :
        counts.keySet().stream().sorted(Comparator.comparing(it -> -counts.get(it))).toList()) {
      if (counts.get(node) - least >= 2 && relieve(node)) {
        return true;
      }
    }
    return false;
  }

  /** Searches breadth first for a node that leads at least two partitions less. */
  private boolean relieve(int busy) {
    Map<Integer, Link> reached = new HashMap<>();
    Deque<Integer> next = new ArrayDeque<>(List.of(busy));
    int idlest = busy;
    while (!next.isEmpty() && counts.get(busy) - counts.get(idlest) < 2) {
      int from = next.remove();
      for (PartitionId partition : movable.get(from)) {
        for (int to : image.partition(partition).replicas()) {
          if (to != busy && reached.putIfAbsent(to, new Link(from, partition)) == null) {
            next.add(to);
            idlest = counts.get(to) < counts.get(idlest) ? to : idlest;
          }
        }
      }
    }
    if (counts.get(busy) - counts.get(idlest) < 2) {
      return false;
    }
    counts.merge(busy, -1, Integer::sum);
    counts.merge(idlest, 1, Integer::sum);
    for (int to = idlest; to != busy; to = reached.get(to).from()) {
      Link link = reached.get(to);
      List<Integer> target = new ArrayList<>(image.partition(link.partition()).replicas());
      Collections.swap(target, 0, target.indexOf(to));
      movable.get(link.from()).remove(link.partition());
      moves.add(new Move(link.partition(), target, ReassignmentPlan.Purpose.LEADERS));
    }
    return true;
  }
}
