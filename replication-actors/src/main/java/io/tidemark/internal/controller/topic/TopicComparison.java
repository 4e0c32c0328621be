package io.tidemark.internal.controller.topic;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.ReplicaAssignment;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares an existing topic with the one that an application declares in {@code ensureTopic}, and
 * lengthens its retention. A setting that the application omits is left to the operator.
 *
 * <p>Invariant: no retention gets shorter. The controller compares and writes in one step, so this
 * also holds when two releases of an application start at the same time.
 */
public final class TopicComparison {
  private static final List<String> DELETING_SETTINGS =
      List.of(TopicConfig.CLEANUP_POLICY, TopicConfig.RETENTION_TIME, TopicConfig.RETENTION_BYTES);

  private TopicComparison() {}

  /** Returns whether the request is about an existing topic, and not a retry of its creation. */
  public static boolean applies(CreateTopic request, MetadataImage image) {
    if (!request.comparesExisting() && !request.lengthensRetention()) {
      return false;
    }
    TopicImage existing = image.topicsByName().get(request.name());
    boolean isOtherTopic = existing != null && !existing.id().equals(request.topicId());
    return (request.lengthensRetention() || isOtherTopic)
        && !TopicName.INTERNAL.contains(request.name());
  }

  /**
   * Validates the request, and reports the differences or lengthens the retention.
   *
   * @param defaults the settings that a new topic would get for those that the request omits
   */
  public static ControllerResponse compare(
      CreateTopic request, Map<String, String> defaults, MetadataBatchBuilder changes) {
    TopicImage topic = changes.image().topicsByName().get(request.name());
    if (topic == null) {
      return TopicChanges.rejectUnknownTopic(request.name());
    }
    Failed rejection = validate(request, defaults, changes.image());
    if (rejection == null) {
      rejection = checkCleanupPolicy(request, topic);
    }
    if (rejection != null) {
      return rejection;
    }
    Map<String, String> longer = new HashMap<>(request.configs());
    longer.entrySet().removeIf(it -> !lengthensRetention(topic, it.getKey(), it.getValue()));
    if (!request.lengthensRetention()) {
      return new ControllerResponse.TopicCompared(
          ErrorCode.TOPIC_ALREADY_EXISTS,
          topic.id(),
          !longer.isEmpty(),
          describeDifferences(request, defaults, longer.keySet(), topic, changes.image()));
    }
    if (!longer.isEmpty()) {
      Map<String, String> configs = new HashMap<>(topic.configs());
      configs.putAll(longer);
      changes.add(new MetadataRecord.TopicConfigured(topic.id(), configs, topic.hasGrown()));
    }
    return new ControllerResponse.TopicCreated(ErrorCode.NONE, topic.id());
  }

  /** Rejects a request that no cluster would accept, however many brokers it had. */
  private static @Nullable Failed validate(
      CreateTopic request, Map<String, String> defaults, MetadataImage image) {
    Failed rejection =
        NewPartitions.checkCount(request.name(), 0, request.partitions(), MetadataImage.EMPTY);
    if (rejection != null) {
      return rejection;
    }
    int replicas = replicasOf(request);
    if (replicas < 1 || replicas > NewPartitions.MAX_REPLICATION_FACTOR) {
      return NewPartitions.rejectReplicationFactor(request.name(), replicas);
    }
    boolean isAssignmentValid =
        request.assignment().size() == request.partitions()
            && request.assignment().stream()
                .allMatch(it -> it.size() == replicas && new HashSet<>(it).size() == replicas);
    if (!request.assignment().isEmpty() && !isAssignmentValid) {
      return reject(
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
          "topic '%s': the assignment must list %s different brokers for each of %s partitions",
          request.name(),
          replicas,
          request.partitions());
    }
    return TopicCreation.checkConfigs(request, defaults, image);
  }

  private static int replicasOf(CreateTopic request) {
    return request.replicationFactor() == 0
        ? request.wantedReplicas()
        : request.replicationFactor();
  }

  private static @Nullable Failed checkCleanupPolicy(CreateTopic request, TopicImage topic) {
    String declared = request.configs().get(TopicConfig.CLEANUP_POLICY);
    String actual = topic.allConfigs().getOrDefault(TopicConfig.CLEANUP_POLICY, "delete");
    if (declared == null || isSamePolicy(declared, actual)) {
      return null;
    }
    return reject(
        ErrorCode.INVALID_CONFIG,
        "topic '%s' exists with cleanup-policy = '%s', which keeps other records than the requested '%s'; request the topic's policy, or change it with alterTopicConfigs",
        topic.name(),
        actual,
        declared);
  }

  private static boolean isSamePolicy(String one, String other) {
    return one.contains("compact") == other.contains("compact")
        && one.contains("delete") == other.contains("delete");
  }

  private static boolean lengthensRetention(TopicImage topic, String name, String value) {
    if (!name.equals(TopicConfig.RETENTION_TIME) && !name.equals(TopicConfig.RETENTION_BYTES)) {
      return false;
    }
    TopicConfig requested = TopicConfig.parse(with(topic, name, value));
    return isLonger(requested.retentionMs(), topic.config().retentionMs())
        || isLonger(requested.retentionBytes(), topic.config().retentionBytes());
  }

  private static boolean isLonger(long limit, long current) {
    return current != TopicConfig.UNLIMITED && (limit == TopicConfig.UNLIMITED || limit > current);
  }

  private static List<String> describeDifferences(
      CreateTopic request,
      Map<String, String> defaults,
      Set<String> lengthened,
      TopicImage topic,
      MetadataImage image) {
    List<String> differences = new ArrayList<>();
    if (request.partitions() != topic.partitions()) {
      differences.add(
          "%s partitions instead of %s".formatted(topic.partitions(), request.partitions()));
    }
    List<List<Integer>> assignment =
        image.partitionsOf(topic.name()).stream()
            .map(it -> ReplicaAssignment.of(image.requirePartition(it)).target())
            .toList();
    int replicas = assignment.getFirst().size();
    boolean growsToDefault =
        request.replicationFactor() == 0 && topic.replicas().wanted() == request.wantedReplicas();
    if (replicas != replicasOf(request) && !growsToDefault) {
      differences.add("%s replicas instead of %s".formatted(replicas, replicasOf(request)));
    } else if (!request.assignment().isEmpty() && !request.assignment().equals(assignment)) {
      differences.add("its replicas on other brokers");
    }
    // An omitted setting is worth reporting if it decides which records the topic keeps.
    Map<String, String> expected = new TreeMap<>(request.configs());
    for (String name : DELETING_SETTINGS) {
      String builtIn = name.equals(TopicConfig.CLEANUP_POLICY) ? "delete" : "unlimited";
      expected.putIfAbsent(name, defaults.getOrDefault(name, builtIn));
    }
    expected.forEach(
        (name, value) -> {
          if (!lengthened.contains(name) && !hasSetting(topic, name, value)) {
            String actual = topic.allConfigs().getOrDefault(name, "its default");
            differences.add("%s = %s instead of %s".formatted(name, actual, value));
          }
        });
    return differences;
  }

  /** Returns whether the value would change nothing, as {@code 24 h} in place of {@code 1 d}. */
  private static boolean hasSetting(TopicImage topic, String name, String value) {
    Map<String, String> changed = with(topic, name, value);
    return TopicConfig.problemOf(changed) == null
        && TopicConfig.parse(changed).equals(topic.config());
  }

  private static Map<String, String> with(TopicImage topic, String name, String value) {
    Map<String, String> configs = new HashMap<>(topic.allConfigs());
    configs.put(name, value);
    return configs;
  }
}
