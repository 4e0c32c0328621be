package io.tidemark.internal.controller.topic;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.StoreOwnership;

/** The deletion of a topic or a machine type, while its last records may still need a backup. */
public record TopicDeletion(TopicImage topic, MetadataDecision decision) {

  /**
   * Null unless the request would delete a topic that is backed up, and that wants to keep records.
   */
  public static TopicDeletion of(ControllerRequest request, MetadataImage image) {
    TopicDeletion deletion;
    if (request instanceof ControllerRequest.DeleteTopic it) {
      deletion =
          new TopicDeletion(
              image.topicsById().get(it.topicId()), changes -> TopicChanges.delete(it, changes));
    } else if (request instanceof ControllerRequest.RemoveMachineType it) {
      deletion =
          new TopicDeletion(
              image.topicsById().get(it.topicId()),
              changes -> StateTopicChanges.remove(it, changes));
    } else {
      return null;
    }
    return deletion.topic != null
            && deletion.topic.config().retentionBytes() != 0
            && image.backups().status().enabled()
            && image.backups().writer().standing() != StoreOwnership.Status.FENCED
            && !image.backups().fills(deletion.topic.id())
            && StateTopicGuard.refusal(request, image) == null
            && deletion.decision.decide(new MetadataBatchBuilder(image)).error() == ErrorCode.NONE
        ? deletion
        : null;
  }
}
