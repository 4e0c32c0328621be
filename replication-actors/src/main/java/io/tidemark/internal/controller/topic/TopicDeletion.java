package io.tidemark.internal.controller.topic;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A valid request to delete a topic or a state machine type, which the controller defers until a
 * backup contains the topic's last records. This keeps an accidental deletion recoverable. {@code
 * BackupBeforeTopicDeletion} takes that backup and then has the controller carry out the deletion.
 */
public record TopicDeletion(TopicImage topic, MetadataDecision decision) {

  /**
   * Returns the deletion to defer if the request would delete a topic that is being backed up, and
   * otherwise null. A topic with {@code retention-bytes} of 0 is deleted without waiting for a
   * backup.
   */
  public static @Nullable TopicDeletion of(ControllerRequest request, MetadataImage image) {
    UUID topicId;
    MetadataDecision deletion;
    if (request instanceof ControllerRequest.DeleteTopic deleteRequest) {
      topicId = deleteRequest.topicId();
      deletion = changes -> TopicChanges.delete(deleteRequest, changes);
    } else if (request instanceof ControllerRequest.RemoveMachineType removeRequest) {
      topicId = removeRequest.topicId();
      deletion = changes -> StateTopicChanges.removeMachineType(removeRequest, changes);
    } else {
      return null;
    }
    TopicImage topic = image.topicsById().get(topicId);
    if (topic == null || !needsFinalBackup(topic, image)) {
      return null;
    }
    // Try the deletion on a throwaway batch, so that an invalid request causes no backup.
    boolean isValid =
        StateTopicGuard.checkRequest(request, image) == null
            && deletion.decide(new MetadataBatchBuilder(image)).error() == ErrorCode.NONE;
    return isValid ? new TopicDeletion(topic, deletion) : null;
  }

  private static boolean needsFinalBackup(TopicImage topic, MetadataImage image) {
    return topic.config().retentionBytes() != 0
        && image.backups().status().enabled()
        && image.backups().storeOwnership().standing() != StoreOwnership.Status.FENCED
        && !image.backups().isDownloading(topic.id());
  }
}
