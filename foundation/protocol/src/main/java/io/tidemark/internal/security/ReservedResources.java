package io.tidemark.internal.security;

import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import org.jspecify.annotations.Nullable;

/**
 * Protects the consumer groups, transactional IDs and topics that Tidemark itself depends on.
 *
 * <p>ACLs with wildcards are written for the application's resources, but they also match
 * Tidemark's. For example, READ on all groups would let a client move an outbox's offsets, so that
 * events are never published. The broker ({@link RequestGate}) therefore also requires a
 * cluster-level permission, such as ALTER, for such requests.
 *
 * <p>Invariant: these rules only ever add a condition to what the ACLs require.
 */
public final class ReservedResources {
  /**
   * The permission that identifies an operator. Whoever has it can change the ACLs, and so could
   * obtain any other permission.
   */
  public static final RequiredPermission OPERATOR = RequiredPermission.cluster(Operation.ALTER);

  private ReservedResources() {}

  /** Returns what a client needs in addition to the given permission, or null for nothing. */
  static @Nullable RequiredPermission additionalPermission(RequiredPermission permission) {
    Operation operation = permission.operation();
    if (operation == Operation.DESCRIBE || operation == Operation.DESCRIBE_CONFIGS) {
      return null;
    }
    return switch (permission.resource()) {
      case GROUP -> isOutbox(permission.name()) ? OPERATOR : null;
      // Any use of the ID would fence the outbox's producer or end its transaction.
      case TRANSACTIONAL_ID ->
          isOutbox(permission.name()) ? RequiredPermission.CLUSTER_ACTION : null;
      case TOPIC -> changesInternalTopic(operation, permission.name()) ? OPERATOR : null;
      case CLUSTER -> null;
    };
  }

  /**
   * Returns whether the operation changes an internal topic other than by a command to a state
   * machine.
   */
  private static boolean changesInternalTopic(Operation operation, String topic) {
    boolean isCommand = operation == Operation.WRITE && TopicName.isStateMachineTopic(topic);
    return operation != Operation.READ && !isCommand && TopicName.isInternal(topic);
  }

  /**
   * Returns whether the request acts as a consumer in an outbox's group. Not even an operator may
   * do that, because the consumer would take partitions away from the outbox.
   */
  static boolean consumesAsOutbox(GroupRequest request) {
    boolean isReset =
        request instanceof GroupRequest.CommitOffsets commit
            && commit.memberId().isEmpty()
            && !commit.setsInitialOffsets();
    return request.requiredPermission().operation() == Operation.READ
        && isOutbox(request.groupId())
        && !isReset;
  }

  /**
   * Returns whether a matching rule is specific enough to grant the permission. Clients may use
   * locks and scheduled jobs, but a rule for all topics must not let every producer change them.
   */
  public static boolean isGrantableBy(Acl acl, RequiredPermission permission) {
    return !changesLocksOrJobs(permission) || acl.name().startsWith(TopicName.MACHINES);
  }

  private static boolean changesLocksOrJobs(RequiredPermission permission) {
    return permission.resource() == Acl.Resource.TOPIC
        && permission.operation() == Operation.WRITE
        && (TopicName.LOCKS.equals(permission.name()) || TopicName.JOBS.equals(permission.name()));
  }

  /**
   * Returns the part of an error message that tells a caller without this permission what to do.
   */
  public static String adviceFor(RequiredPermission permission) {
    RequiredPermission additional = additionalPermission(permission);
    if (permission.operation() == Operation.CLUSTER_ACTION) {
      return "only nodes may send this";
    } else if (additional == null) {
      return changesLocksOrJobs(permission) ? "add an ACL that names this topic" : "add an ACL";
    }
    return additional.equals(OPERATOR)
        ? "the name is reserved for Tidemark. Clients cannot use it as their own, and administering it also needs ALTER on the cluster"
        : "the name is reserved for Tidemark's outboxes, so choose another name";
  }

  /**
   * Returns whether a group ID or transactional ID has the prefix that is reserved for outboxes.
   */
  static boolean isOutbox(@Nullable String name) {
    return name != null && name.startsWith(GroupRequestRules.OUTBOX_PREFIX);
  }
}
