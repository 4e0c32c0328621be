package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.fetch;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.preVoteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.LoneMember.voteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.voteRejectedBy;
import static io.tidemark.internal.quorum.LoneMember.votedFor;
import static io.tidemark.internal.quorum.VoteRequestBuilder.candidate;

import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumSettings;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Scenarios without assertions, which only the production checks can fail. {@code ProtocolBugsTest}
 * runs them again with deliberate bugs.
 */
class UncheckedQuorumScenariosTest {
  private static final int EPOCH = 2;
  private static final int LOG_END = 5;
  private static final int PEER = 2;
  private static final int OTHER_PEER = 3;

  private final LoneMember member =
      LoneMember.restartedWith(
          votedFor(EPOCH, PEER), records(EPOCH, /* from= */ 0, LOG_END, /* highWatermark= */ 0));

  @Test
  void competing_candidates_cause_no_violation() {
    requestVote(OTHER_PEER, EPOCH, EPOCH, LOG_END);
    requestVote(OTHER_PEER, EPOCH + 1, EPOCH, LOG_END);
    requestVote(PEER, EPOCH + 1, EPOCH, LOG_END);
  }

  @Test
  void outdated_candidates_cause_no_violation() {
    requestVote(PEER, EPOCH + 1, EPOCH, LOG_END - 1);
    requestVote(PEER, EPOCH + 2, EPOCH - 1, LOG_END + 1);
    requestVote(PEER, EPOCH, EPOCH, LOG_END);
  }

  @Test
  void winning_an_election_with_uncommitted_records_causes_no_violation() {
    becomeCandidate();
    member.handle(voteGrantedBy(PEER, EPOCH));
    member.handle(voteRejectedBy(OTHER_PEER, EPOCH + 1));
    member.handle(voteGrantedBy(PEER, EPOCH + 1));

    member.handle(new QuorumInput.RequestReceived(1, fetchBy(PEER, EPOCH + 1, LOG_END, EPOCH)));
    member.handle(
        new QuorumInput.RequestReceived(
            2, fetch(OTHER_PEER, new UUID(9, 9), EPOCH + 1, LOG_END + 1, EPOCH + 1)));
  }

  @Test
  void a_leader_whose_disk_lost_committed_records_causes_no_violation() {
    LoneMember follower =
        LoneMember.restartedWith(
            knewLeader(EPOCH + 1, PEER),
            records(EPOCH, /* from= */ 0, LOG_END, /* highWatermark= */ LOG_END));
    long requestId = follower.sentRequests(FetchRequest.class).get(0).requestId();

    follower.handle(
        new QuorumInput.ResponseReceived(
            requestId,
            FetchResponse.of(/* highWatermark= */ 0, /* logStartOffset= */ 0, PEER, EPOCH + 1)
                .divergingAt(EPOCH, 0)));
  }

  @Test
  void followers_that_flush_the_first_record_before_the_leader_cause_no_violation() {
    becomeCandidate();
    member.flushesAtOnce = false;
    member.handle(voteGrantedBy(PEER, EPOCH + 1));
    // Only the election's result and the start of the epoch become durable.
    member.flush().flush();

    for (int peer : List.of(PEER, OTHER_PEER)) {
      member.handle(
          new QuorumInput.RequestReceived(peer, fetchBy(peer, EPOCH + 1, LOG_END + 1, EPOCH + 1)));
    }

    member.onlyEffect(QuorumEffect.HighWatermarkMoved.class);
  }

  private void becomeCandidate() {
    member.advanceMs(2L * QuorumSettings.DEFAULT.electionTimeoutMs());
    member.handle(preVoteGrantedBy(PEER, EPOCH));
  }

  private void requestVote(int candidate, int epoch, int lastEpoch, long endOffset) {
    member.handle(
        new QuorumInput.VoteRequestReceived(
            1,
            candidate(candidate)
                .inEpoch(epoch)
                .lastEpoch(lastEpoch)
                .endOffset(endOffset)
                .voteRequest()));
  }
}
