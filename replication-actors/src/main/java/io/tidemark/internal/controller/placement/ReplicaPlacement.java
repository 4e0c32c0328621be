package io.tidemark.internal.controller.placement;

import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Chooses the brokers for a new topic's partitions, like Kafka's rack-aware assignment (KIP-36).
 * Brokers form a ring that alternates between racks, and leaders are placed around it. A
 * partition's followers are placed further along the ring, at a distance that grows each time the
 * leaders have gone all the way around. When a broker fails, its leaderships are therefore spread
 * over several other brokers.
 *
 * <p>Brokers that cannot lead now, for example because they are fenced, are used only if there are
 * too few others. In that case, they still become the preferred leaders (first replicas) of an
 * equal share of the partitions. Otherwise, if a topic is created while most nodes are still
 * starting, the first node to start would be the preferred leader of all partitions.
 */
public final class ReplicaPlacement {
  private final List<RegisteredBroker> eligible;
  private final List<RegisteredBroker> ineligible;
  private final List<RegisteredBroker> all;

  public ReplicaPlacement(Collection<RegisteredBroker> brokers) {
    eligible = buildRing(brokers.stream().filter(RegisteredBroker::isEligible).toList());
    ineligible = buildRing(brokers.stream().filter(broker -> !broker.isEligible()).toList());
    all = buildRing(List.copyOf(brokers));
  }

  /**
   * Chooses the brokers for the replicas of the given number of partitions.
   *
   * @param start position of the first leader in the ring; any number
   * @param shift first distance between a leader and its followers; any number
   * @return the replicas of each partition, with the preferred leader first
   * @throws IllegalArgumentException when there are fewer brokers than replicas
   */
  public List<List<Integer>> place(int partitions, int replicationFactor, int start, int shift) {
    if (replicationFactor > all.size()) {
      throw new IllegalArgumentException(
          "%s replicas need as many brokers, but there are only %s"
              .formatted(replicationFactor, all.size()));
    }
    List<List<Integer>> placed = new ArrayList<>(partitions);
    for (int partition = 0; partition < partitions; partition++) {
      List<RegisteredBroker> chosen = new ArrayList<>(replicationFactor);
      chooseReplicas(eligible, replicationFactor, partition, start, shift, chosen);
      if (chosen.size() < replicationFactor) {
        chooseReplicas(ineligible, replicationFactor, partition, start, shift, chosen);
        chosen.sort(
            Comparator.comparingInt(candidatesInOrder(all, partition, start, shift)::indexOf));
      }
      placed.add(chosen.stream().map(RegisteredBroker::id).toList());
    }
    return placed;
  }

  /**
   * Returns the position in the ring of the broker with the fewest preferred leaderships, which
   * should lead a new topic's first partition. Otherwise, the leaders of many small topics would be
   * distributed at random.
   *
   * @param leaderCounts the number of preferred leaderships, by broker ID
   * @param tieBreaker an arbitrary number that selects among brokers with equally few leaderships
   */
  public int firstLeaderPosition(
      Map<Integer, Integer> leaderCounts, int replicationFactor, int tieBreaker) {
    List<RegisteredBroker> ring = replicationFactor > eligible.size() ? all : eligible;

    return IntStream.range(0, ring.size())
        .map(position -> Math.floorMod(tieBreaker + position, ring.size()))
        .boxed()
        .min(
            Comparator.comparingInt(
                position -> leaderCounts.getOrDefault(ring.get(position).id(), 0)))
        .orElse(0);
  }

  /**
   * Adds brokers from the ring to {@code chosen} until the partition has enough replicas or no
   * broker is left, preferring the racks that it uses least.
   */
  private static void chooseReplicas(
      List<RegisteredBroker> ring,
      int replicaCount,
      int partition,
      int start,
      int shift,
      List<RegisteredBroker> chosen) {
    List<RegisteredBroker> candidates = candidatesInOrder(ring, partition, start, shift);
    while (chosen.size() < replicaCount && !candidates.isEmpty()) {
      Map<String, Long> replicasByRack = new HashMap<>();
      chosen.forEach(broker -> replicasByRack.merge(broker.rack(), 1L, Long::sum));
      RegisteredBroker next =
          candidates.stream()
              .min(
                  Comparator.comparingLong(
                      broker -> replicasByRack.getOrDefault(broker.rack(), 0L)))
              .orElseThrow();
      candidates.remove(next);
      chosen.add(next);
    }
  }

  /**
   * Returns the ring's brokers in the order in which one partition considers them: first its
   * leader, and then the others, beginning at the followers' distance from that leader.
   */
  private static List<RegisteredBroker> candidatesInOrder(
      List<RegisteredBroker> ring, int partition, int start, int shift) {
    int size = ring.size();
    List<RegisteredBroker> ordered = new ArrayList<>(size);
    if (size == 0) {
      return ordered;
    }
    int first = Math.floorMod((long) start + partition, size);
    ordered.add(ring.get(first));
    int followers = size - 1;
    for (int i = 0; i < followers; i++) {
      long distance = Math.floorMod((long) shift + partition / size + i, followers);
      ordered.add(ring.get((int) ((first + 1 + distance) % size)));
    }
    return ordered;
  }

  /** Orders the brokers so that their racks alternate. */
  private static List<RegisteredBroker> buildRing(List<RegisteredBroker> brokers) {
    Map<String, List<RegisteredBroker>> racks = new TreeMap<>();
    brokers.stream()
        .sorted(Comparator.comparingInt(RegisteredBroker::id))
        .forEach(
            broker -> racks.computeIfAbsent(broker.rack(), rack -> new ArrayList<>()).add(broker));
    List<RegisteredBroker> ring = new ArrayList<>(brokers.size());
    for (int position = 0; ring.size() < brokers.size(); position++) {
      for (List<RegisteredBroker> rack : racks.values()) {
        if (position < rack.size()) {
          ring.add(rack.get(position));
        }
      }
    }
    return ring;
  }
}
