package io.tidemark.failover.internal.lease;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.SessionConfirmed;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/**
 * Tracks this node's lease (Gray and Cheriton, 1989), which is its time-limited permission to run
 * sharded entities and singletons.
 *
 * <p>An isolated node cannot be told that its entities are moving elsewhere, so it must pause them
 * by itself. The node regularly asks the controller quorum to confirm its session, that is, that it
 * still counts as alive. Each confirmation extends the lease to 90% of the session timeout (the
 * time without heartbeats after which the controller fences a node), measured on the node's own
 * clock from when it sent the request.
 *
 * <p>Invariant: as long as the lease is valid or can be renewed, the check that other nodes make
 * before they take over its entities ({@link EndedSessions}) does not pass. This requires that the
 * clock speeds of any two nodes differ by less than 5%.
 */
public final class SessionLease {
  /** The renewal interval, short enough to allow a second attempt before the lease expires. */
  private static final long RENEWAL_INTERVAL_NANOS = MILLISECONDS.toNanos(400);

  private static final long RETRY_BACKOFF_NANOS = MILLISECONDS.toNanos(100);

  /** The safety margin as a divisor: the lease is a tenth shorter than the session timeout. */
  private static final int SAFETY_MARGIN_DIVISOR = 10;

  /**
   * The number of renewals sent during the longest allowed session timeout of 5 minutes. A response
   * to an older request could only grant a lease that has already expired.
   */
  private static final int MAX_PENDING_RENEWALS = 750;

  private record RenewalRequest(long id, long sentAtNanos) {}

  private final Deque<RenewalRequest> pendingRenewals = new ArrayDeque<>();
  private long lastRequestId;
  private long nextRenewalNanos;
  private long expiryNanos = Long.MIN_VALUE;
  private boolean hasEndedPermanently;

  /**
   * Starts a renewal if one is due, and returns its request ID. The caller must then send a {@code
   * ConfirmSession}.
   *
   * @param nowNanos monotonic time in nanoseconds, not negative
   */
  public OptionalLong startRenewalIfDue(long nowNanos) {
    if (hasEndedPermanently || nowNanos < nextRenewalNanos) {
      return OptionalLong.empty();
    }
    if (pendingRenewals.size() == MAX_PENDING_RENEWALS) {
      pendingRenewals.removeFirst();
    }
    nextRenewalNanos = nowNanos + RENEWAL_INTERVAL_NANOS;
    pendingRenewals.add(new RenewalRequest(++lastRequestId, nowNanos));
    return OptionalLong.of(lastRequestId);
  }

  boolean isLastRenewalUnanswered() {
    return !pendingRenewals.isEmpty() && pendingRenewals.getLast().id() == lastRequestId;
  }

  long nextRenewalNanos() {
    return nextRenewalNanos;
  }

  /** Extends the lease if the controller has confirmed the renewal, and otherwise retries soon. */
  public void handleRenewalResponse(long requestId, ControllerResponse response, long nowNanos) {
    for (RenewalRequest renewal : pendingRenewals) {
      if (renewal.id() == requestId) {
        pendingRenewals.remove(renewal);
        if (response instanceof SessionConfirmed confirmed) {
          renew(renewal.sentAtNanos(), MILLISECONDS.toNanos(confirmed.timeoutMs()));
        } else {
          nextRenewalNanos = Math.min(nextRenewalNanos, nowNanos + RETRY_BACKOFF_NANOS);
        }
        return;
      }
    }
  }

  /**
   * Extends the lease, counting from when the request was sent, because the controller may have
   * received it immediately and responded late.
   */
  private void renew(long sentAtNanos, long timeoutNanos) {
    expiryNanos =
        Math.max(expiryNanos, sentAtNanos + timeoutNanos - timeoutNanos / SAFETY_MARGIN_DIVISOR);
  }

  /** Ends the lease permanently, because other nodes take over. */
  public void end() {
    hasEndedPermanently = true;
  }

  public boolean hasEndedPermanently() {
    return hasEndedPermanently;
  }

  /**
   * Returns when the lease expires unless it is renewed, or a time in the past if there is no
   * lease.
   */
  public long expiryNanos() {
    return hasEndedPermanently ? Long.MIN_VALUE : expiryNanos;
  }

  public boolean isValid(long nowNanos) {
    return nowNanos < expiryNanos();
  }
}
