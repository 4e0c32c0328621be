package io.tidemark.internal.replication.follower;

import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.EPOCH;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.FIRST_BATCH_END;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.LEADER;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.LOG_END;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.committedLog;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.fetchError;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.noRecords;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.recordAt;
import static io.tidemark.internal.replication.follower.FollowerCoreFixture.twoBatches;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.Archived;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaSettingsBuilder;
import org.junit.jupiter.api.Test;

/** Tests when a follower fetches, and how long it lets the leader hold each fetch. */
class FetchSchedulerTest {
  private static final int CONFIGURED_WAIT_MS = ReplicaSettings.DEFAULT.fetchMaxWaitMs();
  private static final long LEADER_LOG_END = 10;

  private final FollowerCoreFixture follower = new FollowerCoreFixture(committedLog());

  @Test
  void a_waiting_consumer_causes_no_extra_fetch_if_all_records_are_committed() {
    follower.startInSync();

    follower.core.expectConsumersUntil(follower.now() + 100 * MS, follower.step());

    assertThat(follower.all(Send.class)).hasSize(1);
  }

  @Test
  void a_fetch_uses_the_configured_min_bytes_until_a_consumer_waits_at_the_follower() {
    int minBytes = 10_000;
    ReplicaSettings settings = new ReplicaSettingsBuilder().fetchMinBytes(minBytes).build();
    var batching =
        new FollowerCoreFixture(twoBatches(EPOCH, FIRST_BATCH_END), settings).startInSync();
    assertThat(batching.lastFetch().minBytes()).isEqualTo(minBytes);

    batching.core.expectConsumersUntil(batching.now() + 100 * MS, batching.step());

    assertThat(batching.lastFetch().minBytes()).isEqualTo(1);
  }

  @Test
  void a_wake_up_request_is_ignored_if_the_fetch_is_not_parked() {
    follower.startInSync();

    follower.core.wakeUp(follower.step());

    assertThat(follower.all(Send.class)).hasSize(1);
  }

  @Test
  void a_wake_up_request_resets_the_fetch_wait_of_an_idle_follower() {
    becomeIdle();

    follower.core.wakeUp(follower.step());

    assertThat(follower.lastFetch().maxWaitMs()).isEqualTo(CONFIGURED_WAIT_MS);
  }

  @Test
  void a_request_timeout_resets_the_fetch_wait_of_an_idle_follower() {
    becomeIdle();

    follower.advanceToDeadline();

    assertThat(follower.lastFetch().maxWaitMs()).isEqualTo(CONFIGURED_WAIT_MS);
  }

  @Test
  void a_new_record_resets_the_fetch_wait_of_an_idle_follower() {
    becomeIdle();

    follower.respond(recordAt(LOG_END));
    follower.completeWrite();

    assertThat(follower.lastFetch().maxWaitMs()).isEqualTo(CONFIGURED_WAIT_MS);
  }

  @Test
  void a_new_log_start_offset_resets_the_fetch_wait_of_an_idle_follower() {
    becomeIdle();

    follower.respond(
        FetchResponse.of(LOG_END, /* logStartOffset= */ FIRST_BATCH_END, LEADER, EPOCH));
    follower.completeWrite();

    assertThat(follower.lastFetch().maxWaitMs()).isEqualTo(CONFIGURED_WAIT_MS);
  }

  @Test
  void the_follower_of_a_compacted_topic_parks_its_fetch_only_when_all_records_are_uploaded() {
    follower.core.setCompacted(true);
    follower.startInSync();

    follower.respond(uploadedUpTo(LOG_END - 1));
    assertThat(follower.lastFetch().isParked()).isFalse();

    follower.respond(uploadedUpTo(LOG_END));
    assertThat(follower.lastFetch().isParked()).isTrue();
  }

  @Test
  void the_backoff_is_half_the_time_for_which_fetches_have_been_failing() {
    follower.startInSync().respond(fetchError(ErrorCode.UNKNOWN_LEADER_EPOCH));
    follower.advanceMs(400);

    follower.respond(fetchError(ErrorCode.UNKNOWN_LEADER_EPOCH));

    assertThat(follower.core.nextDeadline()).isEqualTo(follower.now() + 200 * MS);
  }

  @Test
  void a_retry_is_postponed_if_another_replica_retries_at_the_same_leader_at_that_time() {
    follower.startInSync();
    follower.throttle.retries().reserve(LEADER, follower.core.nextDeadline());

    follower.advanceToDeadline();
    assertThat(follower.all(Send.class)).hasSize(1);

    follower.advanceToDeadline();
    assertThat(follower.all(Send.class)).hasSize(2);
  }

  @Test
  void a_follower_that_polls_for_a_catch_up_turn_keeps_its_place_in_the_queue() {
    assertThat(getsTurn("earlier replica")).isTrue();
    follower.startOutOfSync().respond(noRecords(LEADER_LOG_END));
    assertThat(getsTurn("later replica")).isFalse();

    follower.advanceToDeadline();
    follower.throttle.smallLagTurns().releaseTurn("earlier replica");

    assertThat(getsTurn("later replica")).isFalse();
  }

  @Test
  void a_follower_that_fetches_ahead_is_ready_for_the_response_only_when_its_append_is_durable() {
    follower.startInSync();

    follower.respond(noRecords(LEADER_LOG_END).withRecords(recordAt(LOG_END).records()));
    long fetchAhead = follower.lastRequestId();
    assertThat(follower.core.isReadyForResponse(fetchAhead)).isFalse();

    follower.completeWrite();
    assertThat(follower.core.isReadyForResponse(fetchAhead)).isTrue();
  }

  private void becomeIdle() {
    follower.startInSync().respond(noRecords(LOG_END));
    assertThat(follower.lastFetch().isParked()).isTrue();
  }

  private boolean getsTurn(String replica) {
    return follower.throttle.smallLagTurns().requestTurn(replica, follower.now()) <= follower.now();
  }

  private static FetchResponse uploadedUpTo(long offset) {
    return noRecords(LOG_END).with(new Archived(offset, offset));
  }
}
