package io.tidemark.machines.internal.core.timers;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.timers.ExternalCallAttempts.Attempt;
import io.tidemark.machines.internal.core.timers.ExternalCallAttempts.Outcome;
import io.tidemark.machines.internal.core.timers.FormerLeaderAttempts.CallRef;
import io.tidemark.machines.internal.core.timers.FormerLeaderAttempts.Response;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a new leader from needlessly repeating an external call, such as a payment request. It asks
 * the other replicas whether a former leader has already started the call, and waits for that
 * attempt's outcome (E17). An instance lives for one leader epoch.
 *
 * <p>The wait is bounded, because every attempt has a timeout, and a replica is no longer asked
 * once it is out of sync or has not responded for three seconds. A leader that has crashed is out
 * of sync, so its calls are repeated without waiting for it.
 */
final class FormerLeaderPoll {
  private static final long INTERVAL_NANOS = MILLISECONDS.toNanos(100);
  private static final long RESPONSE_TIMEOUT_NANOS = SECONDS.toNanos(3);

  /**
   * A request names one call per this many bytes of the maximum message size, which leaves most of
   * the response free for the calls' replies.
   */
  private static final int BYTES_PER_CALL = 128;

  /**
   * A call that waits until it is known whether a former leader has attempted it.
   *
   * @param peers the replicas that may have an attempt of the call
   */
  private record WaitingCall(
      CallRef call, Set<Integer> peers, Consumer<@Nullable Outcome> callback) {}

  private static final class Peer {
    long nextRequestNanos = Long.MIN_VALUE;
    long deadlineNanos = NEVER;
  }

  private final ReplicatedStateContext context;
  private final FormerLeaderAttempts localAttempts;
  private final Runnable onResponse;
  private final Map<Long, WaitingCall> waitingCalls = new LinkedHashMap<>();

  /**
   * The replicas that may have any attempts, by broker ID. It is filled when the first call is
   * added.
   */
  private final Map<Integer, Peer> peers = new TreeMap<>();

  private boolean hasInitializedPeers;

  FormerLeaderPoll(
      ReplicatedStateContext context, FormerLeaderAttempts localAttempts, Runnable onResponse) {
    this.context = context;
    this.localAttempts = localAttempts;
    this.onResponse = onResponse;
  }

  /**
   * Registers a call that a former leader may have started.
   *
   * @param callback gets the outcome of a former leader's attempt, or null if none is known
   */
  void add(CallRef call, Consumer<@Nullable Outcome> callback) {
    if (!hasInitializedPeers) {
      hasInitializedPeers = true;
      context.peers().forEach(it -> peers.put(it, new Peer()));
    }
    waitingCalls.put(call.offset(), new WaitingCall(call, new HashSet<>(peers.keySet()), callback));
  }

  void remove(long offset) {
    waitingCalls.remove(offset);
  }

  boolean isEmpty() {
    return waitingCalls.isEmpty();
  }

  /**
   * Completes the calls whose outcome is known locally or that no remaining replica can have
   * attempted, and sends requests about the others.
   */
  void poll() {
    if (waitingCalls.isEmpty()) {
      return;
    }
    List<Integer> inSync = context.image().requirePartition(context.partition()).isr();
    peers
        .entrySet()
        .removeIf(
            it ->
                !inSync.contains(it.getKey()) || context.nowNanos() >= it.getValue().deadlineNanos);
    for (WaitingCall waitingCall : List.copyOf(waitingCalls.values())) {
      waitingCall.peers().retainAll(peers.keySet());
      // This replica may be the former leader itself.
      Attempt attempt = localAttempts.find(waitingCall.call());
      if (attempt != null) {
        Outcome outcome = attempt.outcome();
        if (outcome != null) {
          complete(waitingCall, outcome);
        }
      } else if (waitingCall.peers().isEmpty()) {
        complete(waitingCall, null);
      }
    }
    peers.forEach(this::sendRequestIfDue);
  }

  /**
   * Passes a former leader's outcome, or null if there is none, to the call's callback, unless the
   * call is no longer waiting.
   */
  private void complete(WaitingCall waitingCall, @Nullable Outcome outcome) {
    if (waitingCalls.remove(waitingCall.call().offset(), waitingCall)) {
      waitingCall.callback().accept(outcome);
    }
  }

  /**
   * Requests from one replica the outcomes of the calls that it may have attempted, at most every
   * 100 ms.
   */
  private void sendRequestIfDue(int brokerId, Peer peer) {
    if (context.nowNanos() < peer.nextRequestNanos) {
      return;
    }
    List<WaitingCall> requested =
        waitingCalls.values().stream()
            .filter(it -> it.peers().contains(brokerId))
            .limit(context.maxBytes() / BYTES_PER_CALL)
            .toList();
    if (!requested.isEmpty()) {
      peer.nextRequestNanos = context.nowNanos() + INTERVAL_NANOS;
      peer.deadlineNanos =
          Math.min(peer.deadlineNanos, context.nowNanos() + RESPONSE_TIMEOUT_NANOS);
      context.queryPeer(
          brokerId,
          FormerLeaderAttempts.encodeRequest(requested.stream().map(WaitingCall::call).toList()),
          bytes -> {
            peer.deadlineNanos = NEVER;
            handleResponse(brokerId, requested, Response.decode(bytes));
          });
    }
  }

  /**
   * Completes the calls whose outcome the replica has sent, and stops polling it about the calls
   * that it has not attempted.
   */
  private void handleResponse(int brokerId, List<WaitingCall> requested, Response response) {
    if (!response.hasAttempts()) {
      peers.remove(brokerId);
    }
    for (WaitingCall waitingCall : requested) {
      Payload reply = response.replies().get(waitingCall.call().offset());
      if (reply != null) {
        complete(waitingCall, new Outcome(reply, List.of()));
      } else if (!response.runningOffsets().contains(waitingCall.call().offset())) {
        waitingCall.peers().remove(brokerId);
      }
    }
    onResponse.run();
  }
}
