package io.tidemark.internal.replication.leader;

import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.EPOCH;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.FIRST_BATCH_END;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.FOLLOWER;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.LEADER;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.LOG_END;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.MAX_BYTES;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.MAX_WAIT_MS;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.TOKEN;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.consumerFetch;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.followerFetch;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.protocol.replica.FetchProducersRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaEffect.ReadAndRespond;
import io.tidemark.internal.replication.throttle.TokenBucket;
import org.junit.jupiter.api.Test;

/**
 * Tests which requests a leader rejects, and which records it serves to followers and consumers.
 */
class LeaderCoreTest {
  private static final int OLD_EPOCH = EPOCH - 1;

  private final LeaderCoreFixture leader = new LeaderCoreFixture();

  @Test
  void a_follower_fetch_from_an_older_leader_epoch_is_fenced_and_acknowledges_nothing() {
    var outdated =
        FetchRequest.of(
            followerFetch(LOG_END).fetcher(),
            PARTITION,
            OLD_EPOCH,
            LOG_END,
            MAX_WAIT_MS,
            MAX_BYTES);

    assertThat(leader.replicate(outdated)).isFalse();
    assertThat(leader.response().error()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
  }

  @Test
  void a_follower_fetch_below_the_log_start_offset_acknowledges_nothing() {
    leader.commitUpTo(LOG_END);
    leader.persist(new LogEvent.LogStartAdvanced(LOG_END));

    assertThat(leader.replicate(followerFetch(FIRST_BATCH_END))).isFalse();
    assertThat(leader.response().error()).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
  }

  @Test
  void a_follower_with_all_committed_records_may_fetch_without_a_last_epoch() {
    assertThat(leader.replicate(followerFetch(LOG_END).withLastFetchedEpoch(-1))).isTrue();
  }

  @Test
  void the_fetch_of_a_diverged_follower_acknowledges_nothing() {
    assertThat(leader.replicate(followerFetch(LOG_END).withLastFetchedEpoch(OLD_EPOCH))).isFalse();
    assertThat(leader.fetchResponse().diverging()).isNotNull();
  }

  @Test
  void a_consumer_fetch_from_an_older_leader_epoch_is_fenced() {
    leader.consume(FetchRequest.forConsumer(PARTITION, OLD_EPOCH, LOG_END, MAX_WAIT_MS, MAX_BYTES));

    assertThat(leader.response().error()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
  }

  @Test
  void a_request_for_epoch_offsets_from_an_older_leader_epoch_is_fenced() {
    leader.core.handleOffsetsForLeaderEpoch(
        TOKEN, new OffsetsForLeaderEpochRequest(PARTITION, OLD_EPOCH, OLD_EPOCH), leader.step());

    assertThat(leader.response().error()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
  }

  @Test
  void a_request_for_producer_ids_from_an_older_leader_epoch_is_fenced() {
    leader.core.handleFetchProducers(
        TOKEN,
        new FetchProducersRequest(
            PARTITION, OLD_EPOCH, /* logStartOffset= */ 1, /* afterProducerId= */ -1),
        leader.step());

    assertThat(leader.response().error()).isEqualTo(ErrorCode.FENCED_LEADER_EPOCH);
  }

  @Test
  void a_consumer_can_be_redirected_to_the_broker_with_id_zero() {
    leader.redirectConsumersTo(0);

    leader.consume(consumerFetch(LOG_END));

    assertThat(leader.fetchResponse().preferredReadReplica()).isZero();
  }

  @Test
  void a_waiting_consumer_whose_records_were_deleted_gets_offset_out_of_range() {
    leader.consume(consumerFetch(FIRST_BATCH_END));

    leader.persist(new LogEvent.LogStartAdvanced(LOG_END));
    leader.commitUpTo(LOG_END);

    assertThat(leader.response().error()).isEqualTo(ErrorCode.OFFSET_OUT_OF_RANGE);
  }

  @Test
  void
      an_expired_consumer_fetch_at_the_high_watermark_gets_an_empty_response_without_a_disk_read() {
    leader.commitUpTo(FIRST_BATCH_END);
    leader.consume(consumerFetch(FIRST_BATCH_END));

    leader.advanceMs(MAX_WAIT_MS);

    assertThat(leader.effects())
        .containsExactly(
            new ReplicaEffect.Respond(
                TOKEN, FetchResponse.of(FIRST_BATCH_END, /* logStartOffset= */ 0, LEADER, EPOCH)));
  }

  @Test
  void only_a_read_committed_consumer_stops_at_an_open_transaction() {
    leader.persist(
        new BatchesAppended(
            ScenarioBatches.transactionalRecord(/* producerId= */ 1, EPOCH, LOG_END),
            /* highWatermark= */ 0));
    leader.commitUpTo(LOG_END + 1);

    assertThat(readLimit(IsolationLevel.READ_COMMITTED)).isEqualTo(LOG_END);
    assertThat(readLimit(IsolationLevel.READ_UNCOMMITTED)).isEqualTo(LOG_END + 1);
  }

  @Test
  void a_waiting_consumer_fetch_fails_when_leadership_ends() {
    leader.consume(consumerFetch(LOG_END));

    leader.core.end(ErrorCode.NOT_LEADER_OR_FOLLOWER, leader.step());

    assertThat(leader.response().error()).isEqualTo(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void a_follower_fetch_that_waits_for_min_bytes_needs_no_timer_before_it_expires() {
    leader.replicate(followerFetch(LOG_END).withMinBytes(MAX_BYTES));

    leader.beginAppend();

    assertThat(leader.core.nextDeadline(leader.now())).isEqualTo(leader.now() + MAX_WAIT_MS * MS);
  }

  @Test
  void a_timer_for_the_replication_quota_is_set_only_if_the_throttled_follower_lacks_records() {
    var exhausted = new TokenBucket(/* bytesPerSecond= */ 100);
    exhausted.consume(/* bytes= */ 200, leader.now());
    leader.throttleFollower(exhausted);

    leader.replicate(followerFetch(FIRST_BATCH_END));
    assertThat(leader.core.nextDeadline(leader.now()))
        .isEqualTo(exhausted.availableAtNanos(leader.now()));

    leader.replicate(followerFetch(LOG_END));
    assertThat(leader.core.nextDeadline(leader.now())).isEqualTo(leader.now() + MAX_WAIT_MS * MS);
  }

  @Test
  void the_wake_up_delay_counts_from_the_response_and_not_from_the_fetch() {
    long delayNanos = 100 * MS;
    leader.replicate(followerFetch(LOG_END));

    leader.advanceMs(MAX_WAIT_MS);

    assertThat(leader.core.followers().get(FOLLOWER).nextWakeUpNanos(delayNanos))
        .isEqualTo(leader.now() + delayNanos);
  }

  @Test
  void a_follower_that_has_only_the_committed_records_has_not_caught_up() {
    leader.commitUpTo(FIRST_BATCH_END);

    leader.replicate(followerFetch(FIRST_BATCH_END));

    FollowerProgress progress = leader.core.followers().get(FOLLOWER);
    assertThat(progress.isCaughtUp(LOG_END, leader.now(), /* lagTimeNanos= */ 100 * MS)).isFalse();
  }

  @Test
  void a_read_committed_consumer_stops_at_the_high_watermark_if_no_transaction_is_open() {
    leader.commitUpTo(FIRST_BATCH_END);

    assertThat(readLimit(IsolationLevel.READ_COMMITTED)).isEqualTo(FIRST_BATCH_END);
  }

  private long readLimit(IsolationLevel isolation) {
    leader.consume(
        consumerFetch(/* offset= */ 0)
            .withFetcher(new Fetcher.Consumer(/* rack= */ "", isolation)));
    return leader.effect(ReadAndRespond.class).limitOffset();
  }
}
