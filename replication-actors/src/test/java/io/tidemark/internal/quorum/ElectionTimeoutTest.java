package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.VOTERS;
import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.preVoteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.LoneMember.voteGrantedBy;
import static io.tidemark.internal.quorum.QuorumFixtures.EPOCH;
import static io.tidemark.internal.quorum.QuorumFixtures.LEADER;
import static io.tidemark.internal.quorum.QuorumFixtures.NO_LEADER;
import static io.tidemark.internal.quorum.QuorumFixtures.TOKEN;
import static io.tidemark.internal.quorum.QuorumFixtures.acknowledgedBy;
import static io.tidemark.internal.quorum.QuorumFixtures.activeLeader;
import static io.tidemark.internal.quorum.QuorumFixtures.appendOneRecord;
import static io.tidemark.internal.quorum.QuorumFixtures.committedVoters;
import static io.tidemark.internal.quorum.QuorumFixtures.follower;
import static io.tidemark.internal.quorum.QuorumFixtures.requestsVotes;
import static io.tidemark.internal.quorum.VoteRequestBuilder.candidate;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.protocol.controller.QuorumMessage.EndQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.quorum.model.QuorumInput.EndEpochReceived;
import io.tidemark.internal.quorum.model.QuorumInput.ResignRequested;
import io.tidemark.internal.quorum.model.QuorumInput.VoteRequestReceived;
import io.tidemark.internal.quorum.model.QuorumStep;
import io.tidemark.internal.quorum.model.VoterSet;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests when a voter stands for election, and how long a leader waits for a majority. The election
 * timeout is between 500 and 1,000 ms, and a leader normally resigns after 1,500 ms without
 * fetches.
 */
class ElectionTimeoutTest {
  private static LoneMember voterWithOneRecord() {
    return LoneMember.restartedWith(
        records(/* epoch= */ 1, /* from= */ 0, /* count= */ 1, /* highWatermark= */ 0));
  }

  @Test
  void a_restarted_voter_waits_for_the_election_timeout_before_it_requests_votes() {
    LoneMember member = LoneMember.restartedWith();

    assertFalse(requestsVotes(member.advanceMs(499)));
    assertTrue(requestsVotes(member.advanceMs(501)));
  }

  @Test
  void a_candidate_with_a_shorter_log_does_not_postpone_the_election_timeout() {
    LoneMember member = voterWithOneRecord();
    long deadline = member.core.nextDeadline(0);

    member.advanceMs(499).requestVote(candidate(2).inEpoch(2).voteRequest());

    assertEquals(deadline, member.core.nextDeadline(MILLISECONDS.toNanos(499)));
  }

  @Test
  void granting_a_vote_restarts_the_election_timeout() {
    LoneMember member = voterWithOneRecord().advanceMs(499);

    member.requestVote(candidate(2).inEpoch(2).lastEpoch(1).endOffset(1).voteRequest());

    assertFalse(requestsVotes(member.advanceMs(499)));
  }

  @Test
  void the_second_successor_of_a_resigned_leader_waits_for_half_an_election_timeout() {
    var resignation =
        new EndQuorumEpoch(EPOCH, LEADER, directory(1), List.of(2, 1), ResignationCause.SHUTDOWN);
    LoneMember member = follower().handle(new EndEpochReceived(resignation));

    assertFalse(requestsVotes(member.advanceMs(249)));
    assertTrue(requestsVotes(member.advanceMs(1)));
  }

  @Test
  void the_resignation_of_another_voter_does_not_make_a_follower_suspect_its_leader() {
    var resignation =
        new EndQuorumEpoch(
            EPOCH, /* leaderId= */ 2, directory(1), List.of(1), ResignationCause.SHUTDOWN);

    LoneMember member = follower().handle(new EndEpochReceived(resignation));

    assertFalse(requestsVotes(member.advanceMs(1)));
  }

