package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.VOTERS;
import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.QuorumFixtures.EPOCH;
import static io.tidemark.internal.quorum.QuorumFixtures.TOKEN;
import static io.tidemark.internal.quorum.QuorumFixtures.acknowledgedBy;
import static io.tidemark.internal.quorum.QuorumFixtures.activeLeader;
import static io.tidemark.internal.quorum.QuorumFixtures.appendOneRecord;
import static io.tidemark.internal.quorum.QuorumFixtures.batchAt;
import static io.tidemark.internal.quorum.QuorumFixtures.elect;
import static io.tidemark.internal.quorum.QuorumFixtures.follower;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.SnapshotTaken;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.protocol.controller.QuorumDescription.Replica;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchSnapshotRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.quorum.model.QuorumEffect.HighWatermarkMoved;
import io.tidemark.internal.quorum.model.QuorumEffect.LeaderChanged;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumInput.RequestReceived;
import io.tidemark.internal.replication.ReplicaEffect.ReadAndRespond;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the quorum's leader and the other members respond to requests for the metadata log. */
class MetadataLogRequestsTest {
  private static final int ANY_EPOCH = -1;
  private static final long LOG_START = 2;

  /** Returns the leader of epoch 1, which has deleted the first two of five records of epoch 0. */
  private static LoneMember leaderWithSnapshot() {
    var snapshot = new QuorumLogSnapshot(LOG_START, /* epoch= */ 0, VOTERS, batchAt(0));
    LoneMember member =
        LoneMember.restartedWith(
            records(/* epoch= */ 0, /* from= */ 0, /* count= */ 5, /* highWatermark= */ 5),
            new SnapshotTaken(snapshot, LOG_START));
    return elect(member.advanceMs(1_000)).handle(acknowledgedBy(2, /* offset= */ 6));
  }

  private static QuorumInput consumerFetch(PartitionId partition, int epoch, long offset) {
    return new RequestReceived(
        TOKEN,
        FetchRequest.forConsumer(
            partition, epoch, offset, /* maxWaitMs= */ 0, /* maxBytes= */ 1_000));
  }

  private static ErrorCode errorOf(LoneMember member, QuorumInput fetch) {
    return member.handle(fetch).responses(FetchResponse.class).get(0).error();
  }

  @ParameterizedTest
  @CsvSource({"-1, NOT_LEADER_OR_FOLLOWER", "0, FENCED_LEADER_EPOCH", "6, UNKNOWN_LEADER_EPOCH"})
  void a_follower_in_epoch_5_rejects_a_fetch_with_an_error_that_says_who_is_out_of_date(
      int epoch, ErrorCode expected) {
    assertEquals(
        expected, errorOf(follower(), consumerFetch(PartitionId.METADATA, epoch, /* offset= */ 0)));
  }

  @Test
  void a_follower_rejects_a_fetch_for_another_partition_as_an_unknown_topic() {
    var other = new PartitionId(new UUID(5, 5), 0);

    assertEquals(
        ErrorCode.UNKNOWN_TOPIC_ID,
        errorOf(follower(), consumerFetch(other, EPOCH, /* offset= */ 0)));
  }

  @Test
  void a_consumer_below_the_log_start_is_redirected_to_the_snapshot() {
    assertEquals(
        ErrorCode.SNAPSHOT_NEEDED,
        errorOf(
            leaderWithSnapshot(), consumerFetch(PartitionId.METADATA, ANY_EPOCH, LOG_START - 1)));
  }

  @Test
  void a_consumer_at_the_log_start_reads_only_up_to_the_high_watermark() {
    LoneMember leader = leaderWithSnapshot().handle(appendOneRecord());

    leader.handle(consumerFetch(PartitionId.METADATA, ANY_EPOCH, LOG_START));

    ReadAndRespond read = leader.replicaEffects(ReadAndRespond.class).get(0);
    assertEquals(LOG_START, read.fromOffset());
    assertEquals(6, read.limitOffset());
  }

  @Test
  void a_follower_whose_log_ends_at_the_log_start_in_another_epoch_needs_the_snapshot() {
    assertEquals(
        ErrorCode.SNAPSHOT_NEEDED, errorOf(leaderWithSnapshot(), acknowledgedBy(3, LOG_START)));
  }

  @Test
  void a_voter_that_downloads_the_snapshot_counts_towards_the_live_majority() {
    LoneMember leader = leaderWithSnapshot().advanceMs(1_000);

    leader.handle(
        new RequestReceived(
            TOKEN,
            new FetchSnapshotRequest(
                /* replicaId= */ 3,
                directory(3),
                /* leaderEpoch= */ 1,
                FetchSnapshotRequest.LATEST,
                ANY_EPOCH,
                /* position= */ 0,
                /* maxBytes= */ 1)));

    assertTrue(leader.advanceMs(1_000).core.isLeader());
  }

  @Test
  void the_leader_reports_where_an_earlier_epoch_ends() {
    LoneMember leader = leaderWithSnapshot();

    leader.handle(
        new RequestReceived(
            TOKEN,
            new OffsetsForLeaderEpochRequest(
                PartitionId.METADATA, /* leaderEpoch= */ 1, /* epoch= */ 0)));

    assertEquals(5, leader.responses(OffsetsForLeaderEpochResponse.class).get(0).endOffset());
  }

  @Test
  void the_leader_rejects_a_request_that_is_not_part_of_replication() {
    LoneMember leader = activeLeader();

    leader.handle(
        new RequestReceived(TOKEN, ListOffsetsRequest.probe(PartitionId.METADATA, ANY_EPOCH)));

    assertEquals(
        ErrorCode.INVALID_REQUEST, leader.responses(ListOffsetsResponse.class).get(0).error());
  }

  @Test
  void a_fetch_that_commits_nothing_publishes_neither_the_high_watermark_nor_the_leader_again() {
    LoneMember leader = activeLeader().handle(acknowledgedBy(2, /* offset= */ 1));

    assertThat(leader.effects(HighWatermarkMoved.class)).isEmpty();
    assertThat(leader.effects(LeaderChanged.class)).isEmpty();
  }

  @Test
  void the_quorum_description_has_the_progress_of_each_voter_and_observer() {
    LoneMember leader = LoneMember.leading().handle(acknowledgedBy(2, /* offset= */ 1));
    leader.handle(acknowledgedBy(4, /* offset= */ 1)).handle(appendOneRecord());

    QuorumDescription quorum = leader.core.describe(SECONDS.toNanos(1));

    assertThat(quorum.voters()).extracting(Replica::brokerId).containsExactly(1, 2, 3);
    assertThat(quorum.voters()).extracting(Replica::endOffset).containsExactly(2L, 1L, -1L);
    assertThat(quorum.observers()).extracting(Replica::brokerId).containsExactly(4);
  }
}
