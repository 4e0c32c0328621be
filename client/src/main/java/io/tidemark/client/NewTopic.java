package io.tidemark.client;

import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A topic to create.
 *
 * @param assignment the brokers of each partition, with the preferred leader first; empty lets the
 *     controller choose
 */
public record NewTopic(
    String name,
    int partitions,
    int replicationFactor,
    List<List<Integer>> assignment,
    Map<String, String> configs) {
  /** The replication factor of {@link #of(String, int)}. */
  public static final int DEFAULT_REPLICAS = -1;

  /** Rejects null in the assignment and the settings. */
  public NewTopic {
    assignment = assignment.stream().map(List::copyOf).toList();
    configs = Map.copyOf(configs);
  }

  /**
   * A topic with three replicas. A smaller cluster gives it one on each node, and adds the others
   * when it grows.
   */
  public static NewTopic of(String name, int partitions) {
    return of(name, partitions, DEFAULT_REPLICAS);
  }

  /** A topic whose replicas the controller places. */
  public static NewTopic of(String name, int partitions, int replicationFactor) {
    return new NewTopic(name, partitions, replicationFactor, List.of(), Map.of());
  }

  /** A topic with these brokers for each partition. */
  public static NewTopic assigned(String name, List<List<Integer>> assignment) {
    return new NewTopic(
        name,
        assignment.size(),
        assignment.isEmpty() ? 0 : assignment.get(0).size(),
        assignment,
        Map.of());
  }

  /** The same topic with these settings. */
  public NewTopic withConfigs(Map<String, String> settings) {
    return new NewTopic(name, partitions, replicationFactor, assignment, settings);
  }

  CreateTopic request(boolean validateOnly) {
    CreateTopic request =
        new CreateTopic(
            UUID.randomUUID(),
            name,
            partitions,
            replicationFactor,
            configs,
            assignment,
            validateOnly);
    return replicationFactor == DEFAULT_REPLICAS
        ? request.withReplicas(0, ReplicaCount.SAFE)
        : request;
  }
}
