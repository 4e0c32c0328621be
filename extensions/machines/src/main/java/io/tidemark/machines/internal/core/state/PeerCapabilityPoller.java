package io.tidemark.machines.internal.core.state;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.model.RequiredCapability;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Asks a partition's other replicas whether their release of the application can do something that
 * this replica's cannot, such as reading a new command class during a rolling upgrade. It keeps
 * their latest responses, from which {@code LeadershipHandoff} decides whether another replica
 * should lead.
 */
final class PeerCapabilityPoller {
  private static final int MAX_POLLS = 32;

  /**
   * How long to wait for the response of a replica, which may be starting. A replica that stays
   * silent for longer does not delay later polls.
   */
  private static final long RESPONSE_TIMEOUT_NANOS = SECONDS.toNanos(5);

  /**
   * The possible responses. {@code HAS} means that the peer has the capability but declines to
   * lead.
   */
  static final byte LACKS = 0;

  static final byte HAS = 1;
  static final byte WOULD_LEAD = 2;

  /** The other replicas' responses about one capability. */
  final class Poll {
    private final long startedAtNanos = context.nowNanos();
    private final Map<Integer, Byte> responses = new HashMap<>();

    /** Returns whether the poll still awaits a response from a replica that has not timed out. */
    boolean isOpen() {
      return context.nowNanos() - startedAtNanos < RESPONSE_TIMEOUT_NANOS
          && context.peers().stream()
              .anyMatch(it -> !responses.containsKey(it) && !hasTimedOut(it));
    }

    /**
     * Returns whether a replica that has not timed out gave at least this response, in the order
     * {@code LACKS}, {@code HAS}, {@code WOULD_LEAD}.
     */
    boolean hasResponse(byte minResponse) {
      return context.peers().stream()
          .anyMatch(it -> !hasTimedOut(it) && responses.getOrDefault(it, LACKS) >= minResponse);
    }
  }

  private final ReplicatedStateContext context;
  private final Function<RequiredCapability, ByteBuffer> requestEncoder;
  private final Map<RequiredCapability, Poll> polls = new LinkedHashMap<>();

  /** For each replica, when it was sent the first request since its last response. */
  private final Map<Integer, Long> waitingSinceNanos = new HashMap<>();

  PeerCapabilityPoller(
      ReplicatedStateContext context, Function<RequiredCapability, ByteBuffer> requestEncoder) {
    this.context = context;
    this.requestEncoder = requestEncoder;
  }

  /**
   * Returns the poll about a capability, starting it if necessary, or null if too many polls are in
   * progress.
   */
  @Nullable Poll getOrStartPoll(RequiredCapability capability) {
    if (polls.size() >= MAX_POLLS && !polls.containsKey(capability)) {
      removeEndedPolls();
    }
    if (polls.size() < MAX_POLLS && !polls.containsKey(capability)) {
      Poll poll = new Poll();
      polls.put(capability, poll);
      sendRequests(capability, poll);
    }
    return polls.get(capability);
  }

  private void sendRequests(RequiredCapability capability, Poll poll) {
    for (int peer : context.peers()) {
      waitingSinceNanos.putIfAbsent(peer, context.nowNanos());
      context.queryPeer(
          peer,
          requestEncoder.apply(capability),
          response -> {
            waitingSinceNanos.remove(peer);
            poll.responses.put(peer, response.get(response.position()));
          });
    }
  }

  private boolean hasTimedOut(int peer) {
    return context.nowNanos() - waitingSinceNanos.getOrDefault(peer, context.nowNanos())
        >= RESPONSE_TIMEOUT_NANOS;
  }

  /**
   * Returns the oldest poll in which a peer has the capability that this replica lacks, or null.
   */
  private @Nullable Poll findPositivePoll() {
    return polls.values().stream().filter(it -> it.hasResponse(HAS)).findFirst().orElse(null);
  }

  boolean isEmpty() {
    return polls.isEmpty();
  }

  boolean anyMatch(BiPredicate<RequiredCapability, Poll> test) {
    return polls.entrySet().stream().anyMatch(it -> test.test(it.getKey(), it.getValue()));
  }

  boolean hasMoreCapablePeer() {
    return !polls.isEmpty() && findPositivePoll() != null;
  }

  /**
   * Removes the polls that have ended, except for the oldest that found a capable peer. Returns
   * whether any was removed.
   */
  private boolean removeEndedPolls() {
    Poll positivePoll = findPositivePoll();
    return polls
        .values()
        .removeIf(it -> !it.equals(positivePoll) && (!it.isOpen() || it.hasResponse(HAS)));
  }

  /**
   * Repeats the open polls and the oldest poll that found a capable peer, because a replica may
   * restart with another release.
   *
   * @param hasGained tests whether this replica has gained a capability, which makes its poll
   *     unnecessary
   * @return whether any of the remaining polls had ended and was dropped
   */
  boolean repeatPolls(Predicate<RequiredCapability> hasGained) {
    if (polls.isEmpty()) {
      return false;
    }
    waitingSinceNanos.keySet().retainAll(context.peers());
    polls.keySet().removeIf(hasGained);
    boolean hasEnded = removeEndedPolls();
    polls.forEach(this::sendRequests);
    return hasEnded;
  }
}
