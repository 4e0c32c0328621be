package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static io.tidemark.internal.quorum.LoneMember.preVoteGrantedBy;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.LoneMember.voteGrantedBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.SnapshotTaken;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.log.VotersRecord;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.FetchSnapshotRequest;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.quorum.QuorumSimulation.Node;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumEffect.SnapshotLoaded;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.replication.ReplicaEffect;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Snapshots of the metadata log, and how members that are too far behind get them (KIP-630). */
class SnapshotTest {
  private static final byte[] CONTENT = content();

  private static byte[] content() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(0, null, ByteBuffer.wrap(new byte[] {1}), List.of());
    ByteBuffer batch = builder.build(0, -1);
    byte[] bytes = new byte[batch.remaining()];
    batch.get(bytes);
    return bytes;
  }

  private static FetchSnapshotResponse chunk(long end, int position, int length) {
    return new FetchSnapshotResponse(
        ErrorCode.NONE,
        new CurrentLeader(2, 4),
        end,
        /* snapshotEpoch= */ 3,
        LoneMember.VOTERS,
        CONTENT.length,
        position,
        ByteBuffer.wrap(CONTENT, position, length).slice());
  }

  /** All from that position on. */
  private static FetchSnapshotResponse lastChunk(long end, int position) {
    return chunk(end, position, CONTENT.length - position);
  }

  private static LoneMember respond(LoneMember member, FetchSnapshotResponse response) {
    long id = member.sentRequests(FetchSnapshotRequest.class).get(0).requestId();
    return member.handle(new QuorumInput.ResponseReceived(id, response));
  }

  /** Member 1 follows 2, which has just answered that its log starts behind member 1's end. */
  private static LoneMember sentToTheSnapshot() {
    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 1, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 2),
            knewLeader(4, 2));
    long id = member.sentRequests(FetchRequest.class).get(0).requestId();
    FetchResponse needed = FetchResponse.failed(ErrorCode.SNAPSHOT_NEEDED, 2, 4);
    return member.handle(new QuorumInput.ResponseReceived(id, needed));
  }

  @Test
  void a_snapshot_is_fetched_in_chunks_and_the_log_restarts_at_its_end_offset() {
    LoneMember member = sentToTheSnapshot();
    FetchSnapshotRequest first = member.onlySentRequest(FetchSnapshotRequest.class);
    assertEquals(FetchSnapshotRequest.LATEST, first.snapshotEnd());
    assertEquals(0, first.position());

    respond(member, chunk(/* end= */ 90, /* position= */ 0, /* length= */ 2));
    FetchSnapshotRequest second = member.onlySentRequest(FetchSnapshotRequest.class);
    assertEquals(90, second.snapshotEnd());
    assertEquals(2, second.position());
    assertEquals(5, member.disk.state().endOffset(), "nothing is dropped before it is whole");

    respond(member, lastChunk(/* end= */ 90, /* position= */ 2));
    assertEquals(90, member.disk.state().startOffset());
    assertEquals(90, member.disk.state().endOffset());
    assertEquals(ByteBuffer.wrap(CONTENT), member.disk.state().snapshot().content());
    assertEquals(90, member.onlyEffect(SnapshotLoaded.class).snapshot().endOffset());
    assertEquals(90, member.core.highWatermark());
    FetchRequest next = member.onlySentRequest(FetchRequest.class);
    assertEquals(90, next.fetchOffset());
    assertEquals(3, next.lastFetchedEpoch());
  }

  @Test
  void a_snapshot_chunk_for_another_position_is_ignored() {
    LoneMember member = sentToTheSnapshot();
    respond(member, chunk(/* end= */ 90, /* position= */ 0, /* length= */ 2));

    respond(member, lastChunk(/* end= */ 90, /* position= */ 3));
    assertEquals(List.of(), member.sentRequests(FetchSnapshotRequest.class));

    member.advanceMs(50);
    assertEquals(2, member.onlySentRequest(FetchSnapshotRequest.class).position());
  }

  @Test
  void a_chunk_of_another_snapshot_is_ignored() {
    LoneMember member = sentToTheSnapshot();
    respond(member, chunk(/* end= */ 90, /* position= */ 0, /* length= */ 2));

    respond(member, lastChunk(/* end= */ 95, /* position= */ 2));

    assertEquals(5, member.disk.state().endOffset());
  }

  @Test
  void a_snapshot_fetch_restarts_when_the_leader_has_a_different_snapshot() {
    LoneMember member = sentToTheSnapshot();
    respond(member, chunk(/* end= */ 90, /* position= */ 0, /* length= */ 2));
    respond(member, FetchSnapshotResponse.failed(ErrorCode.SNAPSHOT_NOT_FOUND, 2, 4));

    member.advanceMs(50);

    FetchSnapshotRequest again = member.onlySentRequest(FetchSnapshotRequest.class);
    assertEquals(FetchSnapshotRequest.LATEST, again.snapshotEnd());
    assertEquals(0, again.position());
  }

  @Test
  void an_unanswered_request_for_a_snapshot_chunk_is_repeated() {
    LoneMember member = sentToTheSnapshot();
    respond(member, chunk(/* end= */ 90, /* position= */ 0, /* length= */ 2));

    member.advanceMs(QuorumSettings.DEFAULT.requestTimeoutMs());

    assertEquals(2, member.onlySentRequest(FetchSnapshotRequest.class).position());
  }

  @Test
  void a_snapshot_chunk_that_arrives_after_its_request_was_retried_is_accepted() {
    LoneMember member = sentToTheSnapshot();
    long first = member.sentRequests(FetchSnapshotRequest.class).get(0).requestId();
    member.advanceMs(QuorumSettings.DEFAULT.requestTimeoutMs());

    member.handle(
        new QuorumInput.ResponseReceived(first, lastChunk(/* end= */ 90, /* position= */ 0)));

    assertEquals(90, member.disk.state().endOffset());
  }

  @Test
  void a_snapshot_below_the_local_high_watermark_is_fatal() {
    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 1, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 5),
            knewLeader(4, 2));
    long id = member.sentRequests(FetchRequest.class).get(0).requestId();
    FetchResponse needed = FetchResponse.failed(ErrorCode.SNAPSHOT_NEEDED, 2, 4);
    member.handle(new QuorumInput.ResponseReceived(id, needed));

    respond(member, lastChunk(/* end= */ 3, /* position= */ 0));

    assertThat(member.onlyEffect(QuorumEffect.Fatal.class).message())
        .contains("this log is committed up to offset 5");
  }

  @Test
  void a_restarted_member_begins_with_its_own_snapshot() {
    QuorumLogSnapshot snapshot =
        new QuorumLogSnapshot(4, 1, LoneMember.VOTERS, ByteBuffer.wrap(CONTENT));

    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 1, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 4),
            new SnapshotTaken(snapshot, 0));

    assertEquals(snapshot, member.onlyEffect(SnapshotLoaded.class).snapshot());
  }

  /** Leads epoch 1 with [2, 6) of epoch 0 and 1 in its log, and a snapshot up to 4. */
  private static LoneMember leadingWithSnapshot() {
    QuorumLogSnapshot older =
        new QuorumLogSnapshot(2, 0, LoneMember.VOTERS, ByteBuffer.wrap(CONTENT));
    QuorumLogSnapshot newer =
        new QuorumLogSnapshot(4, 0, LoneMember.VOTERS, ByteBuffer.wrap(CONTENT));
    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 0, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 5),
            new SnapshotTaken(older, 0),
            new SnapshotTaken(newer, 2));
    member.advanceMs(1_000);
    member.handle(preVoteGrantedBy(2, /* epoch= */ 0));
    member.handle(voteGrantedBy(2, /* epoch= */ 1));
    return member;
  }

  private static ErrorCode errorOfFetch(LoneMember leader, long offset, int lastEpoch) {
    leader.handle(
        new QuorumInput.RequestReceived(9, fetchBy(2, /* epoch= */ 1, offset, lastEpoch)));
    return leader.responses(FetchResponse.class).stream()
        .map(FetchResponse::error)
        .findFirst()
        .orElse(ErrorCode.NONE);
  }

  @Test
  void a_leader_redirects_a_follower_below_its_log_start_to_the_snapshot() {
    LoneMember leader = leadingWithSnapshot();

    assertEquals(ErrorCode.SNAPSHOT_NEEDED, errorOfFetch(leader, 1, 0));
    assertEquals(ErrorCode.SNAPSHOT_NEEDED, errorOfFetch(leader, 0, -1));
    assertEquals(ErrorCode.NONE, errorOfFetch(leader, 2, 0));
    assertEquals(ErrorCode.NONE, errorOfFetch(leader, 5, 0));
  }

  @Test
  void a_follower_whose_epochs_the_leader_has_deleted_needs_the_snapshot() {
    LoneMember leader = leadingWithSnapshot();

    assertEquals(ErrorCode.SNAPSHOT_NEEDED, errorOfFetch(leader, 4, -1));
  }

  @Test
  void a_leader_responds_with_the_requested_snapshot_chunk() {
    LoneMember leader = leadingWithSnapshot();

    leader.handle(
        new QuorumInput.RequestReceived(
            3,
            new FetchSnapshotRequest(
                /* replicaId= */ 2,
                directory(2),
                /* leaderEpoch= */ 1,
                /* snapshotEnd= */ 4,
                /* snapshotEpoch= */ 0,
                /* position= */ 2,
                /* maxBytes= */ 2)));

    FetchSnapshotResponse response = leader.responses(FetchSnapshotResponse.class).get(0);
    assertEquals(ErrorCode.NONE, response.error());
    assertEquals(4, response.snapshotEnd());
    assertEquals(CONTENT.length, response.size());
    assertEquals(2, response.position());
    assertEquals(ByteBuffer.wrap(CONTENT, 2, 2), response.bytes());
  }

  private static ErrorCode errorOfChunkRequest(int epoch, long end, long position) {
    LoneMember leader = leadingWithSnapshot();
    leader.handle(
        new QuorumInput.RequestReceived(
            3,
            new FetchSnapshotRequest(
                /* replicaId= */ 2,
                directory(2),
                epoch,
                end,
                /* snapshotEpoch= */ 0,
                position,
                /* maxBytes= */ 2)));
    return leader.responses(FetchSnapshotResponse.class).get(0).error();
  }

  @Test
  void a_leader_rejects_a_snapshot_fetch_with_a_wrong_epoch_snapshot_id_or_position() {
    assertEquals(
        ErrorCode.FENCED_LEADER_EPOCH,
        errorOfChunkRequest(/* epoch= */ 0, /* end= */ 4, /* position= */ 0));
    assertEquals(
        ErrorCode.UNKNOWN_LEADER_EPOCH,
        errorOfChunkRequest(/* epoch= */ 2, /* end= */ 4, /* position= */ 0));
    assertEquals(
        ErrorCode.SNAPSHOT_NOT_FOUND,
        errorOfChunkRequest(/* epoch= */ 1, /* end= */ 2, /* position= */ 0));
    assertEquals(
        ErrorCode.POSITION_OUT_OF_RANGE,
        errorOfChunkRequest(/* epoch= */ 1, /* end= */ 4, CONTENT.length));
    assertEquals(
        ErrorCode.POSITION_OUT_OF_RANGE,
        errorOfChunkRequest(/* epoch= */ 1, /* end= */ 4, /* position= */ -1));
  }

  @Test
  void
      a_snapshot_with_a_newer_epoch_than_the_leader_or_without_voters_is_rejected_and_fetched_again() {
    for (FetchSnapshotResponse wrong :
        List.of(
            new FetchSnapshotResponse(
                ErrorCode.NONE,
                new CurrentLeader(2, 4),
                /* snapshotEnd= */ 90,
                /* snapshotEpoch= */ 5,
                LoneMember.VOTERS,
                CONTENT.length,
                /* position= */ 0,
                ByteBuffer.wrap(CONTENT)),
            new FetchSnapshotResponse(
                ErrorCode.NONE,
                new CurrentLeader(2, 4),
                /* snapshotEnd= */ 90,
                /* snapshotEpoch= */ 3,
                /* voters= */ List.of(),
                CONTENT.length,
                /* position= */ 0,
                ByteBuffer.wrap(CONTENT)))) {
      LoneMember member = sentToTheSnapshot();

      respond(member, wrong);

      assertEquals(QuorumLogSnapshot.NONE, member.disk.state().snapshot());
      assertEquals(
          1,
          member.advanceMs(1_000).sentRequests(FetchSnapshotRequest.class).size(),
          "it asks again");
    }
  }

  @Test
  void a_damaged_snapshot_is_not_installed_but_fetched_again() {
    LoneMember member = sentToTheSnapshot();
    FetchSnapshotResponse chunk = lastChunk(/* end= */ 90, /* position= */ 0);
    byte[] damaged = CONTENT.clone();
    damaged[damaged.length - 1] ^= 1;

    respond(
        member,
        new FetchSnapshotResponse(
            chunk.error(),
            chunk.currentLeader(),
            chunk.snapshotEnd(),
            chunk.snapshotEpoch(),
            chunk.voters(),
            chunk.size(),
            chunk.position(),
            ByteBuffer.wrap(damaged)));

    assertEquals(QuorumLogSnapshot.NONE, member.disk.state().snapshot());
    assertEquals(0, member.advanceMs(50).onlySentRequest(FetchSnapshotRequest.class).position());
  }

  @Test
  void a_snapshot_beyond_the_high_watermark_is_not_stored() {
    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 1, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 3));

    member.handle(new QuorumInput.SnapshotCreated(4, ByteBuffer.wrap(CONTENT)));
    assertEquals(QuorumLogSnapshot.NONE, member.disk.state().snapshot());

    member.handle(new QuorumInput.SnapshotCreated(3, ByteBuffer.wrap(CONTENT)));
    assertEquals(3, member.disk.state().snapshot().endOffset());
    assertEquals(1, member.disk.state().snapshot().epoch());
    assertEquals(LoneMember.VOTERS, member.disk.state().snapshot().voters());
    assertEquals(0, member.disk.state().startOffset());
  }

  @Test
  void a_late_snapshot_whose_voter_set_is_no_longer_known_is_dropped() {
    BatchesAppended change =
        new BatchesAppended(
            ParsedBatches.parseAndAssignOffsets(
                VotersRecord.createBatch(LoneMember.VOTERS.subList(0, 2)), 3, 1),
            3);
    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 1, /* from= */ 0, /* count= */ 3, /* highWatermark= */ 0),
            change,
            records(/* epoch= */ 1, /* from= */ 4, /* count= */ 1, /* highWatermark= */ 4));

    member.handle(new QuorumInput.SnapshotCreated(2, ByteBuffer.wrap(CONTENT)));
    assertEquals(QuorumLogSnapshot.NONE, member.disk.state().snapshot());

    member.handle(new QuorumInput.SnapshotCreated(4, ByteBuffer.wrap(CONTENT)));
    assertEquals(2, member.disk.state().snapshot().voters().size());
  }

  @Test
  void a_leader_takes_its_snapshot_even_if_its_disk_is_always_busy() {
    LoneMember leader = LoneMember.leading();
    leader.handle(
        new QuorumInput.RequestReceived(
            1, fetchBy(2, /* epoch= */ 1, /* offset= */ 1, /* lastEpoch= */ 1)));
    leader.flushesAtOnce = false;
    ByteBuffer batch = ByteBuffer.wrap(CONTENT);
    leader.handle(new QuorumInput.AppendRequested(1, batch));

    leader.handle(new QuorumInput.SnapshotCreated(1, ByteBuffer.wrap(CONTENT)));
    leader.handle(new QuorumInput.AppendRequested(1, batch));
    leader.flush().flush();

    assertEquals(1, leader.disk.state().snapshot().endOffset());
  }

  @Test
  void a_follower_does_not_advance_its_log_start_to_that_of_the_leader() {
    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 1, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 5),
            knewLeader(4, 2));
    long id = member.sentRequests(FetchRequest.class).get(0).requestId();

    member.handle(
        new QuorumInput.ResponseReceived(
            id,
            FetchResponse.of(
                /* highWatermark= */ 5,
                /* logStartOffset= */ 3,
                /* leaderId= */ 2,
                /* leaderEpoch= */ 4)));

    assertEquals(0, member.disk.state().startOffset());
  }

  @Test
  void an_empty_member_catches_up_from_a_snapshot_after_the_start_of_the_log_is_deleted() {
    QuorumSettings settings =
        new QuorumSettings(
            /* electionTimeoutMs= */ 500,
            /* fetchTimeoutMs= */ 1_000,
            /* requestTimeoutMs= */ 400,
            /* fetchMaxWaitMs= */ 250,
            /* retryBackoffMs= */ 50,
            /* helloIntervalMs= */ 200,
            /* fetchMaxBytes= */ 64,
            /* snapshotIntervalBytes= */ 500,
            /* singleNodeBootstrapDelayMs= */ 0);
    QuorumSimulation simulation =
        new QuorumSimulation(/* seed= */ 630, /* voters= */ 3, /* observers= */ 1, settings);
    simulation.crash(4);
    assertTrue(simulation.runUntil(5_000, () -> simulation.leader() != null));
    for (int i = 0; i < 60; i++) {
      simulation.append(simulation.leader());
      simulation.run(20);
    }
    simulation.run(1_000);
    for (Node node : simulation.nodes()) {
      if (node.isUp()) {
        assertThat(node.disk.state().startOffset())
            .as("member " + node.id + " gives space back")
            .isGreaterThan(10);
      }
    }

    simulation.restart(4);
    simulation.run(5_000);

    Node late = simulation.node(4);
    assertEquals(1, late.effects(SnapshotLoaded.class).size());
    assertEquals(simulation.leader().applied, late.applied);
    assertFalse(late.applied.isEmpty());
  }

  @Test
  void a_follower_at_the_log_start_needs_no_snapshot_even_if_the_snapshot_ends_in_a_later_epoch() {
    LoneMember leader =
        LoneMember.restartedWith(
            records(/* epoch= */ 0, /* from= */ 0, /* count= */ 2, /* highWatermark= */ 2),
            records(/* epoch= */ 1, /* from= */ 2, /* count= */ 3, /* highWatermark= */ 5),
            new SnapshotTaken(
                new QuorumLogSnapshot(4, 1, LoneMember.VOTERS, ByteBuffer.wrap(CONTENT)), 2));
    QuorumFixtures.elect(leader.advanceMs(1_000));

    leader.handle(
        new QuorumInput.RequestReceived(
            9, fetchBy(2, /* epoch= */ 2, /* offset= */ 2, /* lastEpoch= */ 0)));

    assertThat(leader.replicaEffects(ReplicaEffect.ReadAndRespond.class)).hasSize(1);
  }
}
