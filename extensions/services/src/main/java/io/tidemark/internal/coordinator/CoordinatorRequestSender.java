package io.tidemark.internal.coordinator;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.retry.InFlightRequests;
import io.tidemark.internal.retry.InFlightRequests.Entry;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to partition leaders and the controller on behalf of a broker's consumer group and
 * transaction coordinators, or of the code that runs a state machine or journal partition, and
 * matches the responses to callbacks. These callers have no clock or I/O of their own, so this
 * class also gives them the current time and cluster metadata, and collects the effects that their
 * actor will execute.
 *
 * <p>Each request gets exactly one response, possibly a timeout, and never before the sending
 * method has returned. Retries keep the request ID, so a response to any attempt counts. Otherwise
 * a receiver whose disk is slower than the retry interval would always respond too late.
 */
public final class CoordinatorRequestSender {
  private static final long RETRY_INTERVAL_NANOS = SECONDS.toNanos(1);
  private static final long TIMEOUT_NANOS = SECONDS.toNanos(25);

  /**
   * A request or a local task whose callback has not been called yet.
   *
   * @param request the request, or null for a local task, which is never retried and never times
   *     out
   * @param partitionState the partition's state when the request was sent to its leader, or null if
   *     the request is not addressed to a leader
   */
  private record PendingRequest(
      @Nullable Request<?> request,
      Consumer<Response> callback,
      @Nullable PartitionState partitionState) {
    static PendingRequest localTask(Consumer<Response> callback) {
      return new PendingRequest(/* request= */ null, callback, /* partitionState= */ null);
    }

    Request<?> requireRequest() {
      if (request == null) {
        throw new IllegalStateException("a local task is never sent and never times out");
      }
      return request;
    }
  }

  public final int self;
  private MetadataImage image = MetadataImage.EMPTY;
  private long nowNanos;
  private AgreedTime agreedTime = AgreedTime.exactly(0);

  private LongSupplier nanosSinceInput = () -> 0;

  private final List<CoordinatorKind<?, ?, ?>> kinds;
  private final InFlightRequests<PendingRequest> inFlight;
  private List<CoordinatorRuntimeEffect> effects = new ArrayList<>();

  public CoordinatorRequestSender(
      int self, List<CoordinatorKind<?, ?, ?>> kinds, long firstRequestId) {
    this.self = self;
    this.kinds = List.copyOf(kinds);
    // Set no limit, because a coordinator's log reads and writes must never be rejected. The
    // callers bound the client requests that cause them.
    this.inFlight =
        new InFlightRequests<>(new RequestIdGenerator(firstRequestId), Integer.MAX_VALUE);
  }

  /** Sets the monotonic time and the cluster's wall-clock time for the next input. */
  public void beginInput(long nowNanos, AgreedTime agreedTime) {
    this.nowNanos = nowNanos;
    this.agreedTime = agreedTime;
  }

  public void updateImage(MetadataImage image) {
    this.image = image;
  }

  /** Sets the source of {@link #nanosSinceInput}, which is otherwise always 0. */
  public void measureInputsWith(LongSupplier nanosSinceInput) {
    this.nanosSinceInput = nanosSinceInput;
  }

  public MetadataImage image() {
    return image;
  }

  /** Returns the monotonic time at which the handling of the current input began. */
  public long nowNanos() {
    return nowNanos;
  }

  /** Returns the median of the nodes' wall clocks when the handling of the current input began. */
  public AgreedTime agreedTime() {
    return agreedTime;
  }

  /** Returns how long the handling of the current input has taken so far. */
  public long nanosSinceInput() {
    return nanosSinceInput.getAsLong();
  }

  /**
   * Sends a request to the local replica that stores a coordinator's log. It needs no timeout,
   * because local messages are not lost.
   */
  public <A extends ReplicaResponse> void sendToLocalReplica(
      ReplicaRequest<A> request, Consumer<A> callback) {
    long id =
        inFlight.add(new PendingRequest(request, uncheckedCallback(callback), null), NEVER).id();
    effects.add(new CoordinatorRuntimeEffect.Send(id, self, request));
  }

  /**
   * Sends a request to one broker's replica, whether or not it is the leader. The request is not
   * retried, so a lost message results in a timeout.
   */
  public <A extends ReplicaResponse> void sendOnce(
      int broker, ReplicaRequest<A> request, Consumer<A> callback) {
    long id =
        inFlight
            .add(
                new PendingRequest(request, uncheckedCallback(callback), null),
                nowNanos + TIMEOUT_NANOS)
            .id();
    effects.add(new CoordinatorRuntimeEffect.Send(id, broker, request));
  }

  /**
   * Sends a request to the controller, a partition's leader or another coordinator. The request is
   * retried, so it must be idempotent.
   */
  public <A extends Response> void sendWithRetries(Request<A> request, Consumer<A> callback) {
    if (request instanceof ControllerRequest) {
      sendAttempt(
          inFlight.add(
              new PendingRequest(request, uncheckedCallback(callback), null),
              nowNanos + TIMEOUT_NANOS));
      return;
    }
    ReplicaRequest<?> addressed =
        request instanceof ReplicaRequest<?> direct ? direct : wrapForCoordinator(request);
    PartitionState state = addressed == null ? null : image.partition(addressed.partition());
    if (state == null || state.leader() == PartitionState.NO_LEADER) {
      // There is nobody to send to. Let the request time out at the next tick instead of failing it
      // here, because its callback must not run before this method returns.
      inFlight.add(new PendingRequest(request, uncheckedCallback(callback), null), nowNanos);
    } else {
      sendAttempt(
          inFlight.add(
              new PendingRequest(addressed, uncheckedCallback(callback), state),
              nowNanos + TIMEOUT_NANOS));
    }
  }

