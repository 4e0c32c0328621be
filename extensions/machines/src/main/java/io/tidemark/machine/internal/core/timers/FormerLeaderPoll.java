package io.tidemark.machine.internal.core.timers;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.timers.ExternalCallAttempts.Attempt;
import io.tidemark.machine.internal.core.timers.ExternalCallAttempts.Outcome;
import io.tidemark.machine.internal.core.timers.FormerLeaderAttempts.Answer;
import io.tidemark.machine.internal.core.timers.FormerLeaderAttempts.CallRef;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Keeps a new leader from needlessly repeating an external call, such as a payment request. It asks
 * the other replicas whether a former leader has already started the call, and waits for that
 * attempt's outcome (E17). An instance lives for one leader epoch.
 *
 * <p>The wait is bounded, because every attempt has a timeout, and a replica is no longer asked
 * once it is out of sync or has not responded for three seconds. A leader that has crashed is out of
 * sync, so its calls are repeated without waiting for it.
 */
final class FormerLeaderPoll {
  private static final long INTERVAL_NANOS = MILLISECONDS.toNanos(100);
  private static final long SILENCE_NANOS = SECONDS.toNanos(3);
  

  /**
   * A request names one call per this many bytes of the maximum message size, which leaves most of the response free for the calls' replies.
   */
  private static final int BYTES_PER_CALL = 128;

  /**
   * A call that waits until it is known whether a former leader has attempted it.
   *
   * @param peers the replicas that may have an attempt of the call
   */
  private record Inquiry(CallRef call, Set<Integer> peers, Consumer<@Nullable Outcome> then) {}

  private static final class Peer {
    long askAt = Long.MIN_VALUE;
    long giveUpAt = NEVER;
  }

  private final ReplicatedStateContext host;
  private final FormerLeaderAttempts own;
  private final Runnable answered;
  private final Map<Long, Inquiry> inquiries = new LinkedHashMap<>();

  /** The replicas that may have any attempts, by broker ID. It is filled when the first call is added. */
  private final Map<Integer, Peer> peers = new TreeMap<>();

private boolean hasInitializedPeers;

  FormerLeaderPoll(ReplicatedStateContext host, FormerLeaderAttempts own, Runnable answered) {
    this.host = host;
    this.own = own;
    this.answered = answered;
  }

  /**
   * Registers a call that a former leader may have started.
   *
   * @param then gets the outcome of a former leader's attempt, or null if none is known
   */
  void add(CallRef call, Consumer<@Nullable Outcome> then) {
    if (!hasInitializedPeers) { hasInitializedPeers = true;
      host.peers().forEach(it -> peers.put(it, new Peer()));
    }
    inquiries.put(call.offset(), new Inquiry(call, new HashSet<>(peers.keySet()), then));
  }

  void remove(long offset) {
    inquiries.remove(offset);
  }

  boolean isEmpty() {
    return inquiries.isEmpty();
  }

  /** Completes the calls whose outcome is known locally or that no remaining replica can have attempted, and sends requests about the others. */
  void advance() {
    if (inquiries.isEmpty()) {
      return;
    }
    List<Integer> inSync = host.image().requirePartition(host.partition()).isr();
    peers
        .entrySet()
        .removeIf(it -> !inSync.contains(it.getKey()) || host.now() >= it.getValue().giveUpAt);
    for (Inquiry inquiry : List.copyOf(inquiries.values())) {
      inquiry.peers().retainAll(peers.keySet());
      // This replica may be the former leader itself.
      Attempt attempt = own.find(inquiry.call());
      if (attempt != null) {
Outcome outcome = attempt.outcome();
if (outcome != null) { finish(inquiry, outcome); }
} else if (inquiry.peers().isEmpty()) { finish(inquiry, null); }
    }
    peers.forEach(this::askIfDue);
  }

  /** Passes a former leader's outcome, or null if there is none, to the call's callback, unless the call is no longer waiting. */
  private void finish(Inquiry inquiry, @Nullable Outcome outcome) {
    if (inquiries.remove(inquiry.call().offset(), inquiry)) {
      inquiry.then().accept(outcome);
    }
  }

  /** Requests from one replica the outcomes of the calls that it may have attempted, at most every 100 ms. */
  private void askIfDue(int broker, Peer peer) {
    if (host.now() < peer.askAt) {
      return;
    }
    List<Inquiry> asked =
        inquiries.values().stream()
            .filter(it -> it.peers().contains(broker))
            .limit(host.maxBytes() / BYTES_PER_CALL)
            .toList();
    if (!asked.isEmpty()) {
      peer.askAt = host.now() + INTERVAL_NANOS;
      peer.giveUpAt = Math.min(peer.giveUpAt, host.now() + SILENCE_NANOS);
      host.askPeer(
          broker,
          FormerLeaderAttempts.question(asked.stream().map(Inquiry::call).toList()),
          bytes -> {
            peer.giveUpAt = NEVER;
            accept(broker, asked, Answer.decode(bytes));
          });
    }
  }

  /** Completes the calls whose outcome the replica has sent, and stops polling it about the calls that it has not attempted. */
  private void accept(int broker, List<Inquiry> asked, Answer answer) {
    if (!answer.hasAttempts()) {
      peers.remove(broker);
    }
    for (Inquiry inquiry : asked) {
      Payload reply = answer.replies().get(inquiry.call().offset());
      if (reply != null) {
        finish(inquiry, new Outcome(reply, List.of()));
      } else if (!answer.running().contains(inquiry.call().offset())) {
        inquiry.peers().remove(broker);
      }
    }
    answered.run();
  }
}
