package io.tidemark.internal.controller.topic;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.StoreOwnership;

/**
 * A valid request to delete a topic or a state machine type, which the controller defers until a
 * backup contains the topic's last records. This keeps an accidental deletion recoverable. {@code
 * BackupBeforeTopicDeletion} takes that backup and then has the controller carry out the deletion.
 */
public record TopicDeletion(TopicImage topic, MetadataDecision decision) {

  /**
   * Returns null unless the request would delete a topic that is being backed up. A topic with
   * {@code retention-bytes} of 0 is deleted without waiting for a backup.
   */
  public static TopicDeletion of(ControllerRequest request, MetadataImage image) {
    TopicDeletion deletion;
    if (request instanceof ControllerRequest.DeleteTopic deleteRequest) {
      deletion =
          new TopicDeletion(
              image.topicsById().get(deleteRequest.topicId()),
              changes -> TopicChanges.delete(deleteRequest, changes));
    } else if (request instanceof ControllerRequest.RemoveMachineType deleteRequest) {
      deletion =
          new TopicDeletion(
              image.topicsById().get(deleteRequest.topicId()),
              changes -> StateTopicChanges.remove(deleteRequest, changes));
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