  @Test
  void a_slow_disk_extends_the_election_timeout_by_three_writes() {
    LoneMember member = LoneMember.restartedWith();
    member.flushesAtOnce = false;
    for (int epoch = 1; epoch <= 3; epoch++) {
      member.handle(new VoteRequestReceived(TOKEN, candidate(2).inEpoch(epoch).voteRequest()));
      member.advanceMs(1_000).flush();
    }

    assertFalse(requestsVotes(member.advanceMs(3_499)));
    assertTrue(requestsVotes(member.advanceMs(501)));
  }

  @Test
  void a_slow_disk_extends_the_wait_of_a_leader_for_its_majority_by_three_writes() {
    LoneMember leader = activeLeader();
    leader.flushesAtOnce = false;
    leader.handle(appendOneRecord()).advanceMs(100).flush();
    leader.handle(appendOneRecord()).advanceMs(100).flush();
    leader.handle(acknowledgedBy(2, /* offset= */ 3));

    assertTrue(leader.advanceMs(1_799).core.isLeader());
    assertFalse(leader.advanceMs(1).core.isLeader());
  }

  @Test
  void a_vote_that_arrives_during_the_next_election_makes_the_winner_wait_longer_for_fetches() {
    LoneMember member = LoneMember.restartedWith();
    member.advanceMs(1_000).handle(preVoteGrantedBy(2, /* epoch= */ 0));
    member.advanceMs(1_000).handle(preVoteGrantedBy(2, /* epoch= */ 1));

    member.handle(voteGrantedBy(2, /* epoch= */ 1)).handle(voteGrantedBy(2, /* epoch= */ 2));

    assertEquals(1, member.advanceMs(2_499).core.leaderId());
    assertEquals(NO_LEADER, member.advanceMs(1).core.leaderId());
  }

  @Test
  void a_member_that_is_shutting_down_withdraws_when_its_election_times_out() {
    LoneMember member = LoneMember.restartedWith().advanceMs(1_000);

    member.handle(new ResignRequested()).advanceMs(1_000);

    assertFalse(requestsVotes(member.handle(preVoteGrantedBy(2, /* epoch= */ 0))));
    assertEquals(0, member.core.epoch());
  }

  @Test
  void a_voter_in_the_highest_possible_epoch_does_not_stand_for_election() {
    LoneMember member =
        LoneMember.restartedWith(
            records(Integer.MAX_VALUE, /* from= */ 0, /* count= */ 1, /* highWatermark= */ 0));

    assertFalse(requestsVotes(member.advanceMs(1_000)));
  }

  @ParameterizedTest
  @CsvSource({"1, 0, 99", "2, 100, 199", "3, 200, 299", "4, 300, 399"})
  void each_of_three_voters_has_its_own_slot_for_an_election_and_other_members_come_last(
      int id, long earliest, long latest) {
    for (int seed = 0; seed < 10; seed++) {
      long delay =
          new VoterSet(VOTERS)
              .electionDelayNanos(id, /* rangeNanos= */ 300, new QuorumStep(/* now= */ 0, seed));

      assertThat(delay).isBetween(earliest, latest);
    }
  }

  @Test
  void the_random_delays_of_a_seed_follow_the_split_mix_64_sequence_of_the_jdk() {
    long seed = 42;
    long bound = SECONDS.toNanos(1);
    var step = new QuorumStep(/* now= */ 0, seed);
    var reference = new SplittableRandom(seed);

    for (int draw = 0; draw < 5; draw++) {
      assertEquals(Math.floorMod(reference.nextLong(), bound), step.random(bound));
    }
  }

  @Test
  void a_pause_of_the_leader_process_does_not_count_as_silence_of_voters_that_have_fetched() {
    LoneMember leader = activeLeader().pauseMs(2_000);

    assertTrue(leader.advanceMs(1_499).core.isLeader());
    assertFalse(leader.advanceMs(1).core.isLeader());
  }

  @Test
  void a_restarted_sole_voter_elects_itself_without_waiting() {
    LoneMember member = LoneMember.restartedWith(committedVoters(List.of(VOTERS.get(0))));

    assertTrue(member.advanceMs(0).core.isLeader());
  }
}
