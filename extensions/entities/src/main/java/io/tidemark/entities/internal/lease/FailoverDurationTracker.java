package io.tidemark.entities.internal.lease;

import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long a failed node's entities were unavailable, for a log message, the metrics and
 * the dashboard.
 *
 * <p>The downtime runs from the estimated moment of the failure until Akka removes the node from
 * the cluster. The controller quorum's revocation of the node's lease and Akka's removal can arrive
 * in either order, so a failover is reported once both are known. A node that leaves gracefully is
 * not reported. Times are monotonic nanoseconds.
 */
public final class FailoverDurationTracker {
  private static final int MAX_OPEN = 1_000;
  private static final long NOT_YET = Long.MAX_VALUE;

  /** A failover that is complete. */
  public record Measured(RegisteredBroker broker, int controllerId, long downtimeNanos) {
    /** Returns whether the node was removed because the controller or another node stopped hearing from it, rather than because its process exited. */
    public boolean silent() {
      return broker.fenced() ? broker.expired() : broker.revoked();
    }
  }

  private static final class Failure {
    private long failedAt = NOT_YET;
    private long removedAt = NOT_YET;
    private boolean left;
    private @Nullable RegisteredBroker fenced;
    private int controllerId;
  }

  private final long sessionNanos;
  private final Map<Integer, RegisteredBroker> brokers = new HashMap<>();

  /** The failures that have not been reported yet, by actor system UID, oldest first. */
  private final Map<Long, Failure> open = new LinkedHashMap<>();

  private int controllerId = -1;
  private long confirmedAt;

  /**
   * The last change of the active controller, as this node saw it.
   *
   * @param replaced the broker ID of the previous controller
   * @param from when the previous controller last renewed this node's lease
   * @param to when the new controller first renewed it
   */
  private record Election(int replaced, long from, long to) {
static final Election NONE = new Election(/* previousControllerId= */ -1, /* startNanos= */ 0, /* endNanos= */ 0);
}

  private Election election = Election.NONE;

  public FailoverDurationTracker(long sessionNanos) {
    this.sessionNanos = sessionNanos;
  }

  /** Records that the controller with this broker ID has renewed this node's lease. */
  public void confirmed(int controller, long now) {
    if (controller != controllerId) {
      election = new Election(controllerId, confirmedAt, now);
    }
    controllerId = controller;
    confirmedAt = now;
  }

  /** Compares the brokers with the previous metadata, and records which of them have failed or returned. */
  public void metadataChanged(Collection<RegisteredBroker> newer, int controller, long now) {
    for (RegisteredBroker broker : newer) {
      RegisteredBroker before = brokers.put(broker.id(), broker);
      if (before == null || before.revoked()) {
        continue;
      }
      if (!before.incarnation().equals(broker.incarnation())) {
        fenced(before, controller, now);
      } else if (broker.revoked()) {
        boolean timedOut = broker.fenced() && broker.expired();
        fenced(broker, controller, timedOut ? silentSince(broker, now) : now);
      } else if (broker.isSuspected() && !before.fenced()) {
        failureOf(FailoverCore.uidOf(broker.incarnation())).failedAt = now;
      } else if (before.fenced() && !broker.fenced()) {
        // The broker has returned, so a later failure does not count from this one.
        open.computeIfPresent(
            FailoverCore.uidOf(broker.incarnation()), (uid, it) -> it.left ? it : null);
      }
    }
  }

  /**
   * Estimates when a broker stopped responding, which is normally one session timeout ago. If the
   * broker was the controller, its timeout began only after the election, so the time of its last
   * response is used instead.
   */
  private long silentSince(RegisteredBroker broker, long now) {
    boolean wasReplaced =
        election.replaced() == broker.id() && now - election.to() < sessionNanos * 3 / 2;
    return wasReplaced ? election.from() : now - sessionNanos;
  }

  /** Records that a broker has lost its lease permanently, and keeps the earliest estimate of when it failed. */
  private void fenced(RegisteredBroker broker, int controller, long failedAt) {
    Failure failure = failureOf(FailoverCore.uidOf(broker.incarnation()));
    failure.fenced = broker;
    failure.controllerId = controller;
    failure.failedAt = Math.min(failure.failedAt, failedAt);
  }

  /** Records that a member leaves gracefully, so that its exit does not count as a failure. */
  public void left(long uid) {
    failureOf(uid).left = true;
  }

  /** Records that Akka has removed a member from the cluster, which ends the downtime of its entities. */
  public void removed(long uid, long now) {
    failureOf(uid).removedAt = now;
  }

  /** Removes and returns the failovers whose measurement is complete. */
  public List<Measured> takeComplete() {
    List<Measured> complete = new ArrayList<>();
    for (var all = open.values().iterator(); all.hasNext(); ) {
      Failure failure = all.next();
      if (failure.fenced != null && failure.removedAt != NOT_YET) {
        all.remove();
        long downtime = Math.max(0, failure.removedAt - failure.failedAt);
        if (!failure.left) {
          complete.add(new Measured(failure.fenced, failure.controllerId, downtime));
        }
      }
    }
    return complete;
  }

  /** Returns what is known about a member's failure, and creates the entry if necessary. If too many failures are unreported, the oldest is forgotten. */
  private Failure failureOf(long uid) {
    if (open.size() > MAX_OPEN) {
      open.remove(open.keySet().iterator().next());
    }
    return open.computeIfAbsent(uid, it -> new Failure());
  }
}
