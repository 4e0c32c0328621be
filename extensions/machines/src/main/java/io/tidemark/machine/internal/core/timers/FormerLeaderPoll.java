package io.tidemark.machine.internal.core.timers;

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
 * once it is out of sync or has not answered for three seconds. A leader that has crashed is out of
 * sync, so its calls are repeated without waiting for it.
 */
final class FormerLeaderPoll {
  private static final long INTERVAL_NANOS = 100_000_000;
  private static final long SILENCE_NANOS = 3_000_000_000L;
  private static final long NEVER = Long.MAX_VALUE;

  /**
   * A question names one call per this many bytes of the maximum message size, which leaves most of
   * the answer free for the calls' replies.
   */
  private static final int BYTES_PER_CALL = 128;

  /**
   * @param peers the replicas that may have an attempt of the call
   */
  private record Inquiry(CallRef call, Set<Integer> peers, Consumer<Outcome> then) {}

  private static final class Peer {
    long askAt = Long.MIN_VALUE;
    long giveUpAt = NEVER;
  }

  private final ReplicatedStateContext host;
  private final FormerLeaderAttempts own;
  private final Runnable answered;
  private final Map<Long, Inquiry> inquiries = new LinkedHashMap<>();

  /** The replicas that may have any attempts. Null before the first inquiry. */
  private Map<Integer, Peer> peers;

  FormerLeaderPoll(ReplicatedStateContext host, FormerLeaderAttempts own, Runnable answered) {
    this.host = host;
    this.own = own;
    this.answered = answered;
  }

  /**
   * @param then gets the outcome of a former leader's attempt, or null if none is known
   */
  void add(CallRef call, Consumer<Outcome> then) {
    if (peers == null) {
      peers = new TreeMap<>();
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

  void advance() {
    if (inquiries.isEmpty()) {
      return;
    }
    List<Integer> inSync = host.image().partition(host.partition()).isr();
    peers
        .entrySet()
        .removeIf(it -> !inSync.contains(it.getKey()) || host.now() >= it.getValue().giveUpAt);
    for (Inquiry inquiry : List.copyOf(inquiries.values())) {
      inquiry.peers().retainAll(peers.keySet());
      // This replica may be the former leader itself.
      Attempt attempt = own.find(inquiry.call());
      if (attempt == null ? inquiry.peers().isEmpty() : attempt.outcome() != null) {
        finish(inquiry, attempt == null ? null : attempt.outcome());
      }
    }
    peers.forEach(this::askIfDue);
  }

  private void finish(Inquiry inquiry, Outcome outcome) {
    if (inquiries.remove(inquiry.call().offset(), inquiry)) {
      inquiry.then().accept(outcome);
    }
  }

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
