package io.tidemark.internal.controller.topic;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterTopicConfigs;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Rejects ordinary topic administration requests that would damage the topics in which state
 * machines and entities are stored. For example, adding partitions would map the IDs of state
 * machines and entities to partitions that lack their state, and a retention limit would delete
 * state. Only a few harmless settings may be changed (M4).
 */
public final class StateTopicGuard {
  /**
   * The settings that operators may change. They only affect when compaction runs, or make writes
   * safer.
   */
  private static final Set<String> TUNABLE =
      Set.of(
          TopicConfig.MIN_INSYNC_REPLICAS,
          TopicConfig.MIN_CLEANABLE_DIRTY_RATIO,
          TopicConfig.MAX_COMPACTION_LAG);

  private StateTopicGuard() {}

  /**
   * Returns a rejection if the request would damage a state machine or journal topic, and otherwise
   * null.
   */
  public static @Nullable ControllerResponse checkRequest(
      ControllerRequest request, MetadataImage image) {
    if (request instanceof CreateTopic topicRequest && TopicName.hasStandbys(topicRequest.name())) {
      return rejectForStateTopic(
          ErrorCode.INVALID_TOPIC_EXCEPTION,
          topicRequest.name(),
          "only the nodes that run it create it");
    }
    if (request instanceof ControllerRequest.DeleteTopic topicRequest
        && TopicName.hasStandbys(topicRequest.topic())) {
      String remedy =
          TopicName.isStateMachineTopic(topicRequest.topic())
              ? "Use removeMachineType or 'tidemark remove-machine-type'"
              : "Purge single entities";
      return rejectForStateTopic(
          ErrorCode.INVALID_TOPIC_EXCEPTION,
          topicRequest.topic(),
          "it cannot be deleted as a topic. " + remedy);
    }
    if (request instanceof ControllerRequest.CreatePartitions topicRequest
        && TopicName.hasStandbys(topicRequest.topic())) {
      return rejectForStateTopic(
          ErrorCode.INVALID_PARTITIONS, topicRequest.topic(), "its number of partitions is fixed");
    }
    if (request instanceof AlterTopicConfigs topicRequest
        && TopicName.hasStandbys(topicRequest.topic())) {
      return checkConfigChange(topicRequest, image);
    }
    return null;
  }

  /**
   * Checks that the request changes only harmless settings, and that the topic can still survive
   * the loss of a node. Returns a rejection, or null if the change is allowed.
   */
  private static @Nullable ControllerResponse checkConfigChange(
      AlterTopicConfigs request, MetadataImage image) {
    String topic = request.topic();
    Set<String> allowed = new TreeSet<>(TUNABLE);
    if (!TopicName.isStateMachineTopic(topic)) {
      // A state machine type's minimum compaction lag comes from the retention that its code
      // declares. The journal has no such declaration, so operators may set the lag.
      allowed.add(TopicConfig.MIN_COMPACTION_LAG);
    }
    if (!allowed.containsAll(request.set().keySet()) || !allowed.containsAll(request.reset())) {
      return rejectForStateTopic(
          ErrorCode.INVALID_CONFIG, topic, "only these settings can be changed: " + allowed);
    }
    // With a min ISR of 1, the loss of a node could lose writes. With all replicas, it would block
    // them.
    int highestMinIsr =
        Math.max(
            2,
            image.partitionsOf(topic).stream()
                .mapToInt(partition -> image.requirePartition(partition).replicationFactor() - 1)
                .min()
                .orElse(0));
    String requestedMinIsr = request.set().getOrDefault(TopicConfig.MIN_INSYNC_REPLICAS, "2");
    if (IntStream.rangeClosed(2, highestMinIsr)
        .mapToObj(String::valueOf)
        .anyMatch(requestedMinIsr::equals)) {
      return null;
    }
    return rejectForStateTopic(
        ErrorCode.INVALID_CONFIG,
        topic,
        "it must survive the loss of a node: %s = %.20s; allowed: 2 to %s"
            .formatted(TopicConfig.MIN_INSYNC_REPLICAS, requestedMinIsr, highestMinIsr));
  }

  private static ControllerResponse rejectForStateTopic(
      ErrorCode error, String topic, String rule) {
    return reject(error, "topic '%s' is for replicated state, so %s", topic, rule);
  }
}
