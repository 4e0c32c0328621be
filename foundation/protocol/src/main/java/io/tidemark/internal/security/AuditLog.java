package io.tidemark.internal.security;

import static java.util.concurrent.TimeUnit.HOURS;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.text.EscapingLogger;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;

/**
 * Logs who has made administrative changes, such as creating a topic, changing ACLs or resetting a
 * group's offsets, to the logger {@code io.tidemark.audit}. Ordinary reads and writes of records
 * are not logged. At most one denied request is logged per minute, whichever clients send them.
 */
final class AuditLog {
  private static final Logger LOG = EscapingLogger.of(NodeLoggerNames.AUDIT);
  private static final Set<Operation> CHANGES =
      EnumSet.of(Operation.CREATE, Operation.ALTER, Operation.ALTER_CONFIGS, Operation.DELETE);

  private static final int MAX_TASKS = 32;
  private static final int MAX_AMBIGUOUS_LINES = 10;
  private static final int MAX_COUNTERS = 10_000;
  private static final long HOUR_NANOS = HOURS.toNanos(1);

  /**
   * The results that are logged. They include timeouts and lost leaderships, after which the
   * request may still have taken effect.
   */
  private static final Set<ErrorCode> POSSIBLY_DONE =
      EnumSet.of(
          ErrorCode.NONE,
          ErrorCode.REQUEST_TIMED_OUT,
          ErrorCode.NOT_CONTROLLER,
          ErrorCode.NOT_LEADER_OR_FOLLOWER,
          ErrorCode.NOT_COORDINATOR,
          ErrorCode.KAFKA_STORAGE_ERROR,
          ErrorCode.UNKNOWN_SERVER_ERROR);

  private final RateLimitedLogger denials = new RateLimitedLogger(LOG);

  /**
   * The latest lines about backup tasks. Clients poll a task by repeating its request, which would
   * otherwise be logged each time.
   */
  private final Deque<String> tasks = new ArrayDeque<>();

  /** The number of ambiguous requests in this hour, by caller, resource and type of request. */
  private final Map<String, Integer> ambiguousRequests = new HashMap<>();

  private long countingSince = System.nanoTime();

  /** Returns whether the request may be an administrative change, whose result must be logged. */
  static boolean covers(Caller caller, RequiredPermission access, Request<?> request) {
    boolean isDryRun = request instanceof ControllerRequest it && it.validateOnly();
    boolean isForcedAbort =
        (request instanceof WriteMarkerRequest || request instanceof GroupRequest.WriteMarker)
            && !caller.principal().isEmpty();
    return isForcedAbort
        || isAmbiguous(caller, request)
        || (CHANGES.contains(access.operation()) && !isDryRun);
  }

  /**
   * Returns whether the request could come from either an operator or an ordinary client. Operators reset offsets, remove members and fence producers with the same requests that
   * ordinary clients send in their daily work. These requests are logged, but only a few times an
   * hour.
   */
  private static boolean isAmbiguous(Caller caller, Request<?> request) {
    boolean isClient = caller.kind() == Caller.Kind.CLIENT;
    if (request instanceof GroupRequest.CommitInTransaction transactional) {
      return isClient && isAmbiguous(caller, transactional.commit());
    }
    if (request instanceof GroupRequest.CommitOffsets commit) {
      // Without a generation, an empty group accepts a commit with any member ID.
      boolean needsNoMembership = commit.memberId().isEmpty() || commit.generation() < 0;
      return needsNoMembership && (isClient || !commit.beginsTopic());
    }
    return request instanceof GroupRequest.RemoveMember
        || (isClient
            && request instanceof CoordinatorRequest it
            && it.body() instanceof TransactionRequest.InitProducer);
  }

  /** Logs administrative commands to state machines. They are logged before they run, because only their sender decodes their individual results. */
  static void requested(
      Caller caller, RequiredPermission access, List<MachineAdminCommand> commands) {
    commands.stream()
        .filter(MachineAdminCommand::isAudited)
        .forEach(it -> LOG.info("{}: {}: requested: {}", nameOf(caller), access, it));
  }

  /** Logs an audited request if it has taken effect or may have. Repetitions of routine requests and polls of a backup task are suppressed. */
  void answered(Caller caller, RequiredPermission access, Request<?> request, ErrorCode error) {
    if (!POSSIBLY_DONE.contains(error) || !LOG.isInfoEnabled()) {
      return;
    }
    String subject = nameOf(caller) + ": " + access;
    // Failures are counted separately, so that retries cannot use up the lines for the success.
    int count = 0;
if (isAmbiguous(caller, request) && !ReservedResources.isOutbox(access.name())) {
count = count(subject + request.getClass().getSimpleName() + error);
}
    if (count > MAX_AMBIGUOUS_LINES) {
      return;
    }
    String line =
        "%s: %s: %s%s"
            .formatted(
                subject,
                error == ErrorCode.NONE ? "done" : "result unknown (" + error + ")",
                textOf(request),
                count == MAX_AMBIGUOUS_LINES
                    ? " (repetitions are not logged for up to an hour)"
                    : "");
    if (!(request instanceof ControllerRequest.RunBackupTask) || isNew(line)) {
      LOG.info(line);
    }
  }

  /** Counts an occurrence of the key, and returns its total. All counters restart once an hour. */
  private synchronized int count(String key) {
    long now = System.nanoTime();
    if (now - countingSince >= HOUR_NANOS || ambiguousRequests.size() == MAX_COUNTERS) {
      ambiguousRequests.clear();
      countingSince = now;
    }
    return ambiguousRequests.merge(key, 1, Integer::sum);
  }

  /** Remembers a line about a backup task, and returns false if it was already logged recently. */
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
    if (request instanceof ControllerRequest.CreateTopic create && create.assignment().isEmpty()) {
Object replicationFactor = create.replicationFactor() == 0 ? "default" : create.replicationFactor();
return "%s partitions, replication factor %s, settings %s".formatted(create.partitions(), replicationFactor, create.configs());
}
return request;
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
