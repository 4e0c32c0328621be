package io.tidemark.internal.security;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.text.EscapingLogger;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.Set;
import org.slf4j.Logger;

/** Logs who has created, changed or deleted something, to the logger {@code io.tidemark.audit}. */
final class AuditLog {
  private static final Logger LOG = EscapingLogger.of(NodeLoggerNames.AUDIT);
  private static final Set<Operation> CHANGES =
      EnumSet.of(Operation.CREATE, Operation.ALTER, Operation.ALTER_CONFIGS, Operation.DELETE);

  private static final int MAX_TASKS = 32;

  private final RateLimitedLogger denials = new RateLimitedLogger(LOG);

  /** The last lines about tasks of the backup, whose callers repeat a request until it is done. */
  private final Deque<String> tasks = new ArrayDeque<>();

  static boolean covers(Caller caller, RequiredPermission access, Request<?> request) {
    boolean isDryRun = request instanceof ControllerRequest it && it.validateOnly();
    boolean isForcedAbort = request instanceof WriteMarkerRequest && !caller.principal().isEmpty();
    return isForcedAbort || CHANGES.contains(access.operation()) && !isDryRun;
  }

  /**
   * A request that timed out or lost its leader may have had its effect, so it gets a line, too.
   */
  void answered(Caller caller, RequiredPermission access, Request<?> request, ErrorCode error) {
    if (error == ErrorCode.NONE
        || error == ErrorCode.REQUEST_TIMED_OUT
        || error == ErrorCode.NOT_CONTROLLER
        || error == ErrorCode.NOT_LEADER_OR_FOLLOWER) {
      String line =
          "%s: %s: %s: %s"
              .formatted(
                  nameOf(caller),
                  access,
                  error == ErrorCode.NONE ? "done" : "result unknown (" + error + ")",
                  textOf(request));
      if (!(request instanceof ControllerRequest.RunBackupTask) || isNew(line)) {
        LOG.info(line);
      }
    }
  }

  private synchronized boolean isNew(String line) {
    if (tasks.contains(line)) {
      return false;
    }
    if (tasks.size() == MAX_TASKS) {
      tasks.removeFirst();
    }
    return tasks.add(line);
  }

  private static Object textOf(Request<?> request) {
    return request instanceof ControllerRequest.CreateTopic create && create.assignment().isEmpty()
        ? "%s partitions, replication factor %s, settings %s"
            .formatted(
                create.partitions(),
                create.replicationFactor() == 0 ? "default" : create.replicationFactor(),
                create.configs())
        : request;
  }

  void denied(Caller caller, RequiredPermission access) {
    denials.warn(() -> "%s: %s: denied".formatted(nameOf(caller), access));
  }

  private static String nameOf(Caller caller) {
    return switch (caller.principal().isEmpty() ? caller.kind() : Caller.Kind.CLIENT) {
      case APPLICATION -> "The application";
      case NODE -> "The node at " + caller.host();
      case CLIENT -> caller.user() + " at " + caller.host();
    };
  }
}
