package io.tidemark.internal.protocol.controller;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.tidemark.common.Acl;
import io.tidemark.common.Backup;
import io.tidemark.common.BackupProgress;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.metadata.BackupStatus;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The active controller's responses to a {@link ControllerRequest}. A change of the metadata is
 * reported as successful only after it is committed, so a controller failover cannot undo the
 * change.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = ControllerResponse.Failed.class, name = "failed"),
  @JsonSubTypes.Type(value = ControllerResponse.BrokerRegistered.class, name = "broker-registered"),
  @JsonSubTypes.Type(value = ControllerResponse.HeartbeatAnswered.class, name = "heartbeat"),
  @JsonSubTypes.Type(value = ControllerResponse.SessionConfirmed.class, name = "session-confirmed"),
  @JsonSubTypes.Type(value = ControllerResponse.LevelRaised.class, name = "level-raised"),
  @JsonSubTypes.Type(value = ControllerResponse.Done.class, name = "done"),
  @JsonSubTypes.Type(value = ControllerResponse.TopicConfigs.class, name = "topic-configs"),
  @JsonSubTypes.Type(value = ControllerResponse.QuorumDescribed.class, name = "quorum-described"),
  @JsonSubTypes.Type(value = ControllerResponse.TopicCreated.class, name = "topic-created"),
  @JsonSubTypes.Type(value = ControllerResponse.PartitionAltered.class, name = "partition-altered"),
  @JsonSubTypes.Type(
      value = ControllerResponse.PartitionsAltered.class,
      name = "partitions-altered"),
  @JsonSubTypes.Type(value = ControllerResponse.ProducerIdGiven.class, name = "producer-id"),
  @JsonSubTypes.Type(value = ControllerResponse.AclsListed.class, name = "acls-listed"),
  @JsonSubTypes.Type(value = ControllerResponse.BackupTaskState.class, name = "backup-task-state"),
  @JsonSubTypes.Type(value = ControllerResponse.BackupsDescribed.class, name = "backups-described"),
  @JsonSubTypes.Type(value = ControllerResponse.TicketIssued.class, name = "ticket-issued"),
  @JsonSubTypes.Type(value = ControllerResponse.TicketExpired.class, name = "ticket-expired"),
  @JsonSubTypes.Type(value = ControllerResponse.TopicCompared.class, name = "topic-compared")
})
public sealed interface ControllerResponse extends Response {

  /**
   * Returns whether the controller has not decided the request yet, so that it is worth sending
   * again. A topic that the controller does not know will not appear by retrying.
   */
  default boolean invitesRetry() {
    return error().isRetriable() && error() != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  }

  /** The response to any request that failed; {@code message} says why and what to do. */
  record Failed(ErrorCode error, String message) implements ControllerResponse {}

  /**
   * Confirms a broker's registration.
   *
   * @param brokerEpoch offset of the registration in the metadata log
   */
  record BrokerRegistered(ErrorCode error, long brokerEpoch) implements ControllerResponse {}

  /** Tells a broker whether it is fenced, and whether it may complete its controlled shutdown. */
  record HeartbeatAnswered(ErrorCode error, boolean fenced, boolean mayShutdown, MedianTime time)
      implements ControllerResponse {}

  /**
   * Guarantees that no controller fences the broker for a missing heartbeat within {@code
   * timeoutMs} after the request was sent.
   */
  record SessionConfirmed(ErrorCode error, long timeoutMs) implements ControllerResponse {}

  record Done(ErrorCode error) implements ControllerResponse {}

  /**
   * The response to {@link ControllerRequest.RaiseLevel}.
   *
   * @param level the cluster's feature level after the request, which may be unchanged
   */
  record LevelRaised(ErrorCode error, int level) implements ControllerResponse {}

  record TopicCreated(ErrorCode error, UUID topicId) implements ControllerResponse {}

  /**
   * Tells how an existing topic differs from the one that was to be created.
   *
   * @param error always TOPIC_ALREADY_EXISTS
   * @param needsLongerRetention whether the request would keep records longer than the topic does
   * @param differences describes each other difference
   */
  @SinceFeatureLevel(2)
  record TopicCompared(
      ErrorCode error, UUID topicId, boolean needsLongerRetention, List<String> differences)
      implements ControllerResponse {}

  @SinceFeatureLevel(2)
  record TicketIssued(ErrorCode error, ChangeTicket ticket) implements ControllerResponse {}

  /**
   * Guarantees that no copy with the request's ticket is carried out from now on. An earlier copy
   * may have been.
   *
   * @param error always REQUEST_TIMED_OUT
   */
  @SinceFeatureLevel(2)
  record TicketExpired(ErrorCode error) implements ControllerResponse {}

  /** The settings of a topic, with its defaults. */
  record TopicConfigs(ErrorCode error, Map<String, String> configs) implements ControllerResponse {}

  record QuorumDescribed(ErrorCode error, QuorumDescription quorum) implements ControllerResponse {}

  record PartitionAltered(ErrorCode error, PartitionId partition, PartitionState state)
      implements ControllerResponse {}

  /**
   * The results of several proposed ISR changes.
   *
   * @param answers one response for each proposal, in the order of the request
   */
  record PartitionsAltered(ErrorCode error, List<ControllerResponse> answers)
      implements ControllerResponse {}

  record ProducerIdGiven(ErrorCode error, long producerId) implements ControllerResponse {}

  /**
   * One page of the cluster's ACLs.
   *
   * @param acls fewer than {@link Acl#MAX_PER_MESSAGE} when there are no more
   */
  record AclsListed(ErrorCode error, List<Acl> acls) implements ControllerResponse {}

  /**
   * The progress or the result of a task such as taking, verifying or restoring a backup.
   *
   * @param done false while the task runs, or has more backups to list
   * @param backups the one that was taken or restored, or the next ones of a list
   * @param check the result of a check that is done; otherwise null
   * @param warning whether the task is done, and its last step is a warning that the operator
   *     should see
   */
  record BackupTaskState(
      ErrorCode error,
      boolean done,
      BackupProgress progress,
      List<Backup> backups,
      @Nullable BackupCheck check,
      boolean warning)
      implements ControllerResponse {}

  record BackupsDescribed(ErrorCode error, BackupStatus status) implements ControllerResponse {}
}
