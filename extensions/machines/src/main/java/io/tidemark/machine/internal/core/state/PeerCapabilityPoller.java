package io.tidemark.machine.internal.core.state;

import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machine.internal.core.model.RequiredCapability;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Asks a partition's other replicas whether their release of the application can do something that
 * this replica's cannot, such as reading a new command class during a rolling upgrade. It keeps
 * their latest answers, from which {@code LeadershipHandoff} decides whether another replica should
 * lead.
 */
final class PeerCapabilityPoller {
  private static final int MAX_POLLS = 32;

  /**
   * How long to wait for the answer of a replica, which may be starting. A replica that stays
   * silent for longer does not delay later polls.
   */
  private static final long PATIENCE_NANOS = 5_000_000_000L;

  /**
   * The possible answers. {@code HAS} means that the peer has the capability but declines to lead.
   */
  static final byte LACKS = 0;

  static final byte HAS = 1;
  static final byte WOULD_LEAD = 2;

  /** The answers to one question. */
  final class Poll {
    private final long beganAt = host.now();
    private final Map<Integer, Byte> answers = new HashMap<>();

    /** Returns whether the poll still awaits an answer from a replica that has not timed out. */
    boolean isOpen() {
      return host.now() - beganAt < PATIENCE_NANOS
          && host.peers().stream().anyMatch(it -> !answers.containsKey(it) && !isSilent(it));
    }

    boolean hasAnswer(byte atLeast) {
      return host.peers().stream()
          .anyMatch(it -> !isSilent(it) && answers.getOrDefault(it, LACKS) >= atLeast);
    }
  }

  private final ReplicatedStateContext host;
  private final Function<RequiredCapability, ByteBuffer> questions;
  private final Map<RequiredCapability, Poll> polls = new LinkedHashMap<>();

  /** When each replica got the first question since its last answer. */
  private final Map<Integer, Long> askedSince = new HashMap<>();

  PeerCapabilityPoller(
      ReplicatedStateContext host, Function<RequiredCapability, ByteBuffer> questions) {
    this.host = host;
    this.questions = questions;
  }

  /** Starts a poll unless it exists. Returns null while too many are open. */
  Poll about(RequiredCapability capability) {
    if (polls.size() >= MAX_POLLS && !polls.containsKey(capability)) {
      dropEnded();
    }
    if (polls.size() < MAX_POLLS && !polls.containsKey(capability)) {
      polls.put(capability, new Poll());
      ask(capability, polls.get(capability));
    }
    return polls.get(capability);
  }

  private void ask(RequiredCapability capability, Poll poll) {
    for (int peer : host.peers()) {
      askedSince.putIfAbsent(peer, host.now());
      host.askPeer(
          peer,
          questions.apply(capability),
          answer -> {
            askedSince.remove(peer);
            poll.answers.put(peer, answer.get(answer.position()));
          });
    }
  }

  private boolean isSilent(int peer) {
    return host.now() - askedSince.getOrDefault(peer, host.now()) >= PATIENCE_NANOS;
  }

  /**
   * Returns the oldest poll in which a peer has the capability that this replica lacks, or null.
   */
  private Poll proof() {
    return polls.values().stream().filter(it -> it.hasAnswer(HAS)).findFirst().orElse(null);
  }

  boolean isEmpty() {
    return polls.isEmpty();
  }

  boolean any(BiPredicate<RequiredCapability, Poll> test) {
    return polls.entrySet().stream().anyMatch(it -> test.test(it.getKey(), it.getValue()));
  }

  boolean hasAblerPeer() {
    return !polls.isEmpty() && proof() != null;
  }

  private boolean dropEnded() {
    Poll proof = proof();
    return polls.values().removeIf(it -> !it.equals(proof) && (!it.isOpen() || it.hasAnswer(HAS)));
  }

  /**
   * Repeats the open polls and the oldest poll that found a capable peer, because a replica may
   * restart with another release.
   *
   * @param isMet tests whether this replica has gained a capability, which makes its poll
   *     unnecessary
   * @return whether any of the remaining polls had ended and was dropped
   */
  boolean repeat(Predicate<RequiredCapability> isMet) {
    if (polls.isEmpty()) {
      return false;
    }
    askedSince.keySet().retainAll(host.peers());
    polls.keySet().removeIf(isMet);
    boolean hasEnded = dropEnded();
    polls.forEach(this::ask);
    return hasEnded;
  }
}
