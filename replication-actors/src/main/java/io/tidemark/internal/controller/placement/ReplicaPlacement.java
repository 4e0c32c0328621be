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
  private final List<RegisteredBroker> others;
  private final List<RegisteredBroker> all;

  public ReplicaPlacement(Collection<RegisteredBroker> brokers) {
    eligible = ring(brokers.stream().filter(RegisteredBroker::eligible).toList());
    others = ring(brokers.stream().filter(broker -> !broker.eligible()).toList());
    all = ring(List.copyOf(brokers));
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
      choose(eligible, replicationFactor, partition, start, shift, chosen);
      if (chosen.size() < replicationFactor) {
        choose(others, replicationFactor, partition, start, shift, chosen);
        chosen.sort(Comparator.comparingInt(inTurn(all, partition, start, shift)::indexOf));
      }
      placed.add(chosen.stream().map(RegisteredBroker::id).toList());
    }
    return placed;
  }

  /**
   * Returns the position in the ring of the broker with the fewest preferred leaderships, which should lead a new topic's first partition. Otherwise, the leaders of many small topics would be distributed at random.
   *
   * @param led the number of preferred leaderships, by broker ID
   * @param toss an arbitrary number that selects among brokers with equally few leaderships
   */
  public int fewestLeaderships(Map<Integer, Integer> led, int replicationFactor, int toss) {
    List<RegisteredBroker> ring = replicationFactor > eligible.size() ? all : eligible;

    return IntStream.range(0, ring.size())
        .map(place -> Math.floorMod(toss + place, ring.size()))
        .boxed()
        .min(Comparator.comparingInt(place -> led.getOrDefault(ring.get(place).id(), 0)))
        .orElse(0);
  }

  /** Adds brokers from the ring to {@code chosen} until the partition has enough replicas or no broker is left, preferring the racks that it uses least. */
  private static void choose(
      List<RegisteredBroker> ring,
      int replicaCount,
      int partition,
      int start,
      int shift,
      List<RegisteredBroker> chosen) {
    List<RegisteredBroker> candidates = inTurn(ring, partition, start, shift);
    while (chosen.size() < replicaCount && !candidates.isEmpty()) {
      Map<String, Long> used = new HashMap<>();
      chosen.forEach(broker -> used.merge(broker.rack(), 1L, Long::sum));
      RegisteredBroker next =
          candidates.stream()
              .min(Comparator.comparingLong(broker -> used.getOrDefault(broker.rack(), 0L)))
              .orElseThrow();
      candidates.remove(next);
      chosen.add(next);
    }
  }

  /** Returns the ring's brokers in the order in which one partition considers them: first its leader, and then the others, beginning at the followers' distance from that leader. */
  private static List<RegisteredBroker> inTurn(
      List<RegisteredBroker> ring, int partition, int start, int shift) {
    int size = ring.size();
    List<RegisteredBroker> turn = new ArrayList<>(size);
    if (size == 0) {
      return turn;
    }
    int first = Math.floorMod((long) start + partition, size);
    turn.add(ring.get(first));
    int followers = size - 1;
    for (int i = 0; i < followers; i++) {
      long distance = Math.floorMod((long) shift + partition / size + i, followers);
      turn.add(ring.get((int) ((first + 1 + distance) % size)));
    }
    return turn;
  }

  /** Orders the brokers so that their racks alternate. */
  private static List<RegisteredBroker> ring(List<RegisteredBroker> brokers) {
    Map<String, List<RegisteredBroker>> racks = new TreeMap<>();
    brokers.stream()
        .sorted(Comparator.comparingInt(RegisteredBroker::id))
        .forEach(b -> racks.computeIfAbsent(b.rack(), rack -> new ArrayList<>()).add(b));
    List<RegisteredBroker> ring = new ArrayList<>(brokers.size());
    for (int place = 0; ring.size() < brokers.size(); place++) {
      for (List<RegisteredBroker> rack : racks.values()) {
        if (place < rack.size()) {
          ring.add(rack.get(place));
        }
      }
    }
    return ring;
  }
}
