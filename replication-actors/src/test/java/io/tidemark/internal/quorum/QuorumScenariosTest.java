package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.VoteRequestBuilder.candidate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.QuorumSimulation.Node;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.replication.ReplicaEffect.Persist;
import io.tidemark.internal.replication.ReplicaEffect.Respond;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class QuorumScenariosTest {

  private static QuorumSimulation withLeader(long seed, int voters, int observers) {
    QuorumSimulation simulation = new QuorumSimulation(seed, voters, observers);
    assertTrue(simulation.runUntil(5_000, () -> simulation.leader() != null));
    // The voters are more patient with a leader during its first 3 s.
    simulation.run(3_000);
    return simulation;
  }

  private static Node follower(QuorumSimulation simulation) {
    int id = simulation.leader().id % 3 + 1;
    return simulation.node(id);
  }

  /**
   * Scenario s44: a wiped voter. A voter that has lost its disk returns as an observer, whose
   * fetches do not count towards a majority.
   */
  @Test
  void s44_a_wiped_voter_returns_as_an_observer_whose_fetches_do_not_count() {
    QuorumSimulation simulation = withLeader(/* seed= */ 44, /* voters= */ 3, /* observers= */ 0);
    Node wiped = simulation.leader();
    simulation.append(wiped);
    simulation.run(500);
    simulation.crash(wiped.id);
    simulation.wipe(wiped.id);
    assertTrue(simulation.runUntil(3_000, () -> simulation.leader() != null));
    simulation.restart(wiped.id);
    simulation.run(2_000);

    assertEquals(3, wiped.core.voters().size());
    assertEquals(simulation.leader().core.highWatermark(), wiped.core.highWatermark());
    int other = 6 - wiped.id - simulation.leader().id;
    simulation.crash(other);
    int committed = simulation.invariants().committedRecords();
    simulation.append(simulation.leader());
    simulation.run(300);
    assertEquals(committed, simulation.invariants().committedRecords());
    simulation.run(5_000);
    assertNull(simulation.leader());
    simulation.restart(other);
    assertTrue(simulation.runUntil(3_000, () -> simulation.leader() != null));
  }

  /**
   * Scenario s45: a restarted leader. The leader does not resume its old epoch after a restart, so
   * the next leader has a newer epoch.
   */
  @Test
  void s45_a_restarted_leader_neither_leads_nor_votes_again_in_its_old_epoch() {
    LoneMember member =
        LoneMember.restartedWith(
            new VoteRecorded(
                new QuorumVote(
                    /* epoch= */ 7, /* leaderId= */ 1, /* votedFor= */ 1, directory(1))));
    VoteResponse response =
        member.requestVote(candidate(2).inEpoch(7).lastEpoch(99).endOffset(99).voteRequest());
    assertFalse(response.granted());
    assertEquals(-1, response.leaderId());
    member.handle(new QuorumInput.AppendRequested(7, ByteBuffer.allocate(0)));
    assertEquals(List.of(), member.replicaEffects(Persist.class));
    member.handle(
        new QuorumInput.RequestReceived(
            1, fetchBy(2, /* epoch= */ 7, /* offset= */ 0, /* lastEpoch= */ -1)));
    assertEquals(
        ErrorCode.NOT_LEADER_OR_FOLLOWER, member.responses(FetchResponse.class).get(0).error());
    assertEquals(7, member.core.epoch());

    member.advanceMs(1_000);
    assertEquals(8, member.disk.state().vote().epoch());
    assertEquals(-1, member.disk.state().vote().votedFor());
  }

  @Test
  void s45_after_all_voters_restart_the_new_leader_has_a_higher_epoch() {
    QuorumSimulation simulation = withLeader(/* seed= */ 45, /* voters= */ 3, /* observers= */ 0);
    int epoch = simulation.leader().core.epoch();
    for (int id = 1; id <= 3; id++) {
      simulation.crash(id);
      simulation.restart(id);
    }
    assertTrue(simulation.runUntil(5_000, () -> simulation.leader() != null));
    assertThat(simulation.leader().core.epoch()).isGreaterThan(epoch);
  }

  /**
   * Scenario s46: an isolated leader. A leader that cannot reach a majority commits nothing,
   * resigns, and truncates its uncommitted records when it returns.
   */
  @Test
  void s46_an_isolated_leader_resigns_and_responds_to_its_parked_fetches() {
    LoneMember leader = LoneMember.leading();
    leader.handle(
        new QuorumInput.RequestReceived(
            5, fetchBy(2, /* epoch= */ 1, /* offset= */ 1, /* lastEpoch= */ 1)));
    leader.handle(
        new QuorumInput.RequestReceived(
            6, fetchBy(9, /* epoch= */ 1, /* offset= */ 1, /* lastEpoch= */ 1)));
    leader.flushesAtOnce = false;
    leader
        .advanceMs(1_400)
        .handle(
            new QuorumInput.RequestReceived(
                7, fetchBy(9, /* epoch= */ 1, /* offset= */ 1, /* lastEpoch= */ 1)));
    leader.advanceMs(100);

    List<Respond> responses = leader.replicaEffects(Respond.class);
    assertEquals(List.of(7L), responses.stream().map(Respond::token).toList());
    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, responses.get(0).response().error());
    assertEquals(1, leader.onlyEffect(QuorumEffect.LostLeadership.class).epoch());
    assertEquals(-1, leader.onlyEffect(QuorumEffect.LeaderChanged.class).leaderId());
    assertEquals(-1, leader.core.leaderId());
  }

  @Test
  void s46_appends_of_an_isolated_leader_are_not_committed_and_are_truncated_when_it_returns() {
    QuorumSimulation simulation = withLeader(/* seed= */ 46, /* voters= */ 3, /* observers= */ 0);
    Node isolated = simulation.leader();
    long before = isolated.core.highWatermark();
    simulation.isolate(isolated.id);
    simulation.append(isolated);
    simulation.run(2_500);

    assertFalse(isolated.core.isLeader());
    assertEquals(before, isolated.core.highWatermark());
    assertEquals(1, isolated.effects(QuorumEffect.LostLeadership.class).size());
    Node next = simulation.leader();
    assertNotNull(next);
    simulation.append(next);
    simulation.heal();
    simulation.run(3_000);
    assertEquals(next.core.highWatermark(), isolated.core.highWatermark());
    assertEquals(next.core.log().endOffset(), isolated.core.log().endOffset());
  }

  /**
   * Scenario s47: a follower returns. Thanks to pre-votes, a voter that was unreachable for a long
   * time rejoins without deposing the leader.
   */
  @Test
  void s47_a_long_isolated_follower_returns_without_disturbing_the_leader() {
    QuorumSimulation simulation = withLeader(/* seed= */ 47, /* voters= */ 3, /* observers= */ 0);
    Node leader = simulation.leader();
    Node stale = follower(simulation);
    int epoch = leader.core.epoch();
    simulation.isolate(stale.id);
    for (int i = 0; i < 20; i++) {
      simulation.append(leader);
      simulation.run(1_000);
    }
    assertEquals(epoch, stale.core.epoch());
    simulation.heal();
    simulation.run(3_000);

    assertEquals(leader, simulation.leader());
    assertEquals(epoch, leader.core.epoch());
    assertEquals(leader.core.highWatermark(), stale.core.highWatermark());
    assertEquals(List.of(), leader.effects(QuorumEffect.LostLeadership.class));
  }

  @Test
  void a_dead_leader_is_replaced_within_one_and_a_half_seconds() {
    for (long seed = 0; seed < 50; seed++) {
      QuorumSimulation simulation = withLeader(seed, /* voters= */ 3, /* observers= */ 0);
      simulation.crash(simulation.leader().id);
      assertTrue(simulation.runUntil(1_500, () -> simulation.leader() != null), "seed " + seed);
    }
  }

  @Test
  void a_leader_whose_crash_is_detected_is_almost_always_replaced_within_250_ms() {
    int late = 0;
    for (long seed = 0; seed < 50; seed++) {
      QuorumSimulation simulation = withLeader(seed, /* voters= */ 3, /* observers= */ 0);
      int dead = simulation.leader().id;
      simulation.crash(dead);
      for (Node node : simulation.nodes()) {
        if (node.isUp()) {
          simulation.deliver(node, new QuorumInput.VoterSuspected(dead));
        }
      }
      if (!simulation.runUntil(250, () -> simulation.leader() != null)) {
        late++;
      }
    }
    assertThat(late).as(late + " of 50 were late").isLessThanOrEqualTo(3);
  }

  @Test
  void a_false_crash_report_about_the_leader_causes_no_leader_change() {
    QuorumSimulation simulation = withLeader(/* seed= */ 48, /* voters= */ 3, /* observers= */ 1);
    Node leader = simulation.leader();
    simulation.deliver(follower(simulation), new QuorumInput.VoterSuspected(leader.id));
    simulation.run(3_000);
    assertEquals(leader, simulation.leader());
    assertEquals(List.of(), leader.effects(QuorumEffect.LostLeadership.class));
  }

  @Test
  void a_single_voter_forms_the_quorum_and_leads_it() {
    QuorumSimulation simulation =
        new QuorumSimulation(/* seed= */ 1, /* voters= */ 1, /* observers= */ 1);
    simulation.run(QuorumSettings.DEFAULT.singleNodeBootstrapDelayMs() - 1);
    assertNull(simulation.leader());
    assertTrue(simulation.runUntil(100, () -> simulation.leader() != null));
    simulation.append(simulation.leader());
    simulation.run(1_000);
    assertEquals(2, simulation.node(1).core.highWatermark());
    assertEquals(2, simulation.node(2).core.highWatermark());
    assertEquals(1, simulation.node(2).core.leaderId());
  }

  @Test
  void no_quorum_forms_until_all_voters_are_present() {
    QuorumSimulation simulation =
        new QuorumSimulation(/* seed= */ 2, /* voters= */ 3, /* observers= */ 1);
    simulation.crash(3);
    simulation.run(10_000);
    assertNull(simulation.leader());
    assertEquals(List.of(), simulation.agreedVoters());
    simulation.restart(3);
    assertTrue(simulation.runUntil(3_000, () -> simulation.leader() != null));
    assertEquals(List.of(1, 2, 3), simulation.agreedVoters().stream().map(Voter::id).toList());
  }

  @Test
  void an_observer_follows_the_leader_through_elections() {
    QuorumSimulation simulation = withLeader(/* seed= */ 3, /* voters= */ 3, /* observers= */ 1);
    Node observer = simulation.node(4);
    simulation.run(1_000);
    assertEquals(simulation.leader().id, observer.core.leaderId());
    simulation.crash(simulation.leader().id);
    assertTrue(simulation.runUntil(4_000, () -> simulation.leader() != null));
    simulation.append(simulation.leader());
    simulation.run(3_000);
    assertEquals(simulation.leader().id, observer.core.leaderId());
    assertEquals(simulation.leader().core.highWatermark(), observer.core.highWatermark());
  }

  @Test
  void a_voter_that_has_moved_to_another_address_is_elected_and_all_members_follow_it() {
    QuorumSimulation simulation = withLeader(/* seed= */ 5, /* voters= */ 3, /* observers= */ 1);
    Node oldLeader = simulation.leader();
    Node moved = follower(simulation);
    int thirdVoter = 6 - oldLeader.id - moved.id;
    simulation.crash(moved.id);
    simulation.moveToNewAddress(moved.id);
    simulation.restart(moved.id);
    simulation.run(3_000);

    // The third voter misses a record, so that only the moved voter can win the next election.
    simulation.crash(thirdVoter);
    simulation.append(oldLeader);
    simulation.run(500);
    simulation.crash(oldLeader.id);
    simulation.restart(thirdVoter);
    assertTrue(simulation.runUntil(10_000, () -> simulation.leader() == moved));

    long committed = moved.core.highWatermark();
    simulation.restart(oldLeader.id);
    simulation.append(moved);
    simulation.run(10_000);

    for (Node node : simulation.nodes()) {
      assertEquals(moved.id, node.core.leaderId(), "member " + node.id);
      assertEquals(committed + 1, node.core.highWatermark(), "member " + node.id);
      if (node != moved) {
        assertEquals(moved.member.address(), node.core.addressOf(moved.id), "member " + node.id);
      }
    }
  }

  @Test
  void a_leader_that_resigns_gracefully_is_replaced_within_200_ms() {
    QuorumSimulation simulation = withLeader(/* seed= */ 4, /* voters= */ 3, /* observers= */ 0);
    Node stopping = simulation.leader();
    simulation.deliver(stopping, new QuorumInput.ResignRequested());
    assertTrue(simulation.runUntil(200, () -> simulation.leader() != null));
    assertFalse(stopping.core.isLeader());
  }
}
