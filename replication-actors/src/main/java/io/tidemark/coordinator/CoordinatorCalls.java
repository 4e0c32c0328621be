package io.tidemark.coordinator;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.Topic;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.protocol.Request;
import io.tidemark.protocol.Response;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The requests that a broker's coordinators send. It finds their receivers, and gives each request
 * exactly one answer, never before the call has returned.
 */
final class CoordinatorCalls {
  private static final long TIMEOUT_NANOS = 1_000_000_000;

  /**
   * @param leader the state of the receiver's partition; null for a call that does not go to a
   *     leader
   */
  private record Call(
      Request<?> request, Consumer<Response> answer, PartitionState leader, long deadline) {}

  final int self;
  MetadataImage image = MetadataImage.EMPTY;
  long now;
  long wallClockMs;

  private final List<CoordinatorKind<?, ?, ?>> kinds;
  private final Map<Long, Call> calls = new LinkedHashMap<>();
  private List<CoordinatorRuntimeEffect> effects = new ArrayList<>();
  private long nextRequestId;

  CoordinatorCalls(int self, List<CoordinatorKind<?, ?, ?>> kinds, long firstRequestId) {
    this.self = self;
    this.kinds = List.copyOf(kinds);
    this.nextRequestId = firstRequestId;
  }

  /** Asks the replica that stores a coordinator's log. */
  <A extends ReplicaResponse> void askLog(ReplicaRequest<A> request, Consumer<A> answer) {
    effects.add(
        new CoordinatorRuntimeEffect.Send(
            remember(request, answer, null, Long.MAX_VALUE), self, request));
  }

  /** Asks the controller, a partition's leader or another coordinator. */
  <A extends Response> void ask(Request<A> request, Consumer<A> answer) {
    if (request instanceof ControllerRequest control) {
      effects.add(
          new CoordinatorRuntimeEffect.AskController(
              remember(request, answer, null, now + TIMEOUT_NANOS), control));
      return;
    }
    ReplicaRequest<?> addressed =
        request instanceof ReplicaRequest<?> direct ? direct : toCoordinator(request);
    PartitionState state = addressed == null ? null : image.partition(addressed.partition());
    if (state == null || state.leader() == PartitionState.NO_LEADER) {
      remember(request, answer, null, now);
    } else {
      effects.add(
          new CoordinatorRuntimeEffect.Send(
              remember(addressed, answer, state, now + TIMEOUT_NANOS), state.leader(), addressed));
    }
  }

  /** Null while the coordinators' topic does not exist. */
  private ReplicaRequest<?> toCoordinator(Request<?> request) {
    for (CoordinatorKind<?, ?, ?> kind : kinds) {
      Optional<Function<Topic, ReplicaRequest<?>>> addressing = kind.addressing(request);
      if (addressing.isPresent()) {
        Topic topic = image.topicsByName().get(kind.topic());
        return topic == null ? null : addressing.get().apply(topic);
      }
    }
    throw new IllegalArgumentException("no coordinator handles " + request);
  }

  @SuppressWarnings("unchecked")
  private long remember(
      Request<?> request,
      Consumer<? extends Response> answer,
      PartitionState leader,
      long deadline) {
    calls.put(nextRequestId, new Call(request, (Consumer<Response>) answer, leader, deadline));
    return nextRequestId++;
  }

  void answered(long requestId, Response response) {
    Call call = calls.remove(requestId);
    if (call != null) {
      call.answer().accept(response);
    }
  }

  /** Ends the calls whose time is up, or whose receiver no longer leads. */
  void failLostCalls() {
    for (long id : List.copyOf(calls.keySet())) {
      Call call = calls.get(id);
      boolean lost = now >= call.deadline();
      if (call.leader() != null) {
        PartitionId partition = ((ReplicaRequest<?>) call.request()).partition();
        PartitionState state = image.partition(partition);
        lost |= state == null || state.leaderEpoch() != call.leader().leaderEpoch();
        if (lost) {
          effects.add(
              new CoordinatorRuntimeEffect.ForgetReplica(call.leader().leader(), partition));
        }
      }
      if (lost) {
        answered(
            id,
            call.request()
                .refused(
                    ErrorCode.REQUEST_TIMED_OUT, "the coordinator or the leader does not answer"));
      }
    }
  }

  void report(boolean warning, String format, Object... values) {
    effects.add(new CoordinatorRuntimeEffect.Report(warning, format.formatted(values)));
  }

  boolean isIdle() {
    return calls.isEmpty();
  }

  List<CoordinatorRuntimeEffect> takeEffects() {
    List<CoordinatorRuntimeEffect> taken = effects;
    effects = new ArrayList<>();
    return taken;
  }
}
