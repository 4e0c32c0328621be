package io.tidemark.internal.standby;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.TopicName;
import java.util.List;
import java.util.Set;

/**
 * Finds the state machine types that a node ran before its restart, and that its application has
 * not started again. Such a node is not ready. Otherwise, a release that fails before {@code
 * Machines.init} would replace one node after the other, until no node could serve the type.
 *
 * <p>There is no timeout, because a slow start and a broken one look the same. A node that has
 * never run a type need not start it, and neither does a node without replicas of the type, because
 * it could not serve the type anyway. The replicated journal cannot be missing, because every node
 * starts it by itself.
 */
public final class MissingMachineTypes {
  private MissingMachineTypes() {}

  /**
   * Returns the names of the missing types in alphabetical order.
   *
   * @param hostedTopics the topics whose states this process has started
   * @param retiredTypes the names of the types that this release has given up on purpose
   */
  public static List<String> find(
      int brokerId, MetadataImage image, Set<String> hostedTopics, Set<String> retiredTypes) {
    return image.partitionsOn(brokerId).stream()
        .map(partition -> image.requireTopic(partition.topicId()).name())
        .distinct()
        .filter(topic -> TopicName.isStateMachineTopic(topic) && !hostedTopics.contains(topic))
        .filter(topic -> image.hosting(topic).hasRunOn(brokerId))
        .map(topic -> topic.substring(TopicName.MACHINES.length()))
        .filter(type -> !retiredTypes.contains(type))
        .sorted()
        .toList();
  }
}
