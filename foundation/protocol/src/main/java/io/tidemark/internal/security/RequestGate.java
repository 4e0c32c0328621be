package io.tidemark.internal.security;

import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metrics.LatencyRecorder;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes, counts and times the requests that a broker receives for its partition replicas, its
 * coordinators and the controller. Local and remote callers share this class, so that the same
 * access rules and metrics apply to both.
 *
 * <p>Some traffic between nodes bypasses the gate, such as the controller quorum's messages and the
 * requests with which a replica copies records from another replica to repair its damaged log. This
 * class is thread-safe.
 */
public final class RequestGate {
  private static final class RequestMetrics {
    private final LatencyRecorder latencies = new LatencyRecorder();
    private final LongAdder errors = new LongAdder();
    private final LongAdder bytes = new LongAdder();

    /**
     * Records the latency of a completed request, and either its error or the size of its records.
     */
    void add(long producedBytes, Response response, long startNanos) {
      latencies.record(System.nanoTime() - startNanos);
      if (response.error() != ErrorCode.NONE) {
        errors.increment();
      } else {
        bytes.add(
            response instanceof FetchResponse fetched ? fetched.sizeInBytes() : producedBytes);
      }
    }
  }

  /**
   * The name of each request class in metrics, such as {@code Produce} or {@code Group.Heartbeat}.
   */
  private static final ClassValue<String> NAMES =
      new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
          String name = type.getName().substring(type.getPackageName().length() + 1);
          return name.replace("Request", "").replace('$', '.');
        }
      };

  private final AuditLog audit = new AuditLog();
  private final Authorizer authorizer;
  private final Function<PartitionId, String> topicNames;
  private final Map<String, RequestMetrics> metricsByRequest = new ConcurrentHashMap<>();

  /**
   * Creates the gate for one broker.
   *
   * @param topicNames returns the name of a partition's topic; empty when unknown
   */
  public RequestGate(Authorizer authorizer, Function<PartitionId, String> topicNames) {
    this.authorizer = authorizer;
    this.topicNames = topicNames;
  }

  /**
   * Authorizes and counts a request to a replica, and lets {@code handler} execute it if it is
   * allowed.
   *
   * @param onResponse receives exactly one response
   * @param handler executes the request, and passes the response to the callback that it is given
   * @param <A> type of the response
   */
  public <A extends ReplicaResponse> void handleRequest(
      Caller caller,
      ReplicaRequest<A> request,
      Consumer<A> onResponse,
      Consumer<Consumer<A>> handler) {
    if (request instanceof CoordinatorRequest && rejectIfIncomplete(request, onResponse)) {
      return;
    }
    String topic = topicNames.apply(request.partition());
    RequiredPermission permission = request.requiredPermission(topic);
    if (request instanceof RunCommands batch) {
      List<MachineAdminCommand> commands = MachineAdminCommand.findAll(batch, topic);
      if (!commands.isEmpty()) {
        executeIfAuthorized(
            caller,
            permission,
            request,
            onResponse,
            recordAndRespond -> {
              AuditLog.logCommands(caller, request.requiredPermission(topic), commands);
              handler.accept(recordAndRespond);
            });
        return;
      }
    }
    if (request instanceof ProduceRequest produce
        && produce.transaction() != null
        && !allows(caller, produce.transaction().requiredPermission())) {
      // The check below then fails with the error for the transactional ID, not for the topic.
      permission = produce.transaction().requiredPermission();
    }
    if (request instanceof ProduceRequest produce
        && !ProducerIdOwnership.mayWrite(caller, produce)) {
      String reason = "the batch has the producer id of another principal than " + caller.user();
      A rejection = request.errorResponse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, reason);
      executeIfAuthorized(
          caller,
          permission,
          request,
          onResponse,
          recordAndRespond -> recordAndRespond.accept(rejection));
    } else {
      executeIfAuthorized(caller, permission, request, onResponse, handler);
    }
  }

  /**
   * Authorizes and counts a request to the controller, and lets {@code handler} execute it if it is
   * allowed.
   */
  public void handleRequest(
      Caller caller,
      ControllerRequest request,
      Consumer<ControllerResponse> onResponse,
      Consumer<Consumer<ControllerResponse>> handler) {
    if (rejectIfIncomplete(request, onResponse)) {
      return;
    }
    ControllerRequest content = request.content();
    if (createsIneffectiveDenial(content)) {
      ControllerResponse rejection =
          content.errorResponse(
              ErrorCode.INVALID_REQUEST,
              "no rule was created, because a rule that denies access has no effect while tidemark.security.authorization is off; enable that setting on all nodes first");
      reject(content, rejection, onResponse);
      return;
    }
    executeIfAuthorized(
        caller,
        decisivePermissionOf(caller, content),
        content,
        it -> onResponse.accept(ProducerIdOwnership.bindToCaller(caller, it)),
        handler);
  }

  private boolean createsIneffectiveDenial(ControllerRequest request) {
    return !authorizer.enforcesAcls()
        && request instanceof ControllerRequest.AlterAcls acls
        && acls.create().stream().anyMatch(it -> it.permission() == Acl.Permission.DENY);
  }

  private RequiredPermission decisivePermissionOf(Caller caller, ControllerRequest request) {
    if (request instanceof ControllerRequest.CreateTopic topic && topic.lengthensRetention()) {
      // A controller of an older release ignores that field, and would create the topic.
      RequiredPermission creation = RequiredPermission.topic(Operation.CREATE, topic.name());
      if (!allows(caller, creation)) {
        return creation;
      }
    }
    return request.requiredPermission();
  }

  /**
   * Authorizes and counts a request to a group coordinator, and lets {@code handler} execute it if
   * it is allowed.
   */
  public void handleRequest(
      Caller caller,
      GroupRequest request,
      Consumer<GroupResponse> onResponse,
      Consumer<Consumer<GroupResponse>> handler) {
    if (rejectIfIncomplete(request, onResponse)) {
      return;
    }
    RequiredPermission permission = request.requiredPermission();
    if (caller.kind() != Caller.Kind.CLIENT) {
      executeIfAuthorized(caller, permission, request, onResponse, handler);
      return;
    }
    // As in Kafka, a client needs access to the group and to its topics.
    RequiredPermission decisivePermission = permission;
    if (allows(caller, permission)) {
      decisivePermission =
          additionalPermissionsOf(request)
              .filter(it -> !allows(caller, it))
              .findFirst()
              .orElse(permission);
    }
    executeIfAuthorized(
        caller,
        decisivePermission,
        request,
        response -> onResponse.accept(filterForCaller(caller, response)),
        handler);
  }

  /**
   * Rejects a request in which a required field is null, and returns whether it did. Requests with
   * a fixed binary format, such as produce and fetch, cannot lack a field and need no such check.
   */
  private <A extends Response> boolean rejectIfIncomplete(
      Request<A> request, Consumer<A> onResponse) {
    String missingField = RequestNullCheck.findNullField(request);
    if (missingField != null) {
      A rejection =
          request.errorResponse(
              ErrorCode.INVALID_REQUEST,
              "%s has a null in '%s'; give it a value"
                  .formatted(metricNameOf(request), missingField));
      reject(request, rejection, onResponse);
    }
    return missingField != null;
  }

  private <A extends Response> void reject(
      Request<A> request, A rejection, Consumer<A> onResponse) {
    metricsOf(metricNameOf(request)).add(0, rejection, System.nanoTime());
    onResponse.accept(rejection);
  }

  /**
   * Returns the permissions on topics and transactional IDs that a group request needs in addition
   * to the permission on its group.
   */
  private Stream<RequiredPermission> additionalPermissionsOf(GroupRequest request) {
    if (request instanceof GroupRequest.CommitOffsets commit) {
      return commit.offsets().stream()
          .map(it -> RequiredPermission.topic(Operation.READ, topicNames.apply(it.partition())));
    } else if (request instanceof GroupRequest.CommitInTransaction transactional) {
      return Stream.concat(
          Stream.of(transactional.producer().requiredPermission()),
          additionalPermissionsOf(transactional.commit()));
    } else if (request instanceof GroupRequest.DeleteOffsets deletion) {
      return deletion.partitions().stream()
          .map(it -> RequiredPermission.topic(Operation.READ, topicNames.apply(it)));
    }
    List<String> subscribed = subscriptionOf(request);
    return subscribed == null
        ? Stream.empty()
        : subscribed.stream().map(topic -> RequiredPermission.topic(Operation.DESCRIBE, topic));
  }

  /** Returns the topics to which a request subscribes, or null if it contains no subscription. */
  private static @Nullable List<String> subscriptionOf(GroupRequest request) {
    if (request instanceof GroupRequest.Heartbeat heartbeat) {
      return heartbeat.topics();
    } else if (request instanceof GroupRequest.ConsumerHeartbeat heartbeat) {
      return heartbeat.member().topics();
    } else if (request instanceof GroupRequest.PatternMatched matched) {
      return matched.topics();
    } else if (request instanceof GroupRequest.JoinGroup join
        && join.member().acceptsAnyAssignor(join.protocolType())) {
      return join.member().subscription().orElseThrow().topics();
    }
    return null;
  }

  /**
   * Removes from a response what a client may not see: the members and offsets of listed groups,
   * and the offsets in topics that it may not describe.
   */
  private GroupResponse filterForCaller(Caller caller, GroupResponse response) {
    if (response instanceof GroupResponse.GroupsListed page) {
      return page.withoutDetails();
    }
    Predicate<PartitionId> isVisible =
        it -> allows(caller, RequiredPermission.topic(Operation.DESCRIBE, topicNames.apply(it)));
    if (response instanceof GroupResponse.OffsetsFetched fetched) {
      return new GroupResponse.OffsetsFetched(
          fetched.error(),
          fetched.offsets().stream().filter(it -> isVisible.test(it.partition())).toList(),
          fetched.unstable().stream().filter(isVisible).toList());
    }
    return response;
  }

  /**
   * Checks a permission without counting or auditing. Use it for requests that the broker serves
   * from its own metadata.
   */
  public boolean allows(Caller caller, RequiredPermission permission) {
    RequiredPermission additional =
        caller.kind() == Caller.Kind.CLIENT
            ? ReservedResources.additionalPermission(permission)
            : null;
    return authorizer.allows(caller, permission)
        && (additional == null || authorizer.allows(caller, additional));
  }

  /**
   * Checks a permission without which a request is rejected before it reaches this gate, and writes
   * a denial to the audit log.
   */
  public boolean authorize(Caller caller, RequiredPermission permission) {
    boolean isAllowed = allows(caller, permission);
    if (!isAllowed) {
      audit.logDenial(caller, permission);
    }
    return isAllowed;
  }

  /**
   * Executes a request if the caller has the given permission, and otherwise rejects it. Records
   * the result in the metrics and, if necessary, in the audit log.
   */
  private <A extends Response> void executeIfAuthorized(
      Caller caller,
      RequiredPermission permission,
      Request<A> request,
      Consumer<A> onResponse,
      Consumer<Consumer<A>> handler) {
    long startNanos = System.nanoTime();
    // Take the size now, because the leader later moves the buffer's position.
    long producedBytes =
        request instanceof ProduceRequest produce ? produce.batches().remaining() : 0;
    RequestMetrics metrics = metricsOf(metricNameOf(request));
    Consumer<A> recordAndRespond =
        response -> {
          metrics.add(producedBytes, response, startNanos);
          onResponse.accept(response);
        };
    if (!allows(caller, permission)) {
      recordAndRespond.accept(deny(caller, permission, request));
    } else if (AuditLog.isAudited(caller, permission, request)) {
      handler.accept(
          response -> {
            // The sender continues with a new ticket, and that request's result is logged.
            if (!(response instanceof ControllerResponse.TicketExpired)) {
              audit.logResult(caller, permission, request, response.error());
            }
            recordAndRespond.accept(response);
          });
    } else if (mayWaitForRecords(caller, request)) {
      // Otherwise a client would get the records that are written after its ACL was deleted.
      handler.accept(
          response ->
              recordAndRespond.accept(
                  allows(caller, permission) ? response : deny(caller, permission, request)));
    } else {
      handler.accept(recordAndRespond);
    }
  }

  private static boolean mayWaitForRecords(Caller caller, Request<?> request) {
    return caller.kind() == Caller.Kind.CLIENT
        && request instanceof FetchRequest fetch
        && fetch.maxWaitMs() > 0;
  }

  /**
   * Logs that the caller lacks a permission, and returns the error response. An unknown topic gets
   * a retriable error instead, which is not logged.
   */
  private <A extends Response> A deny(
      Caller caller, RequiredPermission permission, Request<A> request) {
    if (permission.resource() == Acl.Resource.TOPIC && "".equals(permission.name())) {
      // The topic may be newer than this broker's metadata, so the client must be able to retry.
      return request.errorResponse(
          ErrorCode.UNKNOWN_TOPIC_ID, "this broker does not know the topic");
    }
    audit.logDenial(caller, permission);
    return request.errorResponse(
        permission.authorizationError(),
        "'"
            + caller.user()
            + "' is not authorized for: "
            + permission
            + "; "
            + ReservedResources.adviceFor(permission));
  }

  private RequestMetrics metricsOf(String name) {
    RequestMetrics existing = metricsByRequest.get(name);
    return existing != null
        ? existing
        : metricsByRequest.computeIfAbsent(name, added -> new RequestMetrics());
  }

  /**
   * Returns the name under which a request is counted. Followers' fetches have their own name,
   * because they constantly wait for records, and would hide the latencies of consumers.
   */
  private static String metricNameOf(Request<?> request) {
    return request instanceof FetchRequest fetch && fetch.fetcher() instanceof Fetcher.Follower
        ? "FetchFollower"
        : NAMES.get(request.getClass());
  }

  /** Returns the statistics of each request type that the broker has received. */
  public List<RequestStatistics> statistics() {
    return metricsByRequest.entrySet().stream()
        .map(
            entry ->
                new RequestStatistics(
                    entry.getKey(),
                    entry.getValue().errors.sum(),
                    entry.getValue().bytes.sum(),
                    entry.getValue().latencies.snapshot()))
        .toList();
  }
}
