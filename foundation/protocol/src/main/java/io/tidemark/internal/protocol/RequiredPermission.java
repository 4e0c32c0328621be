package io.tidemark.internal.protocol;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.Acl.Resource;
import io.tidemark.common.ErrorCode;

/**
 * The permission that a caller needs for a request: an operation on a resource, as in Kafka's ACLs
 * (KIP-11).
 *
 * @param name the topic's name, the group ID or the transactional ID; empty for the cluster, and
 *     for a topic ID that the broker does not know
 */
public record RequiredPermission(Operation operation, Resource resource, String name) {

  private static final int MAX_SHOWN_LENGTH = 250;

  /** The permission for requests between nodes. */
  public static final RequiredPermission CLUSTER_ACTION = cluster(Operation.CLUSTER_ACTION);

  /** Marks a request that every authenticated client may send, whatever the ACLs say. */
  public static final RequiredPermission NONE =
      new RequiredPermission(Operation.DESCRIBE, Resource.CLUSTER, "public information");

  /** Returns the error code for a caller that lacks this permission. */
  public ErrorCode authorizationError() {
    return switch (resource) {
      case TOPIC -> ErrorCode.TOPIC_AUTHORIZATION_FAILED;
      case GROUP -> ErrorCode.GROUP_AUTHORIZATION_FAILED;
      case TRANSACTIONAL_ID -> ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
      case CLUSTER -> ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
    };
  }

  public static RequiredPermission topic(Operation operation, String name) {
    return new RequiredPermission(operation, Resource.TOPIC, name);
  }

  public static RequiredPermission group(Operation operation, String name) {
    return new RequiredPermission(operation, Resource.GROUP, name);
  }

  public static RequiredPermission transactionalId(Operation operation, String name) {
    return new RequiredPermission(operation, Resource.TRANSACTIONAL_ID, name);
  }

  public static RequiredPermission cluster(Operation operation) {
    return new RequiredPermission(operation, Resource.CLUSTER, "");
  }

  @Override
  public String toString() {
    // Truncate the name, because a response may repeat this text for every entry of a request.
    String shown = name.substring(0, Math.min(name.length(), MAX_SHOWN_LENGTH));
    return operation + " " + resource + (name.isEmpty() ? "" : " '" + shown + "'");
  }
}