  private void sendAttempt(Entry<PendingRequest> entry) {
    long id = entry.state().beginAttempt(nowNanos + RETRY_INTERVAL_NANOS);
    Request<?> request = entry.value().requireRequest();
    if (request instanceof ControllerRequest controllerRequest) {
      effects.add(new CoordinatorRuntimeEffect.SendToController(id, controllerRequest));
    } else {
      PartitionState state =
          requireNonNull(entry.value().partitionState(), "other retried requests go to a leader");
      effects.add(
          new CoordinatorRuntimeEffect.Send(id, state.leader(), (ReplicaRequest<?>) request));
    }
  }

  /**
   * Wraps a request for the partition of its coordinator. Returns null if the coordinator's
   * internal topic does not exist yet.
   */
  private @Nullable ReplicaRequest<?> wrapForCoordinator(Request<?> request) {
    for (CoordinatorKind<?, ?, ?> kind : kinds) {
      Optional<Function<TopicImage, ReplicaRequest<?>>> addressing =
          kind.forwardingFunction(request);
      if (addressing.isPresent()) {
        TopicImage topic = image.topicsByName().get(kind.topic());
        return topic == null ? null : addressing.get().apply(topic);
      }
    }
    throw new IllegalArgumentException("no coordinator handles " + request);
  }

  @SuppressWarnings("unchecked")
  private static Consumer<Response> uncheckedCallback(Consumer<? extends Response> callback) {
    return (Consumer<Response>) callback;
  }

  /**
   * Passes a response, or the result of background work, to its callback. A response to a request
   * that has already completed is ignored.
   */
  public void handleResponse(long requestId, Response response) {
    Entry<PendingRequest> entry = inFlight.remove(requestId);
    if (entry != null) {
      entry.value().callback().accept(response);
    }
  }

  /**
   * Fails the requests that have timed out or whose partition has a new leader epoch, and resends
   * those that are due for a retry.
   */
  public void retryOrExpireRequests() {
    inFlight.forEach(
        entry -> {
          if (nowNanos >= entry.deadline() || hasLeaderChanged(entry.value())) {
            fail(entry);
          } else if (entry.state().isDue(nowNanos)) {
            sendAttempt(entry);
          }
        });
  }

  private boolean hasLeaderChanged(PendingRequest pending) {
    if (pending.partitionState() == null) {
      return false;
    }
    PartitionState state =
        image.partition(((ReplicaRequest<?>) pending.requireRequest()).partition());
    return state == null || state.leaderEpoch() != pending.partitionState().leaderEpoch();
  }

  private void fail(Entry<PendingRequest> entry) {
    String reason = "the coordinator or the leader does not answer";
    handleResponse(
        entry.id(),
        entry.value().requireRequest().errorResponse(ErrorCode.REQUEST_TIMED_OUT, reason));
  }

  void failAll() {
    inFlight.forEach(this::fail);
  }

  /**
   * Runs blocking work on another thread, and passes the result to {@code then} on the actor's
   * thread.
   */
  @SuppressWarnings("unchecked")
  public <T> void offload(Supplier<T> work, Consumer<T> then) {
    Consumer<Response> callback = done -> then.accept((T) ((TaskResult) done).result());
    long id = inFlight.add(PendingRequest.localTask(callback), NEVER).id();
    effects.add(new CoordinatorRuntimeEffect.Offload(id, () -> new TaskResult(work.get())));
  }

  /** Runs the action after the messages that are already in the actor's mailbox. */
  public void yieldThen(Runnable then) {
    long id = inFlight.add(PendingRequest.localTask(done -> then.run()), NEVER).id();
    effects.add(new CoordinatorRuntimeEffect.Yield(id, TaskResult.DONE));
  }

  /** Wraps the result of a local task, so that it returns to the core like a response. */
  private record TaskResult(Object result) implements Response {
    static final TaskResult DONE = new TaskResult(new Object());

    @Override
    public ErrorCode error() {
      return ErrorCode.NONE;
    }
  }

  /**
   * Keeps the local replica from compacting any record from this offset on.
   *
   * @param noLagBytes the total size so far of the records that replace older records without
   *     waiting for the minimum compaction lag
   */
  public void limitCompaction(PartitionId partition, long offset, long noLagBytes) {
    effects.add(new CoordinatorRuntimeEffect.LimitCompaction(partition, offset, noLagBytes));
  }

  /** Returns the size of the largest batch that can be written to the partition. */
  public int maxBatchBytes(PartitionId partition) {
    return Math.min(
        image.requireTopic(partition.topicId()).config().maxMessageBytes(), image.maxBatchBytes());
  }

  public void warn(String format, Object... values) {
    effects.add(new CoordinatorRuntimeEffect.Report(/* warning= */ true, format.formatted(values)));
  }

  public void info(String format, Object... values) {
    effects.add(
        new CoordinatorRuntimeEffect.Report(/* warning= */ false, format.formatted(values)));
  }

  /**
   * Reports an unexpected exception that the caller has caught, without stopping the actor.
   *
   * @param topic the topic that stores the state of the failed coordinator or standby
   */
  public void reportFault(String topic, RuntimeException cause) {
    effects.add(new CoordinatorRuntimeEffect.Fault(topic, cause));
  }

  boolean isIdle() {
    return inFlight.isEmpty();
  }

  public List<CoordinatorRuntimeEffect> drainEffects() {
    List<CoordinatorRuntimeEffect> drained = effects;
    effects = new ArrayList<>();
    return drained;
  }
}
