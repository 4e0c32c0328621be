package io.tidemark.internal.controller.placement;

import io.tidemark.internal.controller.placement.ReassignmentPlan.Move;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Plans how to spread the preferred leaderships evenly over the nodes, first within each topic and
 * then in total. Even totals are not enough, because one topic such as the journal often carries
 * most of the load. A partition's preferred leader is its first replica, so reordering the replicas
 * is enough, and no data is copied. If the busiest node A shares no partition with an underused
 * node C, the planner finds a chain: A hands one partition to B, and B hands another to C.
 *
 * <p>Invariant: no chain makes a topic less even, and each chain evens out either a topic or the
 * totals. Leaderships therefore never move back and forth.
 */
final class PreferredLeaderPlanner {
  /** The preferred leaderships of one topic, by node. */
  private static final class TopicLeaders {
    final Map<Integer, List<PartitionId>> partitions = new HashMap<>();

    List<PartitionId> ledBy(int node) {
      return partitions.computeIfAbsent(node, absent -> new ArrayList<>());
    }
  }

  /**
   * The last step of a chain of leadership transfers.
   *
   * @param previous the preceding step, or null if this is the first
   * @param sourceCount the number of this topic's preferred leaderships on the node that loses one
   *     through the chain
   */
  private record Transfer(
      @Nullable Transfer previous,
      TopicLeaders topic,
      PartitionId partition,
      int from,
      int to,
      int sourceCount) {
    /**
     * Returns how many more of the topic's partitions the source node leads than the destination.
     * At 1, a chain that ends here leaves the topic's balance unchanged. Above 1, it improves the
     * balance.
     */
    int difference() {
      return sourceCount - topic.ledBy(to).size();
    }

    boolean visits(int node) {
      return node == from || node == to || (previous != null && previous.visits(node));
    }

    /**
     * Returns a key that is equal for chains that can continue in the same ways, so that the search
     * keeps only the first of them.
     */
    Object searchKey() {
      return difference() > 0 ? to : List.of(to, topic, sourceCount);
    }
  }

  private final MetadataImage image;
  private final NodeReplicaCounts replicaCounts;
  private final Map<Integer, Integer> totals = new TreeMap<>();
  private final Map<UUID, TopicLeaders> topics = new LinkedHashMap<>();
  private final Map<PartitionId, Move> moves = new LinkedHashMap<>();

  private PreferredLeaderPlanner(MetadataImage image, NodeReplicaCounts replicaCounts) {
    this.image = image;
    this.replicaCounts = replicaCounts;
    replicaCounts.nodes().forEach(node -> totals.put(node, 0));
    image.partitions().forEach(this::countPreferredLeader);
  }

  private void countPreferredLeader(PartitionId id, PartitionState state) {
    int leader = state.replicas().get(0);
    if (!state.pinned() && totals.containsKey(leader)) {
      totals.merge(leader, 1, Integer::sum);
      topics.computeIfAbsent(id.topicId(), absent -> new TopicLeaders()).ledBy(leader).add(id);
    }
  }

  /**
   * Plans moves until their number reaches the limit. The last chain is never cut short, so the
   * result can exceed the limit.
   */
  static List<Move> balance(MetadataImage image, NodeReplicaCounts replicaCounts, int maxMoves) {
    PreferredLeaderPlanner planner = new PreferredLeaderPlanner(image, replicaCounts);
    for (TopicLeaders topic : planner.topics.values()) {
      planner.evenOut(List.of(topic), node -> topic.ledBy(node).size(), maxMoves);
    }
    planner.evenOut(planner.topics.values(), planner.totals::get, maxMoves);
    return List.copyOf(planner.moves.values());
  }

  /** Transfers leaderships of the given topics until no chain evens out the nodes' counts. */
  private void evenOut(
      Collection<TopicLeaders> usableTopics, IntUnaryOperator leaderCount, int maxMoves) {
    while (moves.size() < maxMoves) {
      int minCount = totals.keySet().stream().mapToInt(leaderCount::applyAsInt).min().orElse(0);
      Optional<Transfer> chain =
          totals.keySet().stream()
              .filter(node -> leaderCount.applyAsInt(node) - minCount >= 2)
              .sorted(Comparator.comparingInt(node -> -leaderCount.applyAsInt(node)))
              .flatMap(busyNode -> findChain(busyNode, usableTopics, leaderCount).stream())
              .findFirst();
      if (chain.isEmpty()) {
        return;
      }
      for (Transfer step = chain.get(); step != null; step = step.previous()) {
        apply(step);
      }
    }
  }

  /**
   * Searches breadth first for a chain of leadership transfers from the busy node to a node that
   * has at least two fewer preferred leaderships.
   */
  private Optional<Transfer> findChain(
      int busyNode, Collection<TopicLeaders> usableTopics, IntUnaryOperator leaderCount) {
    Set<Object> seen = new HashSet<>();
    List<Transfer> chains = continuations(null, busyNode, usableTopics);
    while (!chains.isEmpty()) {
      Optional<Transfer> best =
          chains.stream()
              .filter(it -> it.difference() > 0)
              .filter(it -> leaderCount.applyAsInt(busyNode) - leaderCount.applyAsInt(it.to()) >= 2)
              .min(
                  Comparator.<Transfer>comparingInt(it -> leaderCount.applyAsInt(it.to()))
                      .thenComparing(it -> totals.get(it.to())));
      if (best.isPresent()) {
        return best;
      }
      List<Transfer> longer = new ArrayList<>();
      for (Transfer chain : chains) {
        if (seen.add(chain.searchKey())) {
          // A node that already has its share of this topic must pass one of its partitions on.
          longer.addAll(
              continuations(
                  chain,
                  chain.to(),
                  chain.difference() > 0 ? usableTopics : List.of(chain.topic())));
        }
      }
      chains = longer;
    }
    return Optional.empty();
  }

  /**
   * Returns all ways to extend a chain by transferring one of the node's leaderships to a node that
   * is not in the chain yet.
   *
   * @param chain the chain so far, or null to begin a new one
   */
  private List<Transfer> continuations(
      @Nullable Transfer chain, int from, Collection<TopicLeaders> usableTopics) {
    List<Transfer> found = new ArrayList<>();
    for (TopicLeaders topic : usableTopics) {
      int sourceCount =
          chain != null && chain.topic() == topic ? chain.sourceCount() : topic.ledBy(from).size();
      for (PartitionId partition : topic.ledBy(from)) {
        if (moves.containsKey(partition) || !replicaCounts.isMovable(partition)) {
          continue;
        }
        for (int to : image.requirePartition(partition).replicas()) {
          if (to != from && (chain == null || !chain.visits(to))) {
            found.add(new Transfer(chain, topic, partition, from, to, sourceCount));
          }
        }
      }
    }
    return found;
  }

  private void apply(Transfer transfer) {
    PartitionId partition = transfer.partition();
    transfer.topic().ledBy(transfer.from()).remove(partition);
    transfer.topic().ledBy(transfer.to()).add(partition);
    totals.merge(transfer.from(), -1, Integer::sum);
    totals.merge(transfer.to(), 1, Integer::sum);
    List<Integer> target = new ArrayList<>(image.requirePartition(partition).replicas());
    Collections.swap(target, 0, target.indexOf(transfer.to()));
    moves.put(partition, new Move(partition, target, ReassignmentPlan.Purpose.LEADERS));
  }
}
