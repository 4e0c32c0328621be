package io.tidemark.client;

import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Specifies a topic for {@link TidemarkAdmin#createTopic} or {@link TidemarkClient#ensureTopic}.
 * The controller validates the values when it creates the topic.
 *
 * <pre>{@code
 * NewTopic prices = NewTopic.of("prices", 6).withConfigs(Map.of("cleanup-policy", "compact"));
 * }</pre>
 *
 * @param name the topic's name
 * @param partitions the number of partitions, at least 1
 * @param replicationFactor the number of replicas of each partition, from 1 to the number of
 *     brokers, or {@link #DEFAULT_REPLICAS}
 * @param assignment the broker IDs for each partition, with the preferred leader first, or an empty
 *     list to let the controller choose
 * @param configs the topic's settings, such as {@code retention-time}, {@code cleanup-policy} or
 *     {@code min-insync-replicas}. Omitted settings come from {@code tidemark.topic-defaults}
 */
public record NewTopic(
    String name,
    int partitions,
    int replicationFactor,
    List<List<Integer>> assignment,
    Map<String, String> configs) {
  /** The replication factor of {@link #of(String, int)}. */
  public static final int DEFAULT_REPLICAS = -1;

  /**
   * Copies the assignment and the settings.
   *
   * @throws NullPointerException if either contains null
   */
  public NewTopic {
    assignment = assignment.stream().map(List::copyOf).toList();
    configs = Map.copyOf(configs);
  }

  /**
   * Specifies a topic with three replicas. A smaller cluster places one replica on each node, and
   * adds the missing replicas as it grows.
   */
  public static NewTopic of(String name, int partitions) {
    return of(name, partitions, DEFAULT_REPLICAS);
  }

  /** Specifies a topic with a fixed number of replicas, which the controller places. */
  public static NewTopic of(String name, int partitions, int replicationFactor) {
    return new NewTopic(name, partitions, replicationFactor, List.of(), Map.of());
  }

  /**
   * Specifies a topic with an explicit list of broker IDs for each partition, with the preferred
   * leader first.
   */
  public static NewTopic assigned(String name, List<List<Integer>> assignment) {
    return new NewTopic(
        name,
        assignment.size(),
        assignment.isEmpty() ? 0 : assignment.get(0).size(),
        assignment,
        Map.of());
  }

  /** Returns a copy whose settings are replaced by the given settings. */
  public NewTopic withConfigs(Map<String, String> settings) {
    return new NewTopic(name, partitions, replicationFactor, assignment, settings);
  }

  CreateTopic toRequest(boolean validateOnly) {
    CreateTopic request =
        new CreateTopic(
            UUID.randomUUID(),
            name,
            partitions,
            replicationFactor,
            configs,
            assignment,
            validateOnly,
            /* wantedReplicas= */ 0);
    return replicationFactor == DEFAULT_REPLICAS
        ? request.withReplicas(0, ReplicaCount.MIN_FAULT_TOLERANT)
        : request;
  }
}
