package io.tidemark.client;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;
import org.jspecify.annotations.Nullable;

/**
 * A request about a topic or the cluster failed.
 *
 * <p>Expect these error codes:
 *
 * <ul>
 *   <li>Unknown or duplicate names: {@link ErrorCode#UNKNOWN_TOPIC_OR_PARTITION}, {@link
 *       ErrorCode#UNKNOWN_TOPIC_ID}, {@link ErrorCode#TOPIC_ALREADY_EXISTS}, {@link
 *       ErrorCode#BROKER_ID_NOT_REGISTERED}
 *   <li>Invalid arguments: {@link ErrorCode#INVALID_TOPIC_EXCEPTION}, {@link
 *       ErrorCode#INVALID_PARTITIONS}, {@link ErrorCode#INVALID_REPLICATION_FACTOR}, {@link
 *       ErrorCode#INVALID_REPLICA_ASSIGNMENT}, {@link ErrorCode#INVALID_CONFIG}, {@link
 *       ErrorCode#INVALID_REQUEST}
 *   <li>The state of the cluster: {@link ErrorCode#NO_REASSIGNMENT_IN_PROGRESS}, {@link
 *       ErrorCode#PREFERRED_LEADER_NOT_AVAILABLE}, {@link
 *       ErrorCode#ELIGIBLE_LEADERS_NOT_AVAILABLE}, {@link ErrorCode#UNSUPPORTED_VERSION}, {@link
 *       ErrorCode#KAFKA_STORAGE_ERROR}
 *   <li>Missing permissions: {@link ErrorCode#TOPIC_AUTHORIZATION_FAILED}, {@link
 *       ErrorCode#CLUSTER_AUTHORIZATION_FAILED}
 *   <li>A missing dependency, when groups are listed: {@link ErrorCode#SERVICES_MISSING}
 *   <li>No result: {@link ErrorCode#REQUEST_TIMED_OUT}, {@link ErrorCode#BROKER_NOT_AVAILABLE},
 *       {@link ErrorCode#RESTORING}, {@link ErrorCode#CLIENT_CLOSED}
 * </ul>
 */
public final class TopicException extends TidemarkException {

  TopicException(ErrorCode error, @Nullable String topic, String reason) {
    super(
        error,
        formatMessage(error, topic == null ? "the cluster" : "topic '" + topic + "'", reason));
  }

  /**
   * Builds the message, without repeating the topic if the controller's reason already starts with
   * it.
   */
  private static String formatMessage(ErrorCode error, String subject, String reason) {
    return reason.startsWith(subject)
        ? error + ": " + reason
        : "%s: %s: %s".formatted(error, subject, reason);
  }
}
