package io.tidemark.failover.internal.lease;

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
  private static final int MAX_UNREPORTED_FAILURES = 1_000;
  private static final long NOT_YET = Long.MAX_VALUE;

  /** A failover that is complete. */
  public record CompletedFailover(RegisteredBroker broker, int controllerId, long downtimeNanos) {
    /**
     * Returns whether the node was removed because the controller or another node stopped hearing
     * from it, rather than because its process exited.
     */
    public boolean wasUnresponsive() {
      return broker.fenced() ? broker.expired() : broker.revoked();
    }
  }

  private static final class Failure {
    private long failedAtNanos = NOT_YET;
    private long removedAtNanos = NOT_YET;
    private boolean hasLeftGracefully;
    private @Nullable RegisteredBroker broker;
    private int controllerId;
  }

  private final long sessionTimeoutNanos;
  private final Map<Integer, RegisteredBroker> brokers = new HashMap<>();

  /** The failures that have not been reported yet, by actor system UID, oldest first. */
  private final Map<Long, Failure> unreportedFailures = new LinkedHashMap<>();

  private int controllerId = -1;
  private long lastRenewalNanos;

  /**
   * The last change of the active controller, as this node saw it.
   *
   * @param previousControllerId the broker ID of the previous controller
   * @param startNanos when the previous controller last renewed this node's lease
   * @param endNanos when the new controller first renewed it
   */
  private record Election(int previousControllerId, long startNanos, long endNanos) {
    static final Election NONE =
        new Election(/* previousControllerId= */ -1, /* startNanos= */ 0, /* endNanos= */ 0);
  }

  private Election lastElection = Election.NONE;

  public FailoverDurationTracker(long sessionTimeoutNanos) {
    this.sessionTimeoutNanos = sessionTimeoutNanos;
  }

  /** Records that the controller with this broker ID has renewed this node's lease. */
  public void recordLeaseRenewal(int activeControllerId, long nowNanos) {
    if (activeControllerId != controllerId) {
      lastElection = new Election(controllerId, lastRenewalNanos, nowNanos);
    }
    controllerId = activeControllerId;
    lastRenewalNanos = nowNanos;
  }

  /**
   * Compares the brokers with the previous metadata, and records which of them have failed or
   * returned.
   */
  public void applyMetadata(
      Collection<RegisteredBroker> currentBrokers, int activeControllerId, long nowNanos) {
    for (RegisteredBroker broker : currentBrokers) {
      RegisteredBroker previous = brokers.put(broker.id(), broker);
      if (previous == null || previous.revoked()) {
        continue;
      }
      if (!previous.incarnation().equals(broker.incarnation())) {
        recordLeaseEnd(previous, activeControllerId, nowNanos);
      } else if (broker.revoked()) {
        boolean timedOut = broker.fenced() && broker.expired();
        recordLeaseEnd(
            broker,
            activeControllerId,
            timedOut ? estimateFailureTimeNanos(broker, nowNanos) : nowNanos);
      } else if (broker.fenced() && !previous.fenced()) {
        // The revocation can follow much later, for example if the broker is still starting.
        failureOf(FailoverCore.uidOf(broker.incarnation())).failedAtNanos =
            broker.expired() ? estimateFailureTimeNanos(broker, nowNanos) : nowNanos;
      } else if (previous.fenced() && !broker.fenced()) {
        // The broker has returned, so a later failure does not count from this one.
        unreportedFailures.computeIfPresent(
            FailoverCore.uidOf(broker.incarnation()),
            (uid, it) -> it.hasLeftGracefully ? it : null);
      }
    }
  }

  /**
   * Estimates when a broker stopped responding, which is normally one session timeout ago. If the
   * broker was the controller, its timeout began only after the election, so the time of its last
   * response is used instead.
   */
  private long estimateFailureTimeNanos(RegisteredBroker broker, long nowNanos) {
    boolean wasReplaced =
        lastElection.previousControllerId() == broker.id()
            && nowNanos - lastElection.endNanos() < sessionTimeoutNanos * 3 / 2;
    return wasReplaced ? lastElection.startNanos() : nowNanos - sessionTimeoutNanos;
  }

  /**
   * Records that a broker has lost its lease permanently, and keeps the earliest estimate of when
   * it failed.
   */
  private void recordLeaseEnd(RegisteredBroker broker, int activeControllerId, long failedAtNanos) {
    Failure failure = failureOf(FailoverCore.uidOf(broker.incarnation()));
    failure.broker = broker;
    failure.controllerId = activeControllerId;
    failure.failedAtNanos = Math.min(failure.failedAtNanos, failedAtNanos);
  }

  /** Records that a member leaves gracefully, so that its exit does not count as a failure. */
  public void recordGracefulLeave(long uid) {
    failureOf(uid).hasLeftGracefully = true;
  }

  /**
   * Records that Akka has removed a member from the cluster, which ends the downtime of its
   * entities.
   */
  public void recordRemoval(long uid, long nowNanos) {
    failureOf(uid).removedAtNanos = nowNanos;
  }

  /** Removes and returns the failovers whose measurement is complete. */
  public List<CompletedFailover> drainCompleted() {
    List<CompletedFailover> complete = new ArrayList<>();
    for (var iterator = unreportedFailures.values().iterator(); iterator.hasNext(); ) {
      Failure failure = iterator.next();
      if (failure.broker != null && failure.removedAtNanos != NOT_YET) {
        iterator.remove();
        long downtimeNanos = Math.max(0, failure.removedAtNanos - failure.failedAtNanos);
        if (!failure.hasLeftGracefully) {
          complete.add(new CompletedFailover(failure.broker, failure.controllerId, downtimeNanos));
        }
      }
    }
    return complete;
  }

  /**
   * Returns what is known about a member's failure, and creates the entry if necessary. If too many
   * failures are unreported, the oldest is forgotten.
   */
  private Failure failureOf(long uid) {
    if (unreportedFailures.size() > MAX_UNREPORTED_FAILURES) {
      unreportedFailures.remove(unreportedFailures.keySet().iterator().next());
    }
    return unreportedFailures.computeIfAbsent(uid, it -> new Failure());
  }
}
