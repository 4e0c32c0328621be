package io.tidemark.internal.quorum;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.SnapshotTaken;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.replication.LogWriter;
import java.util.List;

/**
 * Keeps a node's copy of the metadata log from growing without bound (KIP-630). Whenever the log
 * has grown by the configured number of bytes, it requests a snapshot of the metadata, stores it,
 * and drops the records that the previous snapshot already covered.
 */
final class SnapshotScheduler {
  private final long intervalBytes;
  private final RoleTransitions roles;

  /**
   * The total number of appended bytes at which the next snapshot is due, or −1 until the log is
   * recovered.
   */
  private long nextSnapshotAtBytes = -1;

  SnapshotScheduler(long intervalBytes, RoleTransitions roles) {
    this.intervalBytes = intervalBytes;
    this.roles = roles;
  }

  /**
   * Requests a snapshot of the metadata if the log has grown enough since the last one. Call this
   * after the log's recovery and after each change.
   */
  void maybeRequestSnapshot(QuorumStep step) {
    LogWriter writer = roles.voteStore.writer();
    LogState log = writer.log();
    if (nextSnapshotAtBytes < 0) {
      nextSnapshotAtBytes = log.deadBytes() + intervalBytes;
    } else if (log.appendedBytes() >= nextSnapshotAtBytes && mayWrite()) {
      nextSnapshotAtBytes = log.appendedBytes() + intervalBytes;
      step.add(new QuorumEffect.TakeSnapshot());
    }
  }

  /**
   * Returns whether a snapshot can be written now. A leader's log only grows, so the snapshot can
   * wait behind the write in flight; under load there is always one. A follower may be about to
   * replace its log.
   */
  private boolean mayWrite() {
    return roles.leaderRole() != null || !roles.voteStore.writer().isBusy();
  }

  /**
   * Stores a snapshot of committed records. Keeps the records since the previous snapshot, so that
   * members that are a little behind need no snapshot. If the snapshot cannot be stored now, it is
   * dropped, and the next one replaces it.
   */
  void storeSnapshot(QuorumInput.SnapshotCreated created, QuorumStep step) {
    LogWriter writer = roles.voteStore.writer();
    LogState log = writer.log();
    long endOffset = created.endOffset();
    boolean isNewer = endOffset > log.snapshot().endOffset() && endOffset > log.startOffset();
    // The log keeps the voters only from the latest committed change on. A snapshot that ends
    // before that change gets no voters, and is dropped.
    List<Voter> voters = log.quorum().voterSets().votersBefore(endOffset);
    if (!isNewer
        || endOffset > roles.highWatermark()
        || endOffset > log.endOffset()
        || voters.isEmpty()
        || !mayWrite()) {
      return;
    }
    QuorumLogSnapshot snapshot =
        new QuorumLogSnapshot(
            endOffset, log.epochs().epochAt(endOffset - 1), voters, created.content());
    long newStartOffset = Math.max(log.startOffset(), log.snapshot().endOffset());
    step.replicate(out -> writer.write(new SnapshotTaken(snapshot, newStartOffset), out));
  }
}
