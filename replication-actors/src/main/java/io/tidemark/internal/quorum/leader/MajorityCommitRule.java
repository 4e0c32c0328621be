package io.tidemark.internal.quorum.leader;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.replication.leader.CommitRule;
import io.tidemark.internal.replication.leader.FollowerProgress;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Decides, on the controller quorum's leader, which records of the metadata log are committed:
 * those that a majority of the voters has flushed to disk. The leader counts towards that majority
 * only for records that it has flushed itself.
 *
 * <p>Invariant: records count as committed only together with a record of the leader's own epoch.
 * Until then, a later leader could overwrite records of older epochs even though a majority has
 * them (Raft §5.4.2, figure 8).
 */
public final class MajorityCommitRule implements CommitRule {
  private final int self;
  private final Supplier<VoterSet> voters;
  private final long epochStartOffset;

  public MajorityCommitRule(int self, Supplier<VoterSet> voters, long epochStartOffset) {
    this.self = self;
    this.voters = voters;
    this.epochStartOffset = epochStartOffset;
  }

  @Override
  public long committedOffset(
      long endOffset, Map<Integer, FollowerProgress> followers, long nowNanos) {
    long[] flushedOffsets =
        voters.get().list().stream()
            .mapToLong(voter -> flushedOffsetOf(voter, endOffset, followers))
            .sorted()
            .toArray();
    long committed =
        flushedOffsets.length == 0
            ? NONE
            : flushedOffsets[flushedOffsets.length - voters.get().majority()];
    return committed > epochStartOffset ? committed : NONE;
  }

  /**
   * Returns the offset up to which a voter has flushed the log, or −1 if it has not fetched with
   * the data directory that the voter set names.
   */
  private long flushedOffsetOf(
      Voter voter, long endOffset, Map<Integer, FollowerProgress> followers) {
    if (voter.id() == self) {
      return endOffset;
    }
    FollowerProgress progress = followers.get(voter.id());
    return progress != null && voter.directoryId().equals(progress.directoryId())
        ? progress.endOffset()
        : FollowerProgress.UNKNOWN;
  }
}
