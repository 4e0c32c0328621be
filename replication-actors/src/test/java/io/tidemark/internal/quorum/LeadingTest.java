package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.fetch;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.preVoteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.LoneMember.voteGrantedBy;
import static io.tidemark.internal.quorum.QuorumFixtures.activeLeader;
import static io.tidemark.internal.quorum.QuorumFixtures.elect;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.model.ElectionReason;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.ReplicaEffect.Persist;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LeadingTest {

  private static QuorumInput append(int epoch, int count) {
    BatchesAppended batches =
        (BatchesAppended) records(/* epoch= */ -1, /* from= */ 0, count, /* highWatermark= */ 0);
    return new QuorumInput.AppendRequested(epoch, batches.batches());
  }

  private static QuorumInput fetched(int id, UUID directory, long offset) {
    return new QuorumInput.RequestReceived(
        9, fetch(id, directory, /* epoch= */ 1, offset, offset == 0 ? -1 : 1));
  }

  @Test
  void a_leader_becomes_active_once_the_first_record_of_its_epoch_is_on_a_majority() {
    LoneMember leader = LoneMember.leading();
    assertEquals(1, leader.core.leaderId());
    assertFalse(leader.core.isLeader());
    leader.handle(fetched(2, directory(2), 0));
    assertFalse(leader.core.isLeader());
    leader.handle(fetched(2, directory(2), 1));
    assertEquals(
        new QuorumEffect.BecameLeader(1, 1, new ElectionReason.Startup()),
        leader.onlyEffect(QuorumEffect.BecameLeader.class));
    assertEquals(1, leader.onlyEffect(QuorumEffect.HighWatermarkMoved.class).highWatermark());
    assertTrue(leader.core.isLeader());
  }

  @Test
  void the_first_record_of_an_epoch_is_a_control_record() {
    LoneMember leader = LoneMember.leading();
    List<RecordBatch> batches = RecordBatches.parse(leader.disk.read(0, 1, 1 << 20));
    assertTrue(batches.get(0).isControl());
    assertEquals(1, batches.get(0).leaderEpoch());
  }

  @Test
  void records_of_an_older_epoch_are_not_committed_by_a_majority_alone() {
    LoneMember leader =
        LoneMember.restartedWith(
            knewLeader(1, 3),
            records(/* epoch= */ 1, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 0));
    leader.advanceMs(1_300);
    leader.handle(preVoteGrantedBy(2, /* epoch= */ 1));
    leader.handle(voteGrantedBy(2, /* epoch= */ 2));
    leader.handle(
        new QuorumInput.RequestReceived(
            9, fetchBy(2, /* epoch= */ 2, /* offset= */ 5, /* lastEpoch= */ 1)));
    assertEquals(0, leader.core.highWatermark());
    leader.handle(
        new QuorumInput.RequestReceived(
            9, fetchBy(2, /* epoch= */ 2, /* offset= */ 6, /* lastEpoch= */ 2)));
    assertEquals(6, leader.core.highWatermark());
  }

  @Test
  void
      fetches_from_observers_or_from_a_voter_id_with_another_directory_do_not_advance_the_high_watermark() {
    LoneMember leader = LoneMember.leading();
    leader.handle(fetched(2, new UUID(8, 8), 1));
    assertEquals(0, leader.core.highWatermark());
    leader.handle(fetched(7, new UUID(7, 7), 1));
    assertEquals(0, leader.core.highWatermark());
    leader.handle(fetched(3, directory(3), 1));
    assertEquals(1, leader.core.highWatermark());
  }

  @Test
  void appends_are_batched_while_the_disk_is_busy() {
    LoneMember leader = LoneMember.leading();
    leader.flushesAtOnce = false;
    leader.handle(append(1, 2));
    assertEquals(1, leader.replicaEffects(Persist.class).size());
    leader.handle(append(1, 1)).handle(append(1, 3));
    assertEquals(0, leader.replicaEffects(Persist.class).size());
    leader.flush();
    BatchesAppended event = (BatchesAppended) leader.replicaEffects(Persist.class).get(0).event();
    List<RecordBatch> batches = event.content().list();
    assertEquals(List.of(3L, 4L), batches.stream().map(RecordBatch::baseOffset).toList());
    assertEquals(3, leader.core.log().endOffset());
  }

  @Test
  void an_appended_record_is_not_committed_until_a_follower_has_also_fetched_it() {
    LoneMember leader = LoneMember.leading();
    leader.handle(fetched(2, directory(2), 1));
    leader.flushesAtOnce = false;
    leader.handle(append(1, 1));
    assertEquals(1, leader.core.highWatermark());
    leader.flush();
    assertEquals(1, leader.core.highWatermark());
    leader.handle(fetched(3, directory(3), 2));
    assertEquals(2, leader.core.highWatermark());
  }

  @Test
  void the_leader_counts_towards_the_majority_for_a_record_only_after_it_has_flushed_the_record() {
    LoneMember leader = LoneMember.leading();
    leader.handle(fetched(2, directory(2), 1));
    leader.flushesAtOnce = false;
    leader.handle(append(1, 1));

    leader.handle(fetched(2, directory(2), 2));
    assertEquals(1, leader.core.highWatermark(), "only one of three voters has flushed the record");

    leader.flush();
    assertEquals(2, leader.core.highWatermark());
  }

  @Test
  void an_append_for_another_epoch_is_dropped() {
    LoneMember leader = LoneMember.leading();
    leader.handle(append(0, 1));
    assertEquals(0, leader.replicaEffects(Persist.class).size());
    assertEquals(1, leader.core.log().endOffset());
  }

  @Test
  void the_leader_resends_begin_quorum_epoch_to_silent_voters() {
    LoneMember leader = LoneMember.leading();
    assertEquals(2, leader.effects(QuorumEffect.SendBeginEpoch.class).size());
    leader.handle(fetched(2, directory(2), 0));
    leader.advanceMs(250);
    assertEquals(3, leader.onlyEffect(QuorumEffect.SendBeginEpoch.class).to());
  }

  @Test
  void
      a_resigning_leader_names_the_voter_with_the_longest_log_as_first_successor_and_does_not_run_again() {
    LoneMember leader = LoneMember.leading();
    leader.handle(fetched(3, directory(3), 1)).handle(fetched(2, directory(2), 0));
    leader.handle(new QuorumInput.ResignRequested());
    assertEquals(
        List.of(3, 2),
        leader.effects(QuorumEffect.SendEndEpoch.class).get(0).message().successors());
    assertEquals(1, leader.onlyEffect(QuorumEffect.LostLeadership.class).epoch());
    leader.advanceMs(1_000).advanceMs(10_000);
    assertEquals(List.of(), leader.effects(QuorumEffect.SendVoteRequest.class));
  }

  @Test
  void a_leader_whose_disk_fails_loses_leadership_and_stops_responding() {
    LoneMember leader = LoneMember.leading();
    leader.handle(new QuorumInput.LogFailed());
    assertEquals(1, leader.onlyEffect(QuorumEffect.LostLeadership.class).epoch());
    leader.handle(fetched(2, directory(2), 1));
    assertEquals(0, leader.responses(FetchResponse.class).size());
  }

  @Test
  void a_member_with_a_failed_log_signals_that_it_drops_inputs_after_10000_queued_requests() {
    LoneMember leader = LoneMember.leading();
    leader.handle(new QuorumInput.LogFailed());
    for (int i = 0; i < 10_000; i++) {
      assertFalse(leader.core.isInputQueueFull());
      leader.handle(fetched(2, directory(2), 1));
    }
    assertTrue(leader.core.isInputQueueFull());
  }

  @Test
  void a_truncation_below_the_high_watermark_is_fatal() {
    LoneMember member =
        LoneMember.restartedWith(
            knewLeader(5, 3),
            records(/* epoch= */ 5, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 4));
    FetchResponse diverging =
        FetchResponse.of(
                /* highWatermark= */ 2,
                /* logStartOffset= */ 0,
                /* leaderId= */ 3,
                /* leaderEpoch= */ 5)
            .divergingAt(4, 2);
    member.handle(new QuorumInput.ResponseReceived(1, diverging));
    assertThat(member.onlyEffect(QuorumEffect.Fatal.class).message())
        .contains("committed up to offset 4");
    assertEquals(0, member.replicaEffects(Persist.class).size());
    assertEquals(0, member.advanceMs(10_000).replicaEffects(Persist.class).size());
  }

  @Test
  void a_truncation_above_the_high_watermark_is_applied() {
    LoneMember member =
        LoneMember.restartedWith(
            knewLeader(5, 3),
            records(/* epoch= */ 4, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 3));
    FetchResponse diverging =
        FetchResponse.of(
                /* highWatermark= */ 3,
                /* logStartOffset= */ 0,
                /* leaderId= */ 3,
                /* leaderEpoch= */ 5)
            .divergingAt(4, 4);
    member.handle(new QuorumInput.ResponseReceived(1, diverging));
    assertEquals(new LogTruncated(4), member.replicaEffects(Persist.class).get(0).event());
    assertEquals(4, member.core.log().endOffset());
  }

  @Test
  void a_fetch_for_another_partition_is_rejected() {
    LoneMember leader = LoneMember.leading();
    PartitionId other = new PartitionId(new UUID(5, 5), 0);
    FetchRequest own = fetchBy(2, /* epoch= */ 1, /* offset= */ 0, /* lastEpoch= */ -1);
    leader.handle(
        new QuorumInput.RequestReceived(
            9,
            FetchRequest.of(
                own.fetcher(),
                other,
                /* leaderEpoch= */ 1,
                /* offset= */ 0,
                /* maxWaitMs= */ 0,
                /* maxBytes= */ 1)));
    assertEquals(ErrorCode.UNKNOWN_TOPIC_ID, leader.responses(FetchResponse.class).get(0).error());
  }

  @Test
  void the_first_record_of_an_epoch_does_not_store_the_records_before_it_as_committed() {
    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 0, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 2));

    elect(member.advanceMs(1_000));

    assertEquals(6, member.disk.state().endOffset());
    assertEquals(2, member.disk.state().highWatermark());
  }

  @Test
  void an_append_does_not_store_the_uncommitted_records_before_it_as_committed() {
    LoneMember leader = activeLeader().handle(append(1, 1)).handle(append(1, 1));

    assertEquals(1, leader.disk.state().highWatermark());
  }

  @Test
  void an_append_does_not_store_the_uncommitted_records_of_earlier_epochs_as_committed() {
    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 0, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 2));

    elect(member.advanceMs(1_000)).handle(append(1, 1));

    assertEquals(7, member.disk.state().endOffset());
    assertEquals(2, member.disk.state().highWatermark());
  }

  @Test
  void a_voter_change_does_not_store_the_uncommitted_records_before_it_as_committed() {
    LoneMember leader = activeLeader().handle(append(1, 1));

    leader.handle(new QuorumInput.VoterChangeRequested(/* token= */ 1, new VoterChange.Remove(3)));

    assertEquals(3, leader.disk.state().endOffset());
    assertEquals(1, leader.disk.state().highWatermark());
  }

  @Test
  void an_append_that_waited_for_the_disk_does_not_store_the_previous_write_as_committed() {
    LoneMember leader = activeLeader();
    leader.flushesAtOnce = false;

    leader.handle(append(1, 1)).handle(append(1, 1)).flush().flush();

    assertEquals(1, leader.disk.state().highWatermark());
  }

  @Test
  void
      the_records_of_a_new_controller_begin_after_all_appended_records_and_not_at_the_high_watermark() {
    LoneMember leader = LoneMember.leading().handle(append(1, 1));

    leader.handle(fetched(2, directory(2), 1));

    assertEquals(2, leader.onlyEffect(QuorumEffect.BecameLeader.class).firstOffset());
  }
}
