package io.tidemark.internal.protocol.group;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.EncodedStringSize;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import org.jspecify.annotations.Nullable;

/**
 * Validates consumer group requests, and maps each group to the partition of {@code
 * __consumer_offsets} whose leader is the group's coordinator.
 */
public final class GroupRequestRules {

  /** The longest string in Kafka's protocol. */
  private static final int MAX_ID_BYTES = Short.MAX_VALUE;

  private static final int MAX_TOPICS = 1_000;
  static final int MAX_PARTITIONS = 10_000;

  /**
   * The maximum length of a committed offset's metadata, like Kafka's {@code
   * offset.metadata.max.bytes}.
   */
  private static final int MAX_METADATA_LENGTH = 4_096;

  /**
   * The shortest session timeout. Below it, a pause of a healthy member would look like a crash.
   */
  public static final int MIN_SESSION_TIMEOUT_MS = 1_000;

  public static final int MAX_SESSION_TIMEOUT_MS = (int) MINUTES.toMillis(5);

  /**
   * The longest session timeout of a classic member, like Kafka's {@code
   * group.max.session.timeout.ms}.
   */
  public static final int MAX_CLASSIC_SESSION_TIMEOUT_MS = (int) MINUTES.toMillis(30);

  private GroupRequestRules() {}

  /** Returns the partition of {@code __consumer_offsets} whose leader coordinates this group. */
  public static int partitionOf(String groupId, int partitionCount) {
    return Math.floorMod(groupId.hashCode(), partitionCount);
  }

  /** Returns the partition of {@code __consumer_offsets} whose leader handles this request. */
  public static int partitionFor(GroupRequest request, int partitionCount) {
    return request instanceof GroupRequest.ListGroups list
        ? list.partition()
        : partitionOf(request.groupId(), partitionCount);
  }

  /**
   * Returns the error response for an invalid group ID, or null if the ID is valid or the request
   * needs none.
   */
  public static @Nullable GroupResponse validateGroupId(GroupRequest request) {
    String id = request.groupId();
    boolean isValid =
        id != null
            && EncodedStringSize.of(id) <= MAX_ID_BYTES
            && !(id.isEmpty() && requiresGroupId(request));
    if (isValid) {
      return null;
    }
    return request.errorResponse(
        ErrorCode.INVALID_GROUP_ID,
        "invalid group id '%.300s'; allowed: 1 to %s bytes".formatted(id, MAX_ID_BYTES));
  }

  /**
   * Returns whether the group ID must not be empty. Commits from Kafka clients are exempt, because
   * old clients store offsets under the empty ID without joining a group.
   */
  private static boolean requiresGroupId(GroupRequest request) {
    return request instanceof CommitOffsets commit
        ? !commit.fromKafka()
        : request.requiredPermission().operation() == Operation.READ;
  }

  /** Returns an error message that says why the heartbeat is invalid, or null if it is valid. */
  public static @Nullable String validationErrorOf(Heartbeat heartbeat) {
    String id = heartbeat.memberId();
    if (id == null || id.isEmpty() || id.length() > ClassicMemberIds.MAX_LENGTH) {
      return "invalid member id '%s'; allowed: 1 to %s characters"
          .formatted(id, ClassicMemberIds.MAX_LENGTH);
    }
    if (heartbeat.topics() == null
        || heartbeat.topics().isEmpty()
        || heartbeat.topics().size() > MAX_TOPICS) {
      return "member '%s' must subscribe to between 1 and %s topics".formatted(id, MAX_TOPICS);
    }
    if (heartbeat.held() == null || heartbeat.held().size() > MAX_PARTITIONS) {
      return "the heartbeat of member '%s' must list the partitions that it holds, at most %s"
          .formatted(id, MAX_PARTITIONS);
    }
    return sessionTimeoutErrorOf(heartbeat.sessionTimeoutMs());
  }

  /** Returns an error message if the session timeout is out of range, or null if it is valid. */
  public static @Nullable String sessionTimeoutErrorOf(int timeoutMs) {
    return sessionTimeoutErrorOf(timeoutMs, MAX_SESSION_TIMEOUT_MS);
  }

  /**
   * Returns an error message if the session timeout is too short or exceeds {@code maxMs}, or null
   * if it is valid.
   */
  public static @Nullable String sessionTimeoutErrorOf(int timeoutMs, int maxMs) {
    if (timeoutMs < MIN_SESSION_TIMEOUT_MS || timeoutMs > maxMs) {
      return "invalid session timeout of %s ms; allowed: %s to %s"
          .formatted(timeoutMs, MIN_SESSION_TIMEOUT_MS, maxMs);
    }
    return null;
  }

  /** Returns an error message that says why the commit is invalid, or null if it is valid. */
  public static @Nullable String validationErrorOf(CommitOffsets commit) {
    if (commit.memberId() == null
        || commit.offsets() == null
        || commit.offsets().size() > MAX_PARTITIONS) {
      return "a commit must have a member id and at most %s offsets".formatted(MAX_PARTITIONS);
    }
    for (CommittedOffset offset : commit.offsets()) {
      if (offset.partition() == null
          || (offset.offset() < 0 && !commit.fromKafka())
          || offset.metadata().length() > MAX_METADATA_LENGTH) {
        return "a commit of %s; allowed: offsets from 0, and up to %s characters beside each"
            .formatted(offset, MAX_METADATA_LENGTH);
      }
    }
    return null;
  }
}
