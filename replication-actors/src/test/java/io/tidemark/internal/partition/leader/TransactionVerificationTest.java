package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.leader.TransactionFixture.LEGACY_PRODUCER;
import static io.tidemark.internal.partition.leader.TransactionFixture.PRODUCER;
import static io.tidemark.internal.partition.leader.TransactionFixture.PRODUCER_ID;
import static io.tidemark.internal.partition.leader.TransactionFixture.legacyProducer;
import static io.tidemark.internal.partition.leader.TransactionFixture.producer;
import static io.tidemark.internal.partition.leader.TransactionFixture.transactionalBatch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaSettingsBuilder;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A leader opens a transaction only with a valid first batch that the coordinator has confirmed.
 */
class TransactionVerificationTest {
  private static final long OTHER_ID = PRODUCER_ID + 1;
  private static final long TIMEOUT_MS = 30_000;
  private static final int MAX_WAITING = 10_000;

  private final LeaderFixture fixture = new LeaderFixture();
  private TransactionFixture partition = new TransactionFixture(fixture, ReplicaSettings.DEFAULT);

  @Test
  void the_first_batches_of_a_transaction_share_one_verification_and_are_appended_in_order() {
    long first = partition.produce(PRODUCER, 0);
    long second = partition.produce(PRODUCER, 1);
    assertFalse(fixture.writer.isBusy());

    partition.confirm(partition.verificationId());

    assertEquals(0, partition.offsetOf(first));
    assertEquals(1, partition.offsetOf(second));
  }

  @Test
  void a_confirmation_does_not_release_the_batch_of_another_producer() {
    partition.produce(PRODUCER, 0);
    long verification = partition.verificationId();
    long other = partition.produce(producer(OTHER_ID, /* epoch= */ 0), 0);

    partition.confirm(verification);

    assertNull(fixture.responseTo(other));
  }

  @Test
  void a_batch_is_verified_again_if_a_marker_was_appended_during_its_verification() {
    long write = partition.produce(LEGACY_PRODUCER, 0);
    partition.writeLegacyMarker(/* transaction= */ 1);

    partition.confirm(partition.verificationId());
    assertNull(fixture.responseTo(write));
    partition.confirm(partition.verificationId());

    assertEquals(1, partition.offsetOf(write));
  }

