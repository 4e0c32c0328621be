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
  private static final Duration RECOVERY = Duration.ofSeconds(10);

  private static final String RECOVERY_TIMER = "recovery";

  /**
   * Ends the overload when one holder keeps the lock. Otherwise, the rejected candidates of an
   * election would prolong the overload forever with their retries.
   */
  private static final String HANDOVER_TIMER = "handover";

  /** The longest time that a holder has to learn of a forced release before the lock passes on. */
  static final Duration GRACE = Duration.ofSeconds(10);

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

    /** Returns a queue with these claims. If the holder changes, the revision becomes its fencing token. */
    Queue with(List<String> others, long revision) {
      if (others.isEmpty()) {
        return FREE.with(admission.afterIdle());
      }
      return others.get(0).equals(head().claim())
          ? new Queue(others, token, revoked, admission)
          : new Queue(others, revision, false, admission);
    }

    Queue with(LockAdmission changed) {
      return new Queue(claims, token, revoked, changed);
    }

    Queue after(Joined joined) {
      List<String> all = Stream.concat(claims.stream(), Stream.of(joined.claim())).toList();
      return with(admission.afterJoin()).with(all, joined.revision());
    }

    Queue after(Left left) {
      List<String> others = claims.stream().filter(it -> !it.equals(left.claim())).toList();
      return with(admissionAfter(left)).with(others, left.revision());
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
          .withPartitions(3)
          .onCommand(Acquire.class, LockMachine::acquire)
          .onCommand(
              Release.class,
              (queue, release, effect) -> leave(queue, release.claim(), false, effect))
          .onCommand(
              Withdraw.class,
              (queue, withdraw, effect) -> leave(queue, withdraw.claim(), true, effect))
          .onCommand(
              EndOverload.class,
              (queue, end, effect) ->
                  effect
                      .persist(new OverloadEnded())
                      .cancelTimer(RECOVERY_TIMER)
                      .cancelTimer(HANDOVER_TIMER)
                      .thenReply(after -> true))
          .onCommand(Revoke.class, LockMachine::revoke)
          .onQuery(GetHead.class, (queue, get) -> queue.head())
          .onEvent(
              Revoked.class,
              (queue, revoked) -> new Queue(queue.claims(), queue.token(), true, queue.admission()))
          .onEvent(OverloadEnded.class, (queue, ended) -> queue.with(LockAdmission.OPEN))
          .onEvent(Joined.class, Queue::after)
          .onEvent(Left.class, Queue::after);

  private LockMachine() {}

  /** Adds a claim to the queue or renews it, and restarts its expiry timer. Replies with the fencing token, {@link #NO_TOKEN} or {@link #REJECTED}. */
  private static Effect<Event, Queue, Long> acquire(
      Queue queue, Acquire acquire, Effects<Event, Queue> effect) {
    String claim = acquire.claim();
    boolean renews = queue.claims().contains(claim);
    boolean isRevoked = queue.revoked() && queue.head().claim().equals(claim);
    boolean wouldWait = !renews && !queue.claims().isEmpty();
if (isRevoked || (wouldWait && !acquire.waits())) {
      return effect.reply(NO_TOKEN);
    }
    if (!renews && queue.admission().rejects(queue.claims().size())) {
      return restartRecovery(effect.none()).thenReply(after -> REJECTED);
    }
    if (!renews && queue.claims().size() == MAX_CLAIMS) {
      throw new IllegalStateException(
          "the lock already has %s claims; try again later".formatted(MAX_CLAIMS));
    }
    List<Event> events = renews ? List.of() : List.of(new Joined(claim, effect.revision()));
return effect.persistAll(events)
        .startTimer(claim, new Release(claim), Duration.ofMillis(acquire.timeToLiveMs()))
        .thenReply(after -> after.tokenOf(claim));
  }

  /** Forbids the holder to renew, and starts a timer that releases the lock after the grace period. */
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

  /** Returns the key of the timer that releases a claim after an operator has forced its release. */
  private static String graceOf(String claim) {
    return "revoked " + claim;
  }

  /**
   * Removes a claim from the queue, and replies with whether it was there.
   *
   * @param gaveUp whether the claim's caller never obtained the lock
   */
  private static Effect<Event, Queue, Boolean> leave(
      Queue queue, String claim, boolean gaveUp, Effects<Event, Queue> effect) {
    if (!queue.claims().contains(claim)) {
      return effect.reply(false);
    }
    Left left = new Left(claim, effect.revision(), gaveUp);
    var removal = effect.persist(left).cancelTimer(claim).cancelTimer(graceOf(claim));
    if (queue.head().claim().equals(claim) && queue.admissionAfter(left).isOverloaded()) {
      removal = removal.startTimer(HANDOVER_TIMER, new EndOverload(), RECOVERY);
    }
    boolean overloadBegins =
        !queue.admission().isOverloaded() && queue.admissionAfter(left).isOverloaded();
    if (overloadBegins) { removal = restartRecovery(removal); }
return removal.thenReply(after -> true);
  }

  /** Restarts the timer that ends an overload once no claim has been rejected for a while. */
  private static Effect.Builder<Event, Queue> restartRecovery(Effect.Builder<Event, Queue> effect) {
    return effect.startTimer(RECOVERY_TIMER, new EndOverload(), RECOVERY);
  }
}
