package io.tidemark.recipes.internal;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static io.tidemark.recipes.internal.LockMachine.NO_TOKEN;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.machines.Command;
import io.tidemark.recipes.internal.LockMachine.Acquire;
import java.util.Optional;

/**
 * Decides, on the client, when to request or renew a distributed lock and for how long the caller
 * may assume that it holds the lock. A claim is one caller's request, and goes from waiting to held
 * to ended, or directly to ended.
 *
 * <p>A holder may lose contact with the cluster, so the lock is a lease (Gray and Cheriton, 1989):
 * the claim gives up shortly before the cluster would expire it. This class does no I/O, and
 * receives the time as non-negative monotonic nanoseconds.
 *
 * <p>Invariant: before {@link #heldUntilNanos}, the {@link LockMachine} grants the lock to no other
 * claim, provided that clock rates differ by less than a tenth. The exception is an operator's
 * forced release, which passes the lock on after at most 10 seconds ({@link
 * LockMachine#REVOCATION_GRACE_PERIOD}), even if an unreachable holder's lease lasts longer.
 */
public final class LockClaim {
  /** The send time while no command is outstanding. */
  private static final long NOT_SENT = Long.MAX_VALUE;

  private static final long RETRY_DELAY_NANOS = MILLISECONDS.toNanos(100);

  /**
   * The longest interval between a holder's renewals, so that a reachable holder learns of a forced
   * release before the lock passes on.
   */
  private static final long MAX_RENEWAL_INTERVAL_NANOS =
      LockMachine.REVOCATION_GRACE_PERIOD.toNanos() / 2;

  /**
   * The holder gives up one tenth of the time to live early, to allow for differing clock rates.
   */
  private static final int CLOCK_DRIFT_DIVISOR = 10;

  /**
   * A claim that does not queue gives up after this many grants have expired in transit. A single
   * one may be due to an outage.
   */
  private static final int MAX_LATE_GRANTS = 2;

  public enum Phase {
    WAITING,
    HELD,
    ENDED
  }

  private final Acquire initialAcquire;
  private final long renewalIntervalNanos;
  private Phase phase = Phase.WAITING;
  private long token = NO_TOKEN;
  private long heldUntilNanos;
  private long nextSendNanos;
  private int lateGrants;

  /** Whether an earlier acquire command may have put this claim into the lock's queue. */
  private boolean hasJoined;

  /** When the outstanding command was sent. There is at most one. */
  private long sentAtNanos = NOT_SENT;

  public LockClaim(Acquire initialAcquire, long renewalIntervalNanos) {
    this.initialAcquire = initialAcquire;
    this.renewalIntervalNanos = renewalIntervalNanos;
  }

  /**
   * Returns the command to send now, if any. Call it after each input, and at {@link
   * #nextDeadline}.
   */
  public Optional<Acquire> poll(long nowNanos) {
    endIfLeaseExpired(nowNanos);
    if (phase == Phase.ENDED || sentAtNanos != NOT_SENT || nowNanos < nextSendNanos) {
      return Optional.empty();
    }
    sentAtNanos = nowNanos;
    nextSendNanos = nowNanos + renewalIntervalNanos;
    return Optional.of(
        phase == Phase.WAITING
            ? initialAcquire
            : new Acquire(initialAcquire.claim(), initialAcquire.timeToLiveMs(), false));
  }

