package io.tidemark.request;

import io.tidemark.common.ErrorCode;
import io.tidemark.metrics.LatencyRecorder;
import io.tidemark.protocol.Access;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.FetchResponse;
import io.tidemark.protocol.GroupRequest;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ProduceRequest;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.protocol.Request;
import io.tidemark.protocol.Response;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;

/** Authorizes, counts and times each request to a broker, wherever it comes from. Thread-safe. */
public final class RequestGate {
  private static final class Count {
    private final LatencyRecorder times = new LatencyRecorder();
    private final LongAdder errors = new LongAdder();
    private final LongAdder bytes = new LongAdder();

    void add(long produced, Response response, long since) {
      times.record(System.nanoTime() - since);
      if (response.error() != ErrorCode.NONE) {
        errors.increment();
      } else {
        bytes.add(
            response instanceof FetchResponse fetched ? fetched.records().remaining() : produced);
      }
    }
  }

  private static final ClassValue<String> NAMES =
      new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
          String name = type.getName().substring(type.getPackageName().length() + 1);
          return name.replace("Request", "").replace('$', '.');
        }
      };

  private final Authorizer authorizer;
  private final Function<PartitionId, String> topics;
  private final Map<String, Count> counts = new ConcurrentHashMap<>();

  /**
   * @param topics returns the name of a partition's topic; empty when unknown
   */
  public RequestGate(Authorizer authorizer, Function<PartitionId, String> topics) {
    this.authorizer = authorizer;
    this.topics = topics;
  }

  /**
   * @param answer receives exactly one answer
   * @param next executes the request if it is authorized, and passes on its answer
   * @param <A> type of the response
   */
  public <A extends ReplicaResponse> void pass(
      Caller caller, ReplicaRequest<A> request, Consumer<A> answer, Consumer<Consumer<A>> next) {
    Access access =
        authorizer == Authorizer.ALL ? null : request.access(topics.apply(request.partition()));
    pass(caller, access, request, answer, next);
  }

  /** The same for a request to the controller. */
  public void pass(
      Caller caller,
      ControllerRequest request,
      Consumer<ControllerResponse> answer,
      Consumer<Consumer<ControllerResponse>> next) {
    pass(caller, request.access(), request, answer, next);
  }

  /** The same for a request to a group's coordinator. */
  public void pass(
      Caller caller,
      GroupRequest request,
      Consumer<GroupResponse> answer,
      Consumer<Consumer<GroupResponse>> next) {
    pass(caller, request.access(), request, answer, next);
  }

  private <A extends Response> void pass(
      Caller caller,
      Access access,
      Request<A> request,
      Consumer<A> answer,
      Consumer<Consumer<A>> next) {
    long since = System.nanoTime();
    // Now, because the leader moves the buffer's position.
    long produced = request instanceof ProduceRequest produce ? produce.batches().remaining() : 0;
    Count count = countOf(nameOf(request));
    Consumer<A> counted =
        response -> {
          count.add(produced, response, since);
          answer.accept(response);
        };
    if (authorizer == Authorizer.ALL || authorizer.allows(caller, access)) {
      next.accept(counted);
    } else {
      String who = caller.principal().isEmpty() ? "anonymous" : caller.principal();
      counted.accept(
          request.refused(
              access.denied(), "caller '%s' is not authorized for: %s".formatted(who, access)));
    }
  }

  private Count countOf(String name) {
    Count known = counts.get(name);
    return known != null ? known : counts.computeIfAbsent(name, added -> new Count());
  }

  /**
   * Counts followers' fetches separately. They constantly wait for records, and would hide the
   * times of consumers.
   */
  private static String nameOf(Request<?> request) {
    return request instanceof FetchRequest fetch && fetch.isFromReplica()
        ? "FetchFollower"
        : NAMES.get(request.getClass());
  }

  /** The statistics of all request types that have occurred. */
  public List<RequestCount> counts() {
    return counts.entrySet().stream()
        .map(
            each ->
                new RequestCount(
                    each.getKey(),
                    each.getValue().errors.sum(),
                    each.getValue().bytes.sum(),
                    each.getValue().times.snapshot()))
        .toList();
  }
}
