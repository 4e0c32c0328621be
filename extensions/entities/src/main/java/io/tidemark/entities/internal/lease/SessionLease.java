package io.tidemark.entities.internal.lease;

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
  private static final long RENEW_NANOS = MILLISECONDS.toNanos(400);

  private static final long RETRY_NANOS = MILLISECONDS.toNanos(100);

  /** The safety margin as a divisor: the lease is a tenth shorter than the session timeout. */
  private static final int MARGIN = 10;

  /**
   * The number of renewals sent during the longest allowed session timeout of 5 minutes. A response
   * to an older request could only grant a lease that has already expired.
   */
  private static final int MAX_PENDING_RENEWALS = 750;

  private record RenewalRequest(long id, long at) {}

  private final Deque<RenewalRequest> pendingRenewals = new ArrayDeque<>();
  private long lastId;
  private long dueAt;
  private long endsAt = Long.MIN_VALUE;
  private boolean over;

  /**
   * Starts a renewal if one is due, and returns its request ID. The caller must then send a {@code ConfirmSession}.
   *
   * @param now monotonic time in nanoseconds, not negative
   */
  public OptionalLong due(long now) {
    if (over || now < dueAt) {
      return OptionalLong.empty();
    }
    if (pendingRenewals.size() == MAX_PENDING_RENEWALS) {
      pendingRenewals.removeFirst();
    }
    dueAt = now + RENEW_NANOS;
    pendingRenewals.add(new RenewalRequest(++lastId, now));
    return OptionalLong.of(lastId);
  }

  /** Extends the lease if the controller has confirmed the renewal, and otherwise retries soon. */
  public void answered(long id, ControllerResponse response, long now) {
    for (RenewalRequest renewal : pendingRenewals) {
      if (renewal.id() == id) {
        pendingRenewals.remove(renewal);
        if (response instanceof SessionConfirmed confirmed) {
          renew(renewal.at(), MILLISECONDS.toNanos(confirmed.timeoutMs()));
        } else {
          dueAt = Math.min(dueAt, now + RETRY_NANOS);
        }
        return;
      }
    }
  }

  /** Extends the lease, counting from when the request was sent, because the controller may have received it immediately and responded late. */
  private void renew(long askedAt, long timeoutNanos) {
    endsAt = Math.max(endsAt, askedAt + timeoutNanos - timeoutNanos / MARGIN);
  }

  /** Ends the lease permanently, because other nodes take over. */
  public void end() {
    over = true;
  }

  public boolean isOver() {
    return over;
  }

  /** Returns when the lease expires unless it is renewed, or a time in the past if there is no lease. */
  public long endsAt() {
    return over ? Long.MIN_VALUE : endsAt;
  }

  public boolean isValid(long now) {
    return now < endsAt();
  }
}
