package io.tidemark.recipes.internal;

import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.CapacityLimited;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The replicated state machine behind one distributed lock. Its state is a queue of claims
 * (requests for the lock), of which the first is the holder. Each claim has an expiry timer that
 * its owner restarts by renewing, so crashed holders and waiters both leave the queue.
 *
 * <p>Invariant: a claim that got a fencing token remains the holder for its time to live, counted
 * from its latest acquire or renew command, unless its owner or an operator releases it. The token
 * is the revision of the event that granted the lock. A revision is a number that increases with
 * every event, even across a restore from backup, so each holder's token exceeds those of earlier
 * holders.
 */
public final class LockMachine {
  /** The token of a free lock, and the reply to a claim that does not hold the lock. */
  public static final long NO_TOKEN = 0;

  /** The reply to a new claim that {@link LockAdmission} keeps out of the queue. */
  public static final long REJECTED = -1;

  static final int MAX_CLAIMS = 1_000;

  /** The time without a rejection, or without a handover, after which an overload ends. */
  private static final Duration OVERLOAD_RECOVERY_TIME = Duration.ofSeconds(10);

  private static final String RECOVERY_TIMER = "recovery";

  /**
   * Ends the overload when one holder keeps the lock. Otherwise, the rejected candidates of an
   * election would prolong the overload forever with their retries.
   */
  private static final String HANDOVER_TIMER = "handover";

  /** The longest time that a holder has to learn of a forced release before the lock passes on. */
  static final Duration REVOCATION_GRACE_PERIOD = Duration.ofSeconds(10);

  /**
   * The state of one lock.
   *
   * @param claims the IDs of the holder and then the waiters, in order of arrival
   * @param token the holder's fencing token
   * @param revoked whether the holder may no longer renew
   */
  public record Queue(List<String> claims, long token, boolean revoked, LockAdmission admission)
      implements CapacityLimited {
    static final Queue FREE = new Queue(List.of(), NO_TOKEN, false, LockAdmission.OPEN);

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

    /** Returns the fencing token if this claim is the holder, and otherwise {@code NO_TOKEN}. */
    long tokenOf(String claim) {
      return head().claim().equals(claim) ? token : NO_TOKEN;
    }

    /**
     * Returns a queue with these claims. If the holder changes, the revision becomes its fencing
     * token.
     */
    Queue withClaims(List<String> newClaims, long revision) {
      if (newClaims.isEmpty()) {
        return FREE.withAdmission(admission.afterIdle());
      }
      return newClaims.get(0).equals(head().claim())
          ? new Queue(newClaims, token, revoked, admission)
          : new Queue(newClaims, revision, false, admission);
    }

    Queue withAdmission(LockAdmission newAdmission) {
      return new Queue(claims, token, revoked, newAdmission);
    }

    Queue applyEvent(Joined joined) {
      List<String> newClaims = Stream.concat(claims.stream(), Stream.of(joined.claim())).toList();
      return withAdmission(admission.afterJoin()).withClaims(newClaims, joined.revision());
    }

    Queue applyEvent(Left left) {
      List<String> newClaims = claims.stream().filter(it -> !it.equals(left.claim())).toList();
      return withAdmission(admissionAfter(left)).withClaims(newClaims, left.revision());
    }

    /** Returns the state of the overload detection after a claim has left the queue. */
    LockAdmission admissionAfter(Left left) {
      if (!head().claim().equals(left.claim())) {
        return admission;
      }
      return left.gaveUp() ? admission.afterMissedTurn() : admission.afterUsedTurn();
    }
  }

  /** The holder's claim ID and fencing token. The ID is empty while the lock is free. */
  public record Head(String claim, long token) {}

  /**
   * Adds or renews a claim, and replies with its token.
   *
   * @param waits whether a new claim joins the queue behind a holder
   */
  public record Acquire(String claim, long timeToLiveMs, boolean waits)
      implements Command<Queue, Long> {}

  public record Release(String claim) implements Command<Queue, Boolean> {}

  /** Like {@link Release}, for a claim whose caller never obtained the lock. */
  public record Withdraw(String claim) implements Command<Queue, Boolean> {}

  record EndOverload() implements Command<Queue, Boolean> {}

  /** Forces a release by rejecting the holder's further renewals, and replies with the holder. */
  public record Revoke() implements Command<Queue, Head> {}

  public record GetHead() implements Query<Queue, Head> {}

  sealed interface Event {}

  record Joined(String claim, long revision) implements Event {}

  record Left(String claim, long revision, boolean gaveUp) implements Event {}

  record OverloadEnded() implements Event {}

  record Revoked() implements Event {}

