package io.tidemark.internal.security;

import org.jspecify.annotations.Nullable;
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
  private static final class Count {
    private final LatencyRecorder times = new LatencyRecorder();
    private final LongAdder errors = new LongAdder();
    private final LongAdder bytes = new LongAdder();

    /** Records the latency of a completed request, and either its error or the size of its records. */
    void add(long produced, Response response, long since) {
      times.record(System.nanoTime() - since);
      if (response.error() != ErrorCode.NONE) {
        errors.increment();
      } else {
        bytes.add(response instanceof FetchResponse fetched ? fetched.sizeInBytes() : produced);
      }
    }
  }

  /** The name of each request class in metrics, such as {@code Produce} or {@code Group.Heartbeat}. */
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
  private final Function<PartitionId, String> topics;
  private final Map<String, Count> counts = new ConcurrentHashMap<>();

  /**
   * Creates the gate for one broker.
   *
   * @param topics returns the name of a partition's topic; empty when unknown
   */
  public RequestGate(Authorizer authorizer, Function<PartitionId, String> topics) {
    this.authorizer = authorizer;
    this.topics = topics;
  }

  /**
   * Authorizes and counts a request to a replica, and lets {@code next} execute it if it is allowed.
   *
   * @param answer receives exactly one response
   * @param next executes the request, and passes the response to the callback that it is given
   * @param <A> type of the response
   */
  public <A extends ReplicaResponse> void pass(
      Caller caller, ReplicaRequest<A> request, Consumer<A> answer, Consumer<Consumer<A>> next) {
    if (request instanceof CoordinatorRequest && refusesIncomplete(request, answer)) {
      return;
    }
    String topic = topics.apply(request.partition());
    RequiredPermission access = request.access(topic);
    if (request instanceof RunCommands batch) {
      List<MachineAdminCommand> commands = MachineAdminCommand.allIn(batch, topic);
      if (!commands.isEmpty()) {
        boolean needsNodePermission = caller.kind() == Caller.Kind.CLIENT && commands.stream().anyMatch(MachineAdminCommand::isForNodesOnly);
RequiredPermission needed = needsNodePermission ? RequiredPermission.CLUSTER_ACTION : access;
        pass(
            caller,
            needed,
            request,
            answer,
            counted -> {
              AuditLog.requested(caller, needed, commands);
              next.accept(counted);
            });
        return;
      }
    }
    if (request instanceof ProduceRequest produce
        && produce.transaction() != null
        && !allows(caller, produce.transaction().access())) {
      // The check below then fails with the error for the transactional ID, not for the topic.
access = produce.transaction().access();
    }
    if (request instanceof ProduceRequest produce
        && !ProducerIdOwnership.mayWrite(caller, produce)) {
      String reason = "the batch has the producer id of another principal than " + caller.user();
      A refusal = request.refused(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, reason);
      pass(caller, access, request, answer, counted -> counted.accept(refusal));
    } else {
      pass(caller, access, request, answer, next);
    }
  }

  /**
   * Authorizes and counts a request to the controller, and lets {@code next} execute it if it is
   * allowed.
   */
  public void pass(
      Caller caller,
      ControllerRequest request,
      Consumer<ControllerResponse> answer,
      Consumer<Consumer<ControllerResponse>> next) {
    if (refusesIncomplete(request, answer)) {
      return;
    }
    pass(
        caller,
        request.access(),
        request,
        it -> answer.accept(ProducerIdOwnership.own(caller, it)),
        next);
  }

  /**
   * Authorizes and counts a request to a group coordinator, and lets {@code next} execute it if it
   * is allowed.
   */
  public void pass(
      Caller caller,
      GroupRequest request,
      Consumer<GroupResponse> answer,
      Consumer<Consumer<GroupResponse>> next) {
    if (refusesIncomplete(request, answer)) {
      return;
    }
    RequiredPermission access = request.access();
    if (caller.kind() != Caller.Kind.CLIENT) {
      pass(caller, access, request, answer, next);
      return;
    }
    if (ReservedResources.consumesAsOutbox(request)) {
      reject(request, refusal(caller, access, request), answer);
      return;
    }
    // As in Kafka, a client needs access to the group and to its topics.
    RequiredPermission decisive = access;
if (allows(caller, access)) {
decisive = topicsOf(request).filter(it -> !allows(caller, it)).findFirst().orElse(access);
}
    pass(caller, decisive, request, response -> answer.accept(visibleTo(caller, response)), next);
  }

  /**
   * Rejects a request in which a required field is null, and returns whether it did. Requests with
   * a fixed binary format, such as produce and fetch, cannot lack a field and need no such check.
   */
  private <A extends Response> boolean refusesIncomplete(Request<A> request, Consumer<A> answer) {
    String missing = RequestNullCheck.firstIn(request);
    if (missing != null) {
      A refusal =
          request.refused(
              ErrorCode.INVALID_REQUEST,
              "%s has a null in '%s'; give it a value".formatted(nameOf(request), missing));
      reject(request, refusal, answer);
    }
    return missing != null;
  }

  private <A extends Response> void reject(Request<A> request, A refusal, Consumer<A> answer) {
    countOf(nameOf(request)).add(0, refusal, System.nanoTime());
    answer.accept(refusal);
  }

  /** Returns the permissions on topics and transactional IDs that a group request needs in addition to the permission on its group. */
  private Stream<RequiredPermission> topicsOf(GroupRequest request) {
    if (request instanceof GroupRequest.CommitOffsets commit) {
      return commit.offsets().stream()
          .map(it -> RequiredPermission.topic(Operation.READ, topics.apply(it.partition())));
    } else if (request instanceof GroupRequest.CommitInTransaction transactional) {
      return Stream.concat(
          Stream.of(transactional.producer().access()), topicsOf(transactional.commit()));
    } else if (request instanceof GroupRequest.DeleteOffsets deletion) {
      return deletion.partitions().stream()
          .map(it -> RequiredPermission.topic(Operation.READ, topics.apply(it)));
    }
    List<String> subscribed = subscriptionOf(request);
    return subscribed == null
        ? Stream.empty()
        : subscribed.stream().map(topic -> RequiredPermission.topic(Operation.DESCRIBE, topic));
  }

  /** Returns the topics to which a request subscribes, or null if it contains no subscription. */
  private static @Nullable List<String> subscriptionOf(GroupRequest request) {
    if (request instanceof GroupRequest.Heartbeat beat) {
      return beat.topics();
    } else if (request instanceof GroupRequest.ConsumerHeartbeat beat) {
      return beat.member().topics();
    } else if (request instanceof GroupRequest.PatternMatched matched) {
      return matched.topics();
    } else if (request instanceof GroupRequest.JoinGroup join
        && join.member().acceptsAnyAssignor(join.protocolType())) {
      return join.member().subscription().orElseThrow().topics();
    }
    return null;
  }

  /** Removes from a response what a client may not see: the members and offsets of listed groups, and the offsets in topics that it may not describe. */
  private GroupResponse visibleTo(Caller caller, GroupResponse response) {
    if (response instanceof GroupResponse.GroupsListed page) {
      return page.withoutDetails();
    }
    Predicate<PartitionId> isVisible =
        it -> allows(caller, RequiredPermission.topic(Operation.DESCRIBE, topics.apply(it)));
    if (response instanceof GroupResponse.OffsetsFetched fetched) {
return new GroupResponse.OffsetsFetched(
            fetched.error(),
            fetched.offsets().stream().filter(it -> isVisible.test(it.partition())).toList(),
            fetched.unstable().stream().filter(isVisible).toList());
}
return response;
  }

  /**
   * Checks a permission without counting or auditing. Use it for requests that the broker serves from its own metadata.
   */
  public boolean allows(Caller caller, RequiredPermission access) {
    RequiredPermission additional =
        caller.kind() == Caller.Kind.CLIENT ? ReservedResources.additionalPermission(access) : null;
    return authorizer.allows(caller, access)
        && (additional == null || authorizer.allows(caller, additional));
  }

  /** Executes a request if the caller has the given permission, and otherwise rejects it. Records the result in the metrics and, if necessary, in the audit log. */
  private <A extends Response> void pass(
      Caller caller,
      RequiredPermission access,
      Request<A> request,
      Consumer<A> answer,
      Consumer<Consumer<A>> next) {
    long since = System.nanoTime();
    // Take the size now, because the leader later moves the buffer's position.
    long produced = request instanceof ProduceRequest produce ? produce.batches().remaining() : 0;
    Count count = countOf(nameOf(request));
    Consumer<A> counted =
        response -> {
          count.add(produced, response, since);
          answer.accept(response);
        };
    if (!allows(caller, access)) {
      counted.accept(refusal(caller, access, request));
    } else if (AuditLog.covers(caller, access, request)) {
      next.accept(
          response -> {
            audit.answered(caller, access, request, response.error());
            counted.accept(response);
          });
    } else {
      next.accept(counted);
    }
  }

  /** Logs that the caller lacks a permission, and returns the error response. An unknown topic gets a retriable error instead, which is not logged. */
  private <A extends Response> A refusal(
      Caller caller, RequiredPermission access, Request<A> request) {
    if (access.resource() == Acl.Resource.TOPIC && "".equals(access.name())) {
      // The topic may be newer than this broker's metadata, so the client must be able to retry.
      return request.refused(ErrorCode.UNKNOWN_TOPIC_ID, "this broker does not know the topic");
    }
    audit.denied(caller, access);
    return request.refused(
        access.denied(),
        "'"
            + caller.user()
            + "' is not authorized for: "
            + access
            + "; "
            + ReservedResources.adviceFor(access));
  }

  private Count countOf(String name) {
    Count known = counts.get(name);
    return known != null ? known : counts.computeIfAbsent(name, added -> new Count());
  }

  /** Returns the name under which a request is counted. Followers' fetches have their own name, because they constantly wait for records, and would hide the latencies of consumers. */
  private static String nameOf(Request<?> request) {
    return request instanceof FetchRequest fetch && fetch.fetcher() instanceof Fetcher.Follower
        ? "FetchFollower"
        : NAMES.get(request.getClass());
  }

  /** Returns the statistics of each request type that the broker has received. */
  public List<RequestStatistics> counts() {
    return counts.entrySet().stream()
        .map(
            each ->
                new RequestStatistics(
                    each.getKey(),
                    each.getValue().errors.sum(),
                    each.getValue().bytes.sum(),
                    each.getValue().times.snapshot()))
        .toList();
  }
}
