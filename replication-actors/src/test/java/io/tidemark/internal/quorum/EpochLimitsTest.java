package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.LoneMember.votedFor;
import static io.tidemark.internal.quorum.VoteRequestBuilder.candidate;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.EndQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.quorum.QuorumSimulation.Node;
import io.tidemark.internal.quorum.model.QuorumEffect.SendVoteRequest;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.replication.ReplicaEffect.Report;
import java.util.List;
import org.junit.jupiter.api.Test;

/** No message raises a member's epoch to one that elections cannot have reached. */
class EpochLimitsTest {
  private static final int NEAR_THE_END = Integer.MAX_VALUE - 1;

  @Test
  void a_response_to_a_request_that_was_never_sent_is_ignored() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    long sent = member.sentRequests(FetchRequest.class).get(0).requestId();

    member.handle(
        new QuorumInput.ResponseReceived(
            sent + 1, FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, 2, 6)));
    member.handle(
        new QuorumInput.ResponseReceived(
            sent, FetchSnapshotResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, 2, 6)));
    member.handle(
        new QuorumInput.VoteResponseReceived(
            new VoteResponse(
                ErrorCode.NONE,
                /* voter= */ 2,
                /* epoch= */ 6,
                /* leaderId= */ 2,
                /* granted= */ false,
                /* preVote= */ false)));
    member.handle(new QuorumInput.HelloResponseReceived(hello(6)));

    assertEquals(5, member.core.epoch());
    assertEquals(3, member.core.leaderId());
  }

  private static HelloResponse hello(int epoch) {
    return new HelloResponse(
        /* id= */ 2,
        directory(2),
        "host2:1",
        /* blank= */ false,
        LoneMember.VOTERS,
        /* leaderId= */ 2,
        epoch);
  }

  @Test
  void a_leader_ignores_a_higher_epoch_in_an_unsolicited_fetch_response() {
    LoneMember leader = LoneMember.leading();

    leader.handle(
        new QuorumInput.ResponseReceived(
            0, FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, 2, 7)));

    assertEquals(1, leader.core.leaderId());
  }

  @Test
  void no_message_raises_the_epoch_to_an_implausible_value() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    long sent = member.sentRequests(FetchRequest.class).get(0).requestId();
    for (QuorumInput message :
        List.of(
            new QuorumInput.ResponseReceived(
                sent, FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, 2, NEAR_THE_END)),
            new QuorumInput.BeginEpochReceived(new BeginQuorumEpoch(NEAR_THE_END, 2, directory(1))),
            new QuorumInput.EndEpochReceived(
                new EndQuorumEpoch(
                    NEAR_THE_END, 2, directory(1), List.of(1), ResignationCause.SHUTDOWN)))) {
      member.handle(message);
      assertEquals(5, member.core.epoch(), message.toString());
    }
    assertEquals(
        ErrorCode.INVALID_REQUEST,
        member
            .requestVote(candidate(2).inEpoch(NEAR_THE_END).lastEpoch(9).endOffset(9).voteRequest())
            .error());
    assertFalse(
        member
            .requestVote(
                candidate(2).inEpoch(NEAR_THE_END).lastEpoch(9).endOffset(9).preVoteRequest())
            .granted());

    member.advanceMs(10_000);
    member.handle(
        new QuorumInput.VoteResponseReceived(
            new VoteResponse(
                ErrorCode.FENCED_LEADER_EPOCH,
                /* voter= */ 2,
                NEAR_THE_END,
                /* leaderId= */ 2,
                /* granted= */ false,
                /* preVote= */ true)));
    member.advanceMs(10_000).handle(new QuorumInput.HelloResponseReceived(hello(NEAR_THE_END)));

    assertEquals(5, member.disk.state().vote().epoch());
  }

  @Test
  void an_observer_retries_its_leader_after_a_response_with_an_implausible_epoch() {
    LoneMember observer = LoneMember.restarted(directory(9), knewLeader(5, 3));
    long sent = observer.sentRequests(FetchRequest.class).get(0).requestId();

    observer.handle(
        new QuorumInput.ResponseReceived(
            sent, FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, 2, NEAR_THE_END)));

    assertEquals(3, observer.advanceMs(10_000).sentRequests(FetchRequest.class).get(0).to());
  }

  @Test
  void the_same_implausible_epoch_is_reported_once() {
    LoneMember member = LoneMember.restartedWith(knewLeader(5, 3));
    QuorumInput begin =
        new QuorumInput.BeginEpochReceived(new BeginQuorumEpoch(NEAR_THE_END, 2, directory(1)));

    assertEquals(1, member.handle(begin).replicaEffects(Report.class).size());
    assertEquals(0, member.handle(begin).replicaEffects(Report.class).size());
  }

  @Test
  void a_member_with_a_damaged_epoch_reports_it_and_does_not_become_a_candidate() {
    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 7, /* from= */ 0, /* count= */ 1, /* highWatermark= */ 1),
            knewLeader(NEAR_THE_END, 2));
    String report = member.replicaEffects(Report.class).get(0).message();
    assertTrue(report.contains("epoch " + NEAR_THE_END), report);
    assertTrue(report.contains("tidemark quorum repair"), report);

    for (int second = 0; second < 10; second++) {
      assertEquals(List.of(), member.advanceMs(1_000).effects(SendVoteRequest.class));
    }
  }

  @Test
  void the_epoch_does_not_overflow_beyond_integer_max_value() {
    int highest = Integer.MAX_VALUE;
    LoneMember voted =
        LoneMember.restartedWith(
            records(highest, /* from= */ 0, /* count= */ 1, /* highWatermark= */ 1),
            votedFor(highest, 2));
    LoneMember led =
        LoneMember.restartedWith(
            records(highest, /* from= */ 0, /* count= */ 1, /* highWatermark= */ 1),
            new VoteRecorded(
                new QuorumVote(highest, /* leaderId= */ 1, /* votedFor= */ 1, directory(1))));

    assertEquals(highest, voted.advanceMs(10_000).core.epoch());
    assertEquals(highest, led.advanceMs(10_000).core.epoch());
    assertFalse(
        led.requestVote(candidate(2).inEpoch(highest).lastEpoch(highest).endOffset(9).voteRequest())
            .granted());
    led.handle(new QuorumInput.RequestReceived(1, fetchBy(2, highest, /* offset= */ 1, highest)));
    assertEquals(-1, led.core.leaderId());
  }

  /** As a version without these limits has left them. */
  private static void damage(QuorumSimulation simulation, int id) {
    Node node = simulation.node(id);
    simulation.crash(id);
    node.disk.write(
        new VoteRecorded(
            new QuorumVote(
                NEAR_THE_END, /* leaderId= */ 2, /* votedFor= */ -1, /* votedDirectory= */ null)));
    node.disk.flush();
  }

  private static void repair(QuorumSimulation simulation, int id) {
    Node node = simulation.node(id);
    assertTrue(EpochLimits.isDamaged(node.disk.state()));
    node.disk.write(
        new VoteRecorded(
            RoleTransitions.noVoteInEpoch(EpochLimits.repairedEpoch(node.disk.state()))));
    node.disk.flush();
    assertFalse(EpochLimits.isDamaged(node.disk.state()));
  }

  private static QuorumSimulation withRecords() {
    QuorumSimulation simulation =
        new QuorumSimulation(/* seed= */ 31, /* voters= */ 3, /* observers= */ 0);
    assertTrue(simulation.runUntil(5_000, () -> simulation.leader() != null));
    simulation.append(simulation.leader());
    simulation.run(500);
    return simulation;
  }

  @Test
  void a_voter_with_a_damaged_epoch_does_not_block_the_quorum_and_rejoins_after_repair() {
    QuorumSimulation simulation = withRecords();
    int hit = simulation.leader().id;
    damage(simulation, hit);
    simulation.invariants().restarted(simulation.node(hit));
    simulation.restart(hit);
    assertTrue(simulation.runUntil(5_000, () -> simulation.leader() != null));
    simulation.run(5_000);
    assertThat(simulation.leader().core.epoch()).isLessThan(100);

    simulation.crash(hit);
    repair(simulation, hit);
    simulation.restart(hit);
    simulation.run(10_000);

    int other = simulation.leader().id % 3 + 1;
    simulation.crash(other == hit ? 6 - hit - simulation.leader().id : other);
    int before = simulation.invariants().committedRecords();
    assertTrue(simulation.runUntil(5_000, () -> simulation.leader() != null));
    simulation.append(simulation.leader());
    simulation.run(3_000);
    assertThat(simulation.invariants().committedRecords())
        .as("two of three go on")
        .isGreaterThan(before);
  }

  @Test
  void if_all_three_voters_have_damaged_epochs_a_leader_is_elected_once_two_are_repaired() {
    QuorumSimulation simulation = withRecords();
    for (int id = 1; id <= 3; id++) {
      damage(simulation, id);
    }
    repair(simulation, 1);
    simulation.restart(1);
    simulation.restart(2);
    simulation.restart(3);
    simulation.run(10_000);
    assertNull(simulation.leader(), "one of three is repaired");

    simulation.crash(3);
    repair(simulation, 3);
    simulation.restart(3);
    assertTrue(simulation.runUntil(10_000, () -> simulation.leader() != null));

    simulation.crash(2);
    repair(simulation, 2);
    simulation.restart(2);
    simulation.run(10_000);
    assertEquals(simulation.leader().core.highWatermark(), simulation.node(2).core.highWatermark());
  }
}