  public static final MachineType<Event, Queue> TYPE =
      MachineType.<Event, Queue>of("locks", Queue.FREE)
          .onCommand(Acquire.class, LockMachine::handleAcquire)
          .onCommand(
              Release.class,
              (queue, release, effects) -> removeClaim(queue, release.claim(), false, effects))
          .onCommand(
              Withdraw.class,
              (queue, withdraw, effects) -> removeClaim(queue, withdraw.claim(), true, effects))
          .onCommand(
              EndOverload.class,
              (queue, end, effects) ->
                  effects
                      .persist(new OverloadEnded())
                      .cancelTimer(RECOVERY_TIMER)
                      .cancelTimer(HANDOVER_TIMER)
                      .thenReply(after -> true))
          .onCommand(Revoke.class, LockMachine::handleRevoke)
          .onQuery(GetHead.class, (queue, get) -> queue.head())
          .onEvent(
              Revoked.class,
              (queue, revoked) -> new Queue(queue.claims(), queue.token(), true, queue.admission()))
          .onEvent(OverloadEnded.class, (queue, ended) -> queue.withAdmission(LockAdmission.OPEN))
          .onEvent(Joined.class, Queue::applyEvent)
          .onEvent(Left.class, Queue::applyEvent);

  private LockMachine() {}

  /**
   * Adds a claim to the queue or renews it, and restarts its expiry timer. Replies with the fencing
   * token, {@link #NO_TOKEN} or {@link #REJECTED}.
   */
  private static Effect<Event, Queue, Long> handleAcquire(
      Queue queue, Acquire acquire, Effects<Event, Queue> effects) {
    String claim = acquire.claim();
    boolean isRenewal = queue.claims().contains(claim);
    boolean isRevoked = queue.revoked() && queue.head().claim().equals(claim);
    boolean wouldWait = !isRenewal && !queue.claims().isEmpty();
    if (isRevoked || (wouldWait && !acquire.waits())) {
      return effects.reply(NO_TOKEN);
    }
    if (!isRenewal && queue.admission().rejects(queue.claims().size())) {
      return restartRecoveryTimer(effects.none()).thenReply(after -> REJECTED);
    }
    if (!isRenewal && queue.claims().size() == MAX_CLAIMS) {
      throw new IllegalStateException(
          "the lock already has %s claims; try again later".formatted(MAX_CLAIMS));
    }
    List<Event> events = isRenewal ? List.of() : List.of(new Joined(claim, effects.revision()));
    return effects
        .persistAll(events)
        .startTimer(claim, new Release(claim), Duration.ofMillis(acquire.timeToLiveMs()))
        .thenReply(after -> after.tokenOf(claim));
  }

  /**
   * Forbids the holder to renew, and starts a timer that releases the lock after the grace period.
   */
  private static Effect<Event, Queue, Head> handleRevoke(
      Queue queue, Revoke revoke, Effects<Event, Queue> effects) {
    if (queue.claims().isEmpty() || queue.revoked()) {
      return effects.reply(queue.head());
    }
    String holder = queue.head().claim();
    return effects
        .persist(new Revoked())
        .startTimer(revocationTimerKey(holder), new Release(holder), REVOCATION_GRACE_PERIOD)
        .thenReply(Queue::head);
  }

  /**
   * Returns the key of the timer that releases a claim after an operator has forced its release.
   */
  private static String revocationTimerKey(String claim) {
    return "revoked " + claim;
  }

  /**
   * Removes a claim from the queue, and replies with whether it was there.
   *
   * @param gaveUp whether the claim's caller never obtained the lock
   */
  private static Effect<Event, Queue, Boolean> removeClaim(
      Queue queue, String claim, boolean gaveUp, Effects<Event, Queue> effects) {
    if (!queue.claims().contains(claim)) {
      return effects.reply(false);
    }
    Left left = new Left(claim, effects.revision(), gaveUp);
    var removal = effects.persist(left).cancelTimer(claim).cancelTimer(revocationTimerKey(claim));
    if (queue.head().claim().equals(claim) && queue.admissionAfter(left).isOverloaded()) {
      removal = removal.startTimer(HANDOVER_TIMER, new EndOverload(), OVERLOAD_RECOVERY_TIME);
    }
    boolean overloadBegins =
        !queue.admission().isOverloaded() && queue.admissionAfter(left).isOverloaded();
    if (overloadBegins) {
      removal = restartRecoveryTimer(removal);
    }
    return removal.thenReply(after -> true);
  }

  /** Restarts the timer that ends an overload once no claim has been rejected for a while. */
  private static Effect.Builder<Event, Queue> restartRecoveryTimer(
      Effect.Builder<Event, Queue> effect) {
    return effect.startTimer(RECOVERY_TIMER, new EndOverload(), OVERLOAD_RECOVERY_TIME);
  }
}