  @Test
  void a_delayed_batch_of_an_aborted_legacy_transaction_does_not_open_the_next_transaction() {
    TransactionalProducer abandoned = LEGACY_PRODUCER.onConnection(1);
    partition.begin(abandoned, 0);
    abortLegacyTransaction();

    long delayed = partition.produce(abandoned, 1);
    partition.confirm(partition.verificationId());

    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, fixture.errorOf(delayed));
  }

  @Test
  void delayed_batches_of_an_aborted_legacy_transaction_do_not_join_the_next_open_transaction() {
    TransactionalProducer abandoned = LEGACY_PRODUCER.onConnection(1);
    TransactionalProducer live = LEGACY_PRODUCER.onConnection(2);
    partition.begin(abandoned, 0);
    abortLegacyTransaction();
    partition.produce(live, 1);
    partition.confirm(partition.verificationId());
    partition.begin(live, 1);

    long delayed = partition.produce(abandoned, 2);
    long delayedBehindIt = partition.produce(abandoned, 3);
    partition.completeWrites();

    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, fixture.errorOf(delayed));
    assertEquals(ErrorCode.NOT_ENOUGH_REPLICAS, fixture.errorOf(delayedBehindIt));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void batches_behind_a_batch_that_must_be_repeated_get_the_same_retriable_error(
      boolean isProducerInLog) {
    if (isProducerInLog) {
      partition.begin(LEGACY_PRODUCER, 0);
    }
    abortLegacyTransaction();
    int sequence = isProducerInLog ? 1 : 0;
    long first = partition.produce(LEGACY_PRODUCER, sequence);
    long second = partition.produce(LEGACY_PRODUCER, sequence + 1);
    partition.confirm(partition.verificationId());
    long third = partition.produce(LEGACY_PRODUCER, sequence + 2);
    partition.completeWrites();

    assertThat(List.of(first, second, third).stream().map(fixture::errorOf))
        .containsOnly(ErrorCode.NOT_ENOUGH_REPLICAS);

    partition.begin(LEGACY_PRODUCER, sequence);
    long skipping = partition.produce(LEGACY_PRODUCER, sequence + 2);
    partition.completeWrites();

    assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, fixture.errorOf(skipping));
  }

  private void abortLegacyTransaction() {
    partition.writeLegacyMarker(/* transaction= */ 1);
    partition.completeWrites();
    partition.mayHaveAborted = true;
  }

  @Test
  void a_batch_fails_with_invalid_producer_epoch_if_the_coordinator_has_fenced_its_producer() {
    long write = partition.produce(PRODUCER, 0);

    partition.reject(partition.verificationId(), ErrorCode.PRODUCER_FENCED);

    assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH, fixture.errorOf(write));
  }

  @Test
  void a_producer_from_before_a_restore_cannot_open_a_transaction() {
    fixture.setRestore(
        new TopicRestoreState(
            /* source= */ null,
            /* sealed= */ false,
            /* retentionPaused= */ false,
            /* fencedBelow= */ PRODUCER_ID + 1));
    long write = partition.produce(PRODUCER, 0);

    partition.confirm(partition.verificationId());

    assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH, fixture.errorOf(write));
  }

  @Test
  void
      a_transactional_batch_is_invalid_without_acks_all_or_without_its_own_producer_in_the_request() {
    ByteBuffer batch = transactionalBatch(PRODUCER, 0);

    List<Long> writes =
        List.of(
            partition.produce(Acks.LEADER, batch, PRODUCER),
            partition.produce(Acks.ALL, batch, /* producer= */ null),
            partition.produce(Acks.ALL, batch, producer(OTHER_ID, /* epoch= */ 0)),
            partition.produce(Acks.ALL, batch, producer(PRODUCER_ID, /* epoch= */ 1)));

    assertThat(writes.stream().map(fixture::errorOf)).containsOnly(ErrorCode.INVALID_REQUEST);
  }

  @Test
  void a_non_transactional_batch_is_rejected_while_its_producer_has_an_open_transaction() {
    partition.begin(PRODUCER, 0);
    ByteBuffer batch =
        ScenarioBatches.idempotentBatch(PRODUCER_ID, PRODUCER.epoch(), /* sequence= */ 1, "m");

    long write = partition.produce(Acks.ALL, batch, /* producer= */ null);

    assertEquals(ErrorCode.INVALID_TXN_STATE, fixture.errorOf(write));
  }

  @Test
  void a_new_transaction_must_abort_if_the_log_lacks_the_marker_of_the_previous_transaction() {
    partition.begin(PRODUCER, 0);
    long write = partition.produce(producer(PRODUCER_ID, /* epoch= */ 1), 0);

    partition.confirm(partition.verificationId());

    assertEquals(ErrorCode.TRANSACTION_ABORTABLE, fixture.errorOf(write));
  }

  @Test
  void a_transaction_that_does_not_begin_at_sequence_number_zero_is_rejected() {
    assertEquals(
        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, fixture.errorOf(partition.produce(PRODUCER, 1)));
  }

  @Test
  void an_unknown_legacy_producer_cannot_skip_a_rejected_batch_until_its_own_transaction_ends() {
    TransactionalProducer other = legacyProducer(OTHER_ID);
    for (TransactionalProducer producer : List.of(LEGACY_PRODUCER, other)) {
      partition.produce(producer, 5);
      partition.reject(partition.verificationId(), ErrorCode.REQUEST_TIMED_OUT);
    }
    assertEquals(
        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
        fixture.errorOf(partition.produce(LEGACY_PRODUCER.onConnection(2), 6)));

    partition.writeLegacyMarker(/* transaction= */ 1);

    assertNull(fixture.responseTo(partition.produce(LEGACY_PRODUCER, 6)));
    assertEquals(
        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, fixture.errorOf(partition.produce(other, 6)));
  }

  @Test
  void
      an_unknown_legacy_producer_cannot_skip_a_rejected_batch_when_the_table_of_producers_is_full() {
    for (int i = 0; i < MAX_WAITING; i++) {
      partition.produce(legacyProducer(PRODUCER_ID + i), 5);
    }
    partition.advanceMs(TIMEOUT_MS);

    long skipping = partition.produce(LEGACY_PRODUCER, 6);

    assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, fixture.errorOf(skipping));
  }

  @Test
  void a_batch_times_out_if_the_coordinator_does_not_respond_for_30_seconds() {
    long write = partition.produce(PRODUCER, 0);
    assertEquals(fixture.inMs(TIMEOUT_MS), partition.transactions.nextDeadline());

    partition.advanceMs(TIMEOUT_MS - 1);
    assertNull(fixture.responseTo(write));
    partition.advanceMs(1);

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, fixture.errorOf(write));
  }

  @Test
  void an_idle_partition_warns_of_a_transaction_that_has_been_open_for_20_minutes() {
    partition.begin(PRODUCER, 0);

    for (int minute = 0; minute < 20; minute++) {
      partition.advanceMs(minute == 0 ? 0 : 60_000);
      assertEquals(fixture.inMs(60_000), partition.transactions.nextDeadline());
    }
    assertThat(fixture.drain(ReplicaEffect.Report.class)).isEmpty();
    partition.advanceMs(60_000);

    assertThat(fixture.drain(ReplicaEffect.Report.class))
        .singleElement()
        .asString()
        .contains("the transaction at offset 0 has been open for over 20 minutes");
  }

  @Test
  void a_batch_that_waits_for_the_coordinator_fails_when_the_leadership_ends() {
    long write = partition.produce(PRODUCER, 0);

    partition.transactions.failAll(ErrorCode.NOT_LEADER_OR_FOLLOWER, "replaced", fixture.step());

    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, fixture.errorOf(write));
  }

  @Test
  void batches_are_rejected_only_while_too_many_bytes_wait_for_coordinators() {
    int oneBatch = transactionalBatch(PRODUCER, 0).remaining();
    partition =
        new TransactionFixture(
            fixture, new ReplicaSettingsBuilder().pendingMaxBytes(oneBatch).build());
    partition.produce(PRODUCER, 0);

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, fixture.errorOf(partition.produce(PRODUCER, 1)));
    partition.advanceMs(TIMEOUT_MS);

    assertNull(fixture.responseTo(partition.produce(PRODUCER, 0)));
  }

  @Test
  void batches_are_rejected_only_while_too_many_batches_wait_for_coordinators() {
    for (int sequence = 0; sequence < MAX_WAITING; sequence++) {
      partition.produce(PRODUCER, sequence);
    }

    assertEquals(
        ErrorCode.REQUEST_TIMED_OUT, fixture.errorOf(partition.produce(PRODUCER, MAX_WAITING)));
    partition.advanceMs(TIMEOUT_MS);

    assertNull(fixture.responseTo(partition.produce(PRODUCER, 0)));
  }
}
