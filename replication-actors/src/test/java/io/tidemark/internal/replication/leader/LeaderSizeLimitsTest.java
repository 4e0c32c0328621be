package io.tidemark.internal.replication.leader;

import static io.tidemark.internal.partition.ScenarioBatches.numberedBatch;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.EPOCH;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.FOLLOWER;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.LOG_END;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.consumerFetch;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.followerFetch;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaStep;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the exact limits of a leader's waiting fetches and of its group commit. */
class LeaderSizeLimitsTest {
  private static final int RECORD_BYTES = numberedBatch(EPOCH, LOG_END, /* count= */ 1).remaining();
  private static final int MEBIBYTE = 1 << 20;

  private final LeaderCoreFixture leader = new LeaderCoreFixture();

  @Test
  void an_append_of_exactly_min_bytes_completes_a_waiting_fetch() {
    leader.replicate(followerFetch(LOG_END).withMinBytes(RECORD_BYTES));

    leader.beginAppend();

    assertThat(leader.fetchResponse().sizeInBytes()).isEqualTo(RECORD_BYTES);
  }

  @Test
  void records_before_the_fetch_offset_do_not_count_towards_min_bytes() {
    leader.replicate(followerFetch(LOG_END).withMinBytes(RECORD_BYTES + 1));

    leader.beginAppend();

    assertThat(leader.core.hasDelayedFetchOf(FOLLOWER)).isTrue();
  }

  @Test
  void a_consumer_beyond_the_limit_of_waiting_fetches_gets_an_immediate_response() {
    ReplicaStep step = leader.step();

    for (long token = 1; token <= DelayedFetches.MAX_CONSUMERS + 1; token++) {
      leader.core.handleConsumerFetch(
          token, consumerFetch(LOG_END), Fetcher.Consumer.DEFAULT, step);
    }

    assertThat(leader.effect(ReplicaEffect.Respond.class).token())
        .isEqualTo(DelayedFetches.MAX_CONSUMERS + 1);
  }

  @Test
  void a_group_commit_combines_batches_up_to_exactly_one_mebibyte() {
    var pending = new PendingBatches(EPOCH, LOG_END);
    RecordBatch half = batchOfSize(MEBIBYTE / 2);
    List.of(half, half, half).forEach(pending::add);

    assertThat(pending.drainNextWrite().buffer().remaining()).isEqualTo(MEBIBYTE);
    assertThat(pending.drainNextWrite().list()).hasSize(1);
  }

  private static RecordBatch batchOfSize(int bytes) {
    int overhead = ScenarioBatches.batch("x".repeat(bytes)).remaining() - bytes;
    return RecordBatch.at(ScenarioBatches.batch("x".repeat(bytes - overhead)), 0);
  }
}
