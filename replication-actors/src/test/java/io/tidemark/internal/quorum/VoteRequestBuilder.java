package io.tidemark.internal.quorum;

import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import java.util.UUID;

/**
 * Builds the vote requests that a candidate sends to a {@link LoneMember}. By default, the
 * candidate's log is empty, and the request names the member's original directory.
 */
public final class VoteRequestBuilder {
  private static final int VOTER = 1;

  private final int candidateId;
  private int epoch;
  private int lastEpoch = -1;
  private long endOffset;
  private UUID voterDirectory = LoneMember.directory(VOTER);

  private VoteRequestBuilder(int candidateId) {
    this.candidateId = candidateId;
  }

  public static VoteRequestBuilder candidate(int id) {
    return new VoteRequestBuilder(id);
  }

  public VoteRequestBuilder inEpoch(int value) {
    epoch = value;
    return this;
  }

  /** Sets the epoch of the last record in the candidate's log. */
  public VoteRequestBuilder lastEpoch(int value) {
    lastEpoch = value;
    return this;
  }

  /** Sets the candidate's log end offset. */
  public VoteRequestBuilder endOffset(long value) {
    endOffset = value;
    return this;
  }

  public VoteRequestBuilder toDirectory(UUID value) {
    voterDirectory = value;
    return this;
  }

  public VoteRequest voteRequest() {
    return build(/* preVote= */ false);
  }

  public VoteRequest preVoteRequest() {
    return build(/* preVote= */ true);
  }

  private VoteRequest build(boolean preVote) {
    return new VoteRequest(
        epoch,
        candidateId,
        LoneMember.directory(candidateId),
        VOTER,
        voterDirectory,
        lastEpoch,
        endOffset,
        preVote);
  }
}
