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
public final class AuditLog {
  private static final Logger LOG = EscapingLogger.of(NodeLoggerNames.AUDIT);
  private static final Set<Operation> MODIFYING_OPERATIONS =
      EnumSet.of(Operation.CREATE, Operation.ALTER, Operation.ALTER_CONFIGS, Operation.DELETE);

  private static final int MAX_TASK_LINES = 32;
  private static final int MAX_AMBIGUOUS_LINES = 10;
  private static final int MAX_COUNTERS = 10_000;
  private static final long COUNTING_PERIOD_NANOS = HOURS.toNanos(1);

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
  private final Deque<String> recentTaskLines = new ArrayDeque<>();

  /** The number of ambiguous requests in this hour, by caller, resource and type of request. */
  private final Map<String, Integer> ambiguousRequests = new HashMap<>();

  private long countingSinceNanos = System.nanoTime();

  /** Returns whether a request with this result has taken effect, or may have. */
  public static boolean isPossiblyDone(ErrorCode error) {
    return POSSIBLY_DONE.contains(error);
  }

  /** Returns whether the request may be an administrative change, whose result must be logged. */
  static boolean isAudited(Caller caller, RequiredPermission permission, Request<?> request) {
    boolean isDryRun = request instanceof ControllerRequest it && it.validateOnly();
    boolean isForcedAbort =
        (request instanceof WriteMarkerRequest || request instanceof GroupRequest.WriteMarker)
            && !caller.principal().isEmpty();
    return isForcedAbort
        || isAmbiguous(caller, request)
        || (MODIFYING_OPERATIONS.contains(permission.operation()) && !isDryRun);
  }

  /**
   * Returns whether the request could come from either an operator or an ordinary client. Operators
   * reset offsets, remove members and fence producers with the same requests that ordinary clients
   * send in their daily work. These requests are logged, but only a few times an hour.
   */
  private static boolean isAmbiguous(Caller caller, Request<?> request) {
    boolean isClient = caller.kind() == Caller.Kind.CLIENT;
    if (request instanceof GroupRequest.CommitInTransaction transactional) {
      return isClient && isAmbiguous(caller, transactional.commit());
    }
    if (request instanceof GroupRequest.CommitOffsets commit) {
      // Without a generation, an empty group accepts a commit with any member ID.
      boolean needsNoMembership = commit.memberId().isEmpty() || commit.generation() < 0;
      return needsNoMembership && (isClient || !commit.setsInitialOffsets());
    }
    return request instanceof GroupRequest.RemoveMember
        || (isClient
            && request instanceof CoordinatorRequest it
            && it.body() instanceof TransactionRequest.InitProducer);
  }

  /**
   * Logs administrative commands to state machines. They are logged before they run, because only
   * their sender decodes their individual results.
   */
  static void logCommands(
      Caller caller, RequiredPermission permission, List<MachineAdminCommand> commands) {
    commands.stream()
        .filter(MachineAdminCommand::isAudited)
        .forEach(it -> LOG.info("{}: {}: requested: {}", nameOf(caller), permission, it));
  }

  /**
   * Logs an audited request if it has taken effect or may have. Repetitions of routine requests and
   * polls of a backup task are suppressed.
   */
  void logResult(
      Caller caller, RequiredPermission permission, Request<?> request, ErrorCode error) {
    if (!isPossiblyDone(error) || !LOG.isInfoEnabled()) {
      return;
    }
    String subject = nameOf(caller) + ": " + permission;
    // Failures are counted separately, so that retries cannot use up the lines for the success.
    int count = 0;
    if (isAmbiguous(caller, request)) {
      count = incrementCount(subject + request.getClass().getSimpleName() + error);
    }
    if (count > MAX_AMBIGUOUS_LINES) {
      return;
    }
    String line =
        "%s: %s: %s%s"
            .formatted(
                subject,
                error == ErrorCode.NONE ? "done" : "result unknown (" + error + ")",
                describe(request),
                count == MAX_AMBIGUOUS_LINES
                    ? " (repetitions are not logged for up to an hour)"
                    : "");
    if (!(request instanceof ControllerRequest.RunBackupTask) || rememberIfNew(line)) {
      LOG.info(line);
    }
  }

  /** Counts an occurrence of the key, and returns its total. All counters restart once an hour. */
  private synchronized int incrementCount(String key) {
    long now = System.nanoTime();
    if (now - countingSinceNanos >= COUNTING_PERIOD_NANOS
        || ambiguousRequests.size() == MAX_COUNTERS) {
      ambiguousRequests.clear();
      countingSinceNanos = now;
    }
    return ambiguousRequests.merge(key, 1, Integer::sum);
  }

  /** Remembers a line about a backup task, and returns false if it was already logged recently. */
  private synchronized boolean rememberIfNew(String line) {
    if (recentTaskLines.contains(line)) {
      return false;
    }
    if (recentTaskLines.size() == MAX_TASK_LINES) {
      recentTaskLines.removeFirst();
    }
    return recentTaskLines.add(line);
  }

  private static Object describe(Request<?> request) {
    if (request instanceof ControllerRequest.CreateTopic create && create.assignment().isEmpty()) {
      Object replicationFactor =
          create.replicationFactor() == 0 ? "default" : create.replicationFactor();
      return "%s partitions, replication factor %s, settings %s"
          .formatted(create.partitions(), replicationFactor, create.configs());
    }
    return request;
  }

  void logDenial(Caller caller, RequiredPermission permission) {
    denials.warn(() -> "%s: %s: denied".formatted(nameOf(caller), permission));
  }

  private static String nameOf(Caller caller) {
    return switch (caller.principal().isEmpty() ? caller.kind() : Caller.Kind.CLIENT) {
      case APPLICATION -> "The application";
      case NODE -> "The node at " + caller.host();
      case CLIENT -> caller.user() + " at " + caller.host();
    };
  }
}
