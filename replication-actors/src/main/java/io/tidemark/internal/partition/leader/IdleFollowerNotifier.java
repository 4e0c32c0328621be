package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.protocol.replica.WakeFollowerRequest;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.leader.LeaderCore;
import org.jspecify.annotations.Nullable;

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
  private final long wakeUpDelayNanos;

  private long endOffset;

  public IdleFollowerNotifier(
      LeaderCore leader, InSyncReplicas isr, LogWriter writer, ReplicaSettings settings) {
    this.leader = leader;
    this.isr = isr;
    this.writer = writer;
    this.wakeUpDelayNanos = MILLISECONDS.toNanos(settings.requestTimeoutMs());

    this.endOffset = writer.log().endOffset();
  }

  /**
   * After an append, marks the followers that had the whole log as caught up until now. Otherwise
   * an idle follower's lag would count from its last fetch, which may be minutes old.
   */
  public void handlePersisted(ReplicaStep step) {
    if (writer.log().endOffset() > endOffset) {
      for (int replica : isr.view().state().replicas()) {
        FollowerProgress progress = progressIfInSync(replica);
        if (progress != null && progress.endOffset() == endOffset) {
          progress.markCaughtUpAt(step.now());
        }
      }
      endOffset = writer.log().endOffset();
    }
  }

  /**
   * Returns the progress of an in-sync follower; null for the leader and for out-of-sync followers.
   */
  private @Nullable FollowerProgress progressIfInSync(int replica) {
    return isr.isInMaximalIsr(replica) ? leader.followers().get(replica) : null;
  }

  /** Returns whether no in-sync follower lags, however long ago it has fetched. */
  public boolean areAllCaughtUp() {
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

  /**
   * Returns when to wake an in-sync follower, or {@code NEVER} if it is up to date or its fetch is
   * waiting here.
   */
  private long nextWakeUpNanos(int replica, FollowerProgress progress) {
    boolean isFetchExpected =
        progress.hasFetched()
            && (progress.endOffset() < endOffset || progress.startOffset() < leader.startOffset())
            && !leader.hasDelayedFetchOf(replica);
    return isFetchExpected ? progress.nextWakeUpNanos(wakeUpDelayNanos) : NEVER;
  }

  /** Sends a wake-up request to each in-sync follower whose next fetch is overdue. */
  public void handleTimePassed(ReplicaStep step) {
    for (int replica : isr.view().state().replicas()) {
      FollowerProgress progress = progressIfInSync(replica);
      if (progress != null && step.now() >= nextWakeUpNanos(replica, progress)) {
        progress.recordWakeUp(step.now());
        var wakeUp = new WakeFollowerRequest(isr.view().partition(), leader.epoch());
        step.add(new ReplicaEffect.Send(NO_REQUEST, replica, wakeUp));
      }
    }
  }

  public long nextDeadline() {
    long next = NEVER;
    for (int replica : isr.view().state().replicas()) {
      FollowerProgress progress = progressIfInSync(replica);
      if (progress != null) {
        next = Math.min(next, nextWakeUpNanos(replica, progress));
      }
    }
    return next;
  }
}
