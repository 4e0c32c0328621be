package io.tidemark.internal.replica.leader;

import io.tidemark.internal.protocol.replica.WakeFollowerRequest;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.leader.LeaderCore;

/**
 * Lets a partition's leader prompt an in-sync follower that is behind but has stopped fetching.
 *
 * <p>To keep idle partitions cheap, a follower's fetch may wait at the leader for minutes. If that
 * fetch or its response is lost, the follower would not notice for just as long, and new records
 * could not be committed. The leader therefore sends it a wake-up request.
 *
 * <p>Invariants: no wake-up is scheduled while all in-sync followers are up to date. Only fetches
 * acknowledge records, so a lost wake-up causes a delay but no data loss.
 */
public final class IdleFollowerNotifier {
  /** The request ID of wake-ups. No other request uses it, so their responses are ignored. */
  private static final long NO_REQUEST = -1;

  private final LeaderCore leader;
  private final InSyncReplicas isr;
  private final LogWriter writer;
  private final long silenceNanos;

  private long endOffset;

  public IdleFollowerNotifier(
      LeaderCore leader, InSyncReplicas isr, LogWriter writer, ReplicaSettings settings) {
    this.leader = leader;
    this.isr = isr;
    this.writer = writer;
    this.silenceNanos = settings.requestTimeoutMs() * ReplicaSettings.NANOS_PER_MS;

    this.endOffset = writer.log().endOffset();
  }

  /**
   * After an append, marks the followers that had the whole log as caught up until now. Otherwise
   * an idle follower's lag would count from its last fetch, which may be minutes old.
   */
  public void persisted(ReplicaStep step) {
    if (writer.log().endOffset() > endOffset) {
      for (int replica : isr.view().state().replicas()) {
        FollowerProgress progress = inSync(replica);
        if (progress != null && progress.endOffset() == endOffset) {
          progress.caughtUpAt(step.now());
        }
      }
      endOffset = writer.log().endOffset();
    }
  }

  /**
   * Returns the progress of an in-sync follower; null for the leader and for out-of-sync followers.
   */
  private FollowerProgress inSync(int replica) {
    return isr.isInMaximalIsr(replica) ? leader.followers().get(replica) : null;
  }

  /** Returns whether no in-sync follower lags, however long ago it has fetched. */
  public boolean allAreAtTheEnd() {
    for (int replica : isr.view().state().replicas()) {
      FollowerProgress progress = leader.followers().get(replica);
      if (replica != leader.self()
          && isr.contains(replica)
          && (progress == null || progress.endOffset() != endOffset)) {
        return false;
      }
    }
    return true;
  }

  private long wakeUpAt(int replica) {
    FollowerProgress progress = inSync(replica);
    boolean isMissed =
        progress != null
            && progress.hasFetched()
            && (progress.endOffset() < endOffset || progress.startOffset() < leader.startOffset())
            && !leader.holdsFetchOf(replica);
    return isMissed ? progress.wakeUpAt(silenceNanos) : Long.MAX_VALUE;
  }

  public void timePassed(ReplicaStep step) {
    for (int replica : isr.view().state().replicas()) {
      if (step.now() >= wakeUpAt(replica)) {
        leader.followers().get(replica).woken(step.now());
        var wakeUp = new WakeFollowerRequest(isr.view().partition(), leader.epoch());
        step.add(new ReplicaEffect.Send(NO_REQUEST, replica, wakeUp));
      }
    }
  }

  public long nextDeadline() {
    long next = Long.MAX_VALUE;
    for (int replica : isr.view().state().replicas()) {
      next = Math.min(next, wakeUpAt(replica));
    }
    return next;
  }
}
