package io.tidemark.recipes.internal;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static io.tidemark.recipes.internal.LockMachine.NO_TOKEN;

import io.tidemark.machine.Command;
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
 * <p>Invariant: before {@link #heldUntil}, the {@link LockMachine} grants the lock to no other
 * claim, provided that clock rates differ by less than a tenth. The exception is an operator's
 * forced release, which passes the lock on after at most 10 seconds ({@link LockMachine#GRACE}),
 * even if an unreachable holder's lease lasts longer.
 */
public final class LockClaim {
  /** The send time while no command is outstanding. */
private static final long NOT_SENT = Long.MAX_VALUE;

  private static final long RETRY_NANOS = MILLISECONDS.toNanos(100);

  /**
   * The longest interval between a holder's renewals, so that a reachable holder learns of a forced
   * release before the lock passes on.
   */
  private static final long MAX_RENEW_NANOS = LockMachine.GRACE.toNanos() / 2;

  /**
   * The holder gives up one tenth of the time to live early, to allow for differing clock rates.
   */
  private static final int MARGIN = 10;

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

  private final Acquire first;
  private final long renewNanos;
  private Phase phase = Phase.WAITING;
  private long token = NO_TOKEN;
  private long heldUntil;
  private long dueAt;
  private int lateGrants;

  /** Whether an earlier acquire command may have put this claim into the lock's queue. */
  private boolean hasJoined;

  /** When the outstanding command was sent. There is at most one. */
  private long sentAt = NOT_SENT;

  public LockClaim(Acquire first, long renewNanos) {
    this.first = first;
    this.renewNanos = renewNanos;
  }

  /** Returns the command to send now, if any. Call it after each input, and at {@link #nextAt}. */
  public Optional<Acquire> poll(long now) {
    expire(now);
    if (phase == Phase.ENDED || sentAt != NOT_SENT || now < dueAt) {
      return Optional.empty();
    }
    sentAt = now;
    dueAt = now + renewNanos;
    return Optional.of(
        phase == Phase.WAITING ? first : new Acquire(first.claim(), first.timeToLiveMs(), false));
  }

  /**
   * Handles the reply to the outstanding acquire command.
   *
   * @param replied the fencing token, or {@link LockMachine#NO_TOKEN} or {@link LockMachine#REJECTED}
   */
  public void answered(long replied, long now) {
    long timeToLive = MILLISECONDS.toNanos(first.timeToLiveMs());
    // The lease counts from when the command was sent, because the lock's expiry timer may have
    // started right then, however late the reply arrived.
    long until = sentAt + timeToLive - timeToLive / MARGIN;
    sentAt = NOT_SENT;
    if (replied == LockMachine.REJECTED) {
      end();
      return;
    }
    hasJoined |= first.waits() || replied != NO_TOKEN;
    expire(now);
    if (phase == Phase.ENDED) {
      return;
    }
    if (replied != NO_TOKEN && now < until && (phase == Phase.WAITING || replied == token)) {
      phase = Phase.HELD;
      token = replied;
      heldUntil = until;
      dueAt = Math.min(dueAt, now + MAX_RENEW_NANOS);
    } else if (phase == Phase.HELD) {
// The lock was lost. Even if it was granted again, another claim may have held it in between.
      end();
    } else if (!first.waits()) {
      if (replied != NO_TOKEN) { lateGrants++; }
      if (replied == NO_TOKEN || isTooSlow()) {
        end();
      }
    }
  }

  /** Returns whether the claim has given up because its grants had expired by the time they arrived. */
  public boolean isTooSlow() {
    return lateGrants == MAX_LATE_GRANTS;
  }

  /**
   * Returns whether this claim may be in the lock's queue, where it would block others until it is
   * released or expires.
   */
  public boolean mayBeQueued() {
    return hasJoined || sentAt != NOT_SENT;
  }

  /** Notes that a failed acquire command may nevertheless have put the claim into the queue. */
  public void outcomeUnknown() {
    hasJoined = true;
  }

  

  /**
   * Handles a failure of the outstanding command. A holder retries after any failure until its
   * lease expires.
   */
  public void failed(boolean retriable, long now) {
    sentAt = NOT_SENT;
    dueAt = now + RETRY_NANOS;
    if (phase != Phase.HELD && !(retriable && first.waits())) {
      end();
    }
  }

  /**
   * Handles a notification that this claim is first in the queue. The notification may be stale, so
   * it only triggers an immediate renewal, whose reply grants the lock.
   */
  public void seenFirst() {
    if (phase == Phase.WAITING) {
      dueAt = 0;
    }
  }

  /** Ends a granted claim for which no caller is waiting, instead of renewing it. A caller may still pick the lock up until the renewal is due. */
  public void abandoned(long now) {
    if (phase == Phase.HELD && now >= dueAt) {
      end();
    }
  }

  /** Ends the claim for good. Afterwards, the caller sends a release. */
  public void end() {
    phase = Phase.ENDED;
    heldUntil = 0;
  }

  /** Returns the command that removes this claim from the queue after the claim has ended. */
  public Command<LockMachine.Queue, Boolean> release() {
    return token == NO_TOKEN
        ? new LockMachine.Withdraw(first.claim())
        : new LockMachine.Release(first.claim());
  }

  private void expire(long now) {
    if (phase == Phase.HELD && now >= heldUntil) {
      end();
    }
  }

  /** Returns when {@link #poll} must next be called to send a command or expire the lease, or {@code NEVER}. */
  public long nextAt() {
    long sendAt = sentAt == NOT_SENT && phase != Phase.ENDED ? dueAt : NEVER;
    return phase == Phase.HELD ? Math.min(sendAt, heldUntil) : sendAt;
  }

  public Phase phase() {
    return phase;
  }

  /** Returns the fencing token, or {@link LockMachine#NO_TOKEN} if the lock was never granted. */
  public long token() {
    return token;
  }

  /** Returns when the lease expires, or 0 if the lock is not held. */
  public long heldUntil() {
    return heldUntil;
  }
}
