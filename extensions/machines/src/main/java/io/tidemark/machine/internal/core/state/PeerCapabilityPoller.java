package io.tidemark.machine.internal.core.state;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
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
 * their latest responses, from which {@code LeadershipHandoff} decides whether another replica should
 * lead.
 */
final class PeerCapabilityPoller {
  private static final int MAX_POLLS = 32;

  /**
   * How long to wait for the response of a replica, which may be starting. A replica that stays
   * silent for longer does not delay later polls.
   */
  private static final long PATIENCE_NANOS = SECONDS.toNanos(5);

  /**
   * The possible responses. {@code HAS} means that the peer has the capability but declines to lead.
   */
  static final byte LACKS = 0;

  static final byte HAS = 1;
  static final byte WOULD_LEAD = 2;

  /** The other replicas' responses about one capability. */
  final class Poll {
    private final long beganAt = host.now();
    private final Map<Integer, Byte> answers = new HashMap<>();

    /** Returns whether the poll still awaits a response from a replica that has not timed out. */
    boolean isOpen() {
      return host.now() - beganAt < PATIENCE_NANOS
          && host.peers().stream().anyMatch(it -> !answers.containsKey(it) && !isSilent(it));
    }

    /** Returns whether a replica that has not timed out gave at least this response, in the order {@code LACKS}, {@code HAS}, {@code WOULD_LEAD}. */
    boolean hasAnswer(byte atLeast) {
      return host.peers().stream()
          .anyMatch(it -> !isSilent(it) && answers.getOrDefault(it, LACKS) >= atLeast);
    }
  }

  private final ReplicatedStateContext host;
  private final Function<RequiredCapability, ByteBuffer> questions;
  private final Map<RequiredCapability, Poll> polls = new LinkedHashMap<>();

  /** For each replica, when it was sent the first request since its last response. */
  private final Map<Integer, Long> askedSince = new HashMap<>();

  PeerCapabilityPoller(
      ReplicatedStateContext host, Function<RequiredCapability, ByteBuffer> questions) {
    this.host = host;
    this.questions = questions;
  }

  /** Returns the poll about a capability, starting it if necessary, or null if too many polls are in progress. */
  @Nullable Poll about(RequiredCapability capability) {
    if (polls.size() >= MAX_POLLS && !polls.containsKey(capability)) {
      dropEnded();
    }
    if (polls.size() < MAX_POLLS && !polls.containsKey(capability)) {
      Poll poll = new Poll();
polls.put(capability, poll);
ask(capability, poll);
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
  private @Nullable Poll proof() {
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

  /** Removes the polls that have ended, except for the oldest that found a capable peer. Returns whether any was removed. */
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
