package io.tidemark.recipes.internal;

import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.CapacityLimited;
import io.tidemark.machine.Command;
import io.tidemark.machine.Effect;
import io.tidemark.machine.Effects;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Query;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * One lock: a queue of claims, of which the first holds it. Each claim has a timer that removes it,
 * and each renewal restarts that timer. So a dead waiter leaves the queue as a dead holder does.
 *
 * <p>Invariant: a claim that got a token stays first for its time to live, counted from when its
 * command ran, unless it is released or revoked. The token is the revision of the grant, so tokens
 * rise.
 */
public final class LockMachine {
  public static final long NO_TOKEN = 0;
  static final int MAX_CLAIMS = 1_000;

  /** After a forced release, the holder has at most this time to learn of it. */
  static final Duration GRACE = Duration.ofSeconds(10);

  /**
   * @param revoked whether the holder may no longer renew
   */
  public record Queue(List<String> claims, long token, boolean revoked) implements CapacityLimited {
    static final Queue FREE = new Queue(List.of(), NO_TOKEN, false);

    @Override
    public CapacityLimit limit() {
      return CapacityLimit.LOCK_CLAIMS;
    }

    @Override
    public double usedRatio() {
      return (double) claims.size() / MAX_CLAIMS;
    }

    public Head head() {
      return new Head(claims.isEmpty() ? "" : claims.get(0), token);
    }

    long tokenOf(String claim) {
      return head().claim().equals(claim) ? token : NO_TOKEN;
    }

    Queue with(List<String> others, long revision) {
      if (others.isEmpty()) {
        return FREE;
      }
      return others.get(0).equals(head().claim())
          ? new Queue(others, token, revoked)
          : new Queue(others, revision, false);
    }
  }

  /** The claim is empty when the lock is free. */
  public record Head(String claim, long token) {}

  /**
   * Adds or renews a claim, and replies with its token.
   *
   * @param waits whether a new claim joins the queue behind a holder
   */
  public record Acquire(String claim, long timeToLiveMs, boolean waits)
      implements Command<Queue, Long> {}

  public record Release(String claim) implements Command<Queue, Boolean> {}

  /** Ends the renewals of the holder, and replies with it. */
  public record Revoke() implements Command<Queue, Head> {}

  public record GetHead() implements Query<Queue, Head> {}

  sealed interface Event {}

  record Joined(String claim, long revision) implements Event {}

  record Left(String claim, long revision) implements Event {}

  record Revoked() implements Event {}

  public static final MachineType<Event, Queue> TYPE =
      MachineType.<Event, Queue>of("locks", Queue.FREE)
          .onCommand(Acquire.class, LockMachine::acquire)
          .onCommand(Release.class, LockMachine::release)
          .onCommand(Revoke.class, LockMachine::revoke)
          .onQuery(GetHead.class, (queue, get) -> queue.head())
          .onEvent(
              Revoked.class, (queue, revoked) -> new Queue(queue.claims(), queue.token(), true))
          .onEvent(
              Joined.class,
              (queue, joined) ->
                  queue.with(
                      Stream.concat(queue.claims().stream(), Stream.of(joined.claim())).toList(),
                      joined.revision()))
          .onEvent(
              Left.class,
              (queue, left) ->
                  queue.with(
                      queue.claims().stream().filter(it -> !it.equals(left.claim())).toList(),
                      left.revision()));

  private LockMachine() {}

  private static Effect<Event, Queue, Long> acquire(
      Queue queue, Acquire acquire, Effects<Event, Queue> effect) {
    String claim = acquire.claim();
    boolean renews = queue.claims().contains(claim);
    boolean isRevoked = queue.revoked() && queue.head().claim().equals(claim);
    if (isRevoked || !renews && !queue.claims().isEmpty() && !acquire.waits()) {
      return effect.reply(NO_TOKEN);
    }
    if (!renews && queue.claims().size() == MAX_CLAIMS) {
      throw new IllegalStateException(
          "the lock already has %s claims; try again later".formatted(MAX_CLAIMS));
    }
    return (renews ? effect.none() : effect.persist(new Joined(claim, effect.revision())))
        .startTimer(claim, new Release(claim), Duration.ofMillis(acquire.timeToLiveMs()))
        .thenReply(after -> after.tokenOf(claim));
  }

  private static Effect<Event, Queue, Head> revoke(
      Queue queue, Revoke revoke, Effects<Event, Queue> effect) {
    if (queue.claims().isEmpty() || queue.revoked()) {
      return effect.reply(queue.head());
    }
    String holder = queue.head().claim();
    return effect
        .persist(new Revoked())
        .startTimer(graceOf(holder), new Release(holder), GRACE)
        .thenReply(Queue::head);
  }

  private static String graceOf(String claim) {
    return "revoked " + claim;
  }

  private static Effect<Event, Queue, Boolean> release(
      Queue queue, Release release, Effects<Event, Queue> effect) {
    if (!queue.claims().contains(release.claim())) {
      return effect.reply(false);
    }
    return effect
        .persist(new Left(release.claim(), effect.revision()))
        .cancelTimer(release.claim())
        .cancelTimer(graceOf(release.claim()))
        .thenReply(after -> true);
  }
}
