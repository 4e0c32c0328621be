package io.tidemark.internal.security;

import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import org.jspecify.annotations.Nullable;

/**
 * Protects the topics that Tidemark itself depends on.
 *
 * <p>ACLs with wildcards are written for the application's resources, but they also match
 * Tidemark's. For example, DELETE on all topics would let a client delete the journal. The broker
 * ({@link RequestGate}) therefore also requires a cluster-level permission, such as ALTER, for such
 * requests.
 *
 * <p>Invariant: these rules only ever add a condition to what the ACLs require.
 */
public final class ReservedResources {
  /**
   * The permission that identifies an operator. Whoever has it can change the ACLs, and so could
   * obtain any other permission.
   */
  private static final RequiredPermission OPERATOR = RequiredPermission.cluster(Operation.ALTER);

  private ReservedResources() {}

  /** Returns what a client needs in addition to the given permission, or null for nothing. */
  static @Nullable RequiredPermission additionalPermission(RequiredPermission permission) {
    Operation operation = permission.operation();
    if (operation == Operation.DESCRIBE || operation == Operation.DESCRIBE_CONFIGS) {
      return null;
    }
    return permission.resource() == Acl.Resource.TOPIC
            && changesInternalTopic(operation, permission.name())
        ? OPERATOR
        : null;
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
    return "the name is reserved for Tidemark. Clients cannot use it as their own, and administering it also needs ALTER on the cluster";
  }
}