  /**
   * Handles the reply to the outstanding acquire command.
   *
   * @param repliedToken the fencing token, or {@link LockMachine#NO_TOKEN} or {@link
   *     LockMachine#REJECTED}
   */
  public void handleReply(long repliedToken, long nowNanos) {
    long timeToLiveNanos = MILLISECONDS.toNanos(initialAcquire.timeToLiveMs());
    // The lease counts from when the command was sent, because the lock's expiry timer may have
    // started right then, however late the reply arrived.
    long leaseDeadlineNanos = sentAtNanos + timeToLiveNanos - timeToLiveNanos / CLOCK_DRIFT_DIVISOR;
    sentAtNanos = NOT_SENT;
    if (repliedToken == LockMachine.REJECTED) {
      end();
      return;
    }
    hasJoined |= initialAcquire.waits() || repliedToken != NO_TOKEN;
    endIfLeaseExpired(nowNanos);
    if (phase == Phase.ENDED) {
      return;
    }
    if (repliedToken != NO_TOKEN
        && nowNanos < leaseDeadlineNanos
        && (phase == Phase.WAITING || repliedToken == token)) {
      phase = Phase.HELD;
      token = repliedToken;
      heldUntilNanos = leaseDeadlineNanos;
      nextSendNanos = Math.min(nextSendNanos, nowNanos + MAX_RENEWAL_INTERVAL_NANOS);
    } else if (phase == Phase.HELD) {
      // The lock was lost. Even if it was granted again, another claim may have held it in between.
      end();
    } else if (!initialAcquire.waits()) {
      if (repliedToken != NO_TOKEN) {
        lateGrants++;
      }
      if (repliedToken == NO_TOKEN || hasTooManyLateGrants()) {
        end();
      }
    }
  }

  /**
   * Returns whether the claim has given up because its grants had expired by the time they arrived.
   */
  public boolean hasTooManyLateGrants() {
    return lateGrants == MAX_LATE_GRANTS;
  }

  /**
   * Returns whether this claim may be in the lock's queue, where it would block others until it is
   * released or expires.
   */
  public boolean mayBeQueued() {
    return hasJoined || sentAtNanos != NOT_SENT;
  }

  /** Notes that a failed acquire command may nevertheless have put the claim into the queue. */
  public void handleUnknownOutcome() {
    hasJoined = true;
  }

  /**
   * Handles a failure of the outstanding command. A holder retries after any failure until its
   * lease expires.
   */
  public void handleFailure(boolean retriable, long nowNanos) {
    sentAtNanos = NOT_SENT;
    nextSendNanos = nowNanos + RETRY_DELAY_NANOS;
    if (phase != Phase.HELD && !(retriable && initialAcquire.waits())) {
      end();
    }
  }

  /**
   * Handles a notification that this claim is first in the queue. The notification may be stale, so
   * it only triggers an immediate renewal, whose reply grants the lock.
   */
  public void handleFirstInQueue() {
    if (phase == Phase.WAITING) {
      nextSendNanos = 0;
    }
  }

  /**
   * Ends a granted claim for which no caller is waiting, instead of renewing it. A caller may still
   * pick the lock up until the renewal is due.
   */
  public void handleAbandoned(long nowNanos) {
    if (phase == Phase.HELD && nowNanos >= nextSendNanos) {
      end();
    }
  }

  /** Ends the claim for good. Afterwards, the caller sends a release. */
  public void end() {
    phase = Phase.ENDED;
    heldUntilNanos = 0;
  }

  /** Returns the command that removes this claim from the queue after the claim has ended. */
  public Command<LockMachine.Queue, Boolean> releaseCommand() {
    return token == NO_TOKEN
        ? new LockMachine.Withdraw(initialAcquire.claim())
        : new LockMachine.Release(initialAcquire.claim());
  }

  private void endIfLeaseExpired(long nowNanos) {
    if (phase == Phase.HELD && nowNanos >= heldUntilNanos) {
      end();
    }
  }

  /**
   * Returns when {@link #poll} must next be called to send a command or expire the lease, or {@code
   * NEVER}.
   */
  public long nextDeadline() {
    long sendDeadlineNanos =
        sentAtNanos == NOT_SENT && phase != Phase.ENDED ? nextSendNanos : NEVER;
    return phase == Phase.HELD ? Math.min(sendDeadlineNanos, heldUntilNanos) : sendDeadlineNanos;
  }

  public Phase phase() {
    return phase;
  }

  /** Returns the fencing token, or {@link LockMachine#NO_TOKEN} if the lock was never granted. */
  public long token() {
    return token;
  }

  /** Returns when the lease expires, or 0 if the lock is not held. */
  public long heldUntilNanos() {
    return heldUntilNanos;
  }
}
