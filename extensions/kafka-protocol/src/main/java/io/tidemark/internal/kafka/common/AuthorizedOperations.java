package io.tidemark.internal.kafka.common;

import static io.tidemark.common.Acl.Operation.ALTER;
import static io.tidemark.common.Acl.Operation.ALTER_CONFIGS;
import static io.tidemark.common.Acl.Operation.CLUSTER_ACTION;
import static io.tidemark.common.Acl.Operation.CREATE;
import static io.tidemark.common.Acl.Operation.DELETE;
import static io.tidemark.common.Acl.Operation.DESCRIBE;
import static io.tidemark.common.Acl.Operation.DESCRIBE_CONFIGS;
import static io.tidemark.common.Acl.Operation.IDEMPOTENT_WRITE;
import static io.tidemark.common.Acl.Operation.READ;
import static io.tidemark.common.Acl.Operation.WRITE;

import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.security.Caller;
import java.util.function.Function;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Computes the {@code authorized_operations} bit field of Kafka responses (KIP-430), which tells a
 * client what the ACLs allow it to do with a topic, a group or the cluster.
 */
public final class AuthorizedOperations {
  private AuthorizedOperations() {}

  public static int ofTopic(BrokerApi broker, Caller caller, String topic) {
    return allowedOperationBits(
        broker,
        caller,
        it -> RequiredPermission.topic(it, topic),
        READ,
        WRITE,
        CREATE,
        DELETE,
        ALTER,
        DESCRIBE,
        DESCRIBE_CONFIGS,
        ALTER_CONFIGS);
  }

  public static int ofGroup(BrokerApi broker, Caller caller, String group) {
    return allowedOperationBits(
        broker,
        caller,
        it -> RequiredPermission.group(it, group),
        READ,
        DELETE,
        DESCRIBE,
        DESCRIBE_CONFIGS,
        ALTER_CONFIGS);
  }

  /** Returns the allowed cluster operations, or 0 if the caller may not describe the cluster. */
  public static int ofCluster(BrokerApi broker, Caller caller) {
    if (!broker.allows(caller, RequiredPermission.cluster(DESCRIBE))) {
      return 0;
    }
    return allowedOperationBits(
        broker,
        caller,
        RequiredPermission::cluster,
        CREATE,
        ALTER,
        DESCRIBE,
        CLUSTER_ACTION,
        DESCRIBE_CONFIGS,
        ALTER_CONFIGS,
        IDEMPOTENT_WRITE);
  }

  /**
   * Returns a bit field with one bit for each of the given operations that the caller may perform.
   */
  private static int allowedOperationBits(
      BrokerApi broker,
      Caller caller,
      Function<Operation, RequiredPermission> permissionFor,
      Operation... operations) {
    int bits = 0;
    for (Operation operation : operations) {
      // A client could use CLUSTER_ACTION only to abort transactions, for which Tidemark requires
      // ALTER instead.
      if (broker.allows(
          caller, permissionFor.apply(operation == CLUSTER_ACTION ? ALTER : operation))) {
        bits |= 1 << AclOperation.valueOf(operation.name()).code();
      }
    }
    return bits;
  }
}
