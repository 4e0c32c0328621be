package io.tidemark.internal.replication.leader;

import static io.tidemark.internal.partition.ScenarioBatches.numberedBatch;
import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.EPOCH;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.FIRST_BATCH_END;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.FOLLOWER;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.LOG_END;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.TOKEN;
import static io.tidemark.internal.replication.leader.LeaderCoreFixture.followerFetch;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaEffect.ReadAndRespond;
import io.tidemark.internal.replication.ReplicaSettings;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a leader's pushes and fetch responses complement each other, and repeat nothing. */
class LeaderPushTest {
  private final LeaderCoreFixture leader = new LeaderCoreFixture();

  @BeforeEach
  void enablePushes() {
    leader.enablePushes();
  }

  @Test
  void a_fetch_in_the_current_epoch_becomes_the_destination_of_later_pushes() {
    leader.replicate(followerFetch(LOG_END));

    assertThat(leader.effects()).containsExactly(new ReplicaEffect.KeepFetch(FOLLOWER, TOKEN));
  }

  @Test
  void the_append_in_flight_is_pushed_together_with_the_response_that_has_the_durable_records() {
    leader.beginAppend();

    leader.replicate(followerFetch(FIRST_BATCH_END));

    assertThat(leader.effect(ReadAndRespond.class).limitOffset()).isEqualTo(LOG_END);
    assertThat(leader.effect(ReplicaEffect.Push.class).response().records())
        .isEqualTo(numberedBatch(EPOCH, LOG_END, /* count= */ 1));
  }

  @Test
  void a_high_watermark_that_was_in_a_fetch_response_is_not_pushed() {
    leader.commitUpTo(FIRST_BATCH_END);
    leader.replicate(followerFetch(FIRST_BATCH_END));

    leader.core.pushHighWatermark(leader.step());

    assertThat(leader.effects()).isEmpty();
  }

  @Test
  void the_same_high_watermark_is_pushed_only_once() {
    leader.replicate(followerFetch(FIRST_BATCH_END));
    commitAndPush(FIRST_BATCH_END);
    assertThat(leader.effect(ReplicaEffect.Push.class).response().highWatermark())
        .isEqualTo(FIRST_BATCH_END);

    leader.core.pushHighWatermark(leader.step());

    assertThat(leader.effects()).isEmpty();
  }

  @Test
  void a_push_postpones_the_next_high_watermark_update() {
    leader.replicate(followerFetch(FIRST_BATCH_END));
    commitAndPush(FIRST_BATCH_END);

    leader.replicate(followerFetch(LOG_END));
    leader.commitUpTo(LOG_END);

    assertThat(leader.core.nextDeadline(leader.now()))
        .isEqualTo(leader.now() + ReplicaSettings.HIGH_WATERMARK_INTERVAL_NANOS);
  }

  @Test
  void upload_progress_that_was_pushed_does_not_complete_the_next_fetch() {
    leader.replicate(followerFetch(FIRST_BATCH_END));
    leader.core.setArchived(FIRST_BATCH_END, FIRST_BATCH_END);
    commitAndPush(FIRST_BATCH_END);

    leader.replicate(followerFetch(LOG_END));

    assertThat(leader.core.hasDelayedFetchOf(FOLLOWER)).isTrue();
  }

  @Test
  void a_push_that_completes_a_waiting_fetch_restarts_the_wake_up_delay() {
    long delayNanos = 100 * MS;
    leader.commitUpTo(FIRST_BATCH_END);
    leader.replicate(followerFetch(FIRST_BATCH_END));
    leader.replicate(followerFetch(LOG_END));
    leader.advanceMs(1);

    commitAndPush(LOG_END);

    assertThat(leader.fetchResponse().highWatermark()).isEqualTo(LOG_END);
    assertThat(leader.core.followers().get(FOLLOWER).nextWakeUpNanos(delayNanos))
        .isEqualTo(leader.now() + delayNanos);
  }

  @Test
  void a_follower_whose_log_is_not_known_to_end_in_the_current_epoch_gets_no_pushes() {
    leader.replicate(followerFetch(LOG_END).withLastFetchedEpoch(-1));

    assertThat(leader.effects()).noneMatch(ReplicaEffect.KeepFetch.class::isInstance);
  }

  private void commitAndPush(long offset) {
    leader.commitUpTo(offset);
    leader.core.pushHighWatermark(leader.step());
  }
}
