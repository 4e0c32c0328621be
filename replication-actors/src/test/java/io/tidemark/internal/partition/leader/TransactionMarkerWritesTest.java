package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.leader.LeaderFixture.B;
import static io.tidemark.internal.partition.leader.LeaderFixture.LEADER;
import static io.tidemark.internal.partition.leader.TransactionFixture.COORDINATOR_EPOCH;
import static io.tidemark.internal.partition.leader.TransactionFixture.LEGACY_PRODUCER;
import static io.tidemark.internal.partition.leader.TransactionFixture.PRODUCER;
import static io.tidemark.internal.partition.leader.TransactionFixture.PRODUCER_ID;
import static io.tidemark.internal.partition.leader.TransactionFixture.producer;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Which commit and abort markers a leader appends, and how it reports a marker that never comes.
 */
class TransactionMarkerWritesTest {
  private static final long HANGING_MS = MINUTES.toMillis(20);

  private final LeaderFixture fixture = new LeaderFixture(B);
  private final TransactionFixture partition =
      new TransactionFixture(fixture, ReplicaSettings.DEFAULT);

  @BeforeEach
  void commitWithoutTheFollower() {
    fixture.setIsr(LEADER);
  }

  private boolean isTransactionOpen() {
    return fixture.writer.log().transactions().isOpen(PRODUCER_ID);
  }

  @Test
  void a_retried_marker_is_deduplicated_and_acknowledged_only_when_the_original_is_committed() {
    partition.begin(PRODUCER, 0);
    long original = partition.writeMarker(COORDINATOR_EPOCH);

    long retry = partition.writeMarker(COORDINATOR_EPOCH);
    assertNull(fixture.responseTo(retry));
    partition.completeWrites();

    assertEquals(1, partition.offsetOf(original));
    assertEquals(1, partition.offsetOf(retry));
    assertFalse(isTransactionOpen());
  }

  @Test
  void
      a_retried_legacy_marker_is_deduplicated_and_acknowledged_only_when_the_original_is_committed() {
    partition.begin(LEGACY_PRODUCER, 0);
    partition.writeLegacyMarker(/* transaction= */ 1);

    long retry = partition.writeLegacyMarker(/* transaction= */ 1);
    assertNull(fixture.responseTo(retry));
    partition.completeWrites();

    assertEquals(1, partition.offsetOf(retry));
  }

  @Test
  void a_delayed_marker_is_rejected_after_the_producer_has_begun_its_next_transaction() {
    partition.begin(PRODUCER, 0);
    partition.writeMarker(COORDINATOR_EPOCH);
    partition.begin(producer(PRODUCER_ID, /* epoch= */ 1), 0);

    long delayed = partition.writeMarker(COORDINATOR_EPOCH);

    assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH, fixture.errorOf(delayed));
  }

  @Test
  void a_delayed_legacy_marker_does_not_end_the_next_transaction_of_the_same_producer_epoch() {
    partition.begin(LEGACY_PRODUCER, 0);
    partition.writeLegacyMarker(/* transaction= */ 1);
    partition.begin(LEGACY_PRODUCER, 1);

    partition.writeLegacyMarker(/* transaction= */ 1);
    partition.completeWrites();

    assertTrue(isTransactionOpen());
  }

  @Test
  void the_marker_of_a_replaced_coordinator_is_rejected() {
    partition.writeMarker(COORDINATOR_EPOCH);

    long stale = partition.writeMarker(COORDINATOR_EPOCH - 1);

    assertEquals(ErrorCode.TRANSACTION_COORDINATOR_FENCED, fixture.errorOf(stale));
  }

  @Test
  void a_marker_is_rejected_while_the_isr_is_below_its_minimum_size() {
    fixture.setMinIsr(2);

    assertEquals(
        ErrorCode.NOT_ENOUGH_REPLICAS, fixture.errorOf(partition.writeMarker(COORDINATOR_EPOCH)));
    assertFalse(fixture.writer.isBusy());
  }

  @Test
  void a_transaction_without_a_marker_is_reported_as_hanging_after_20_minutes() {
    partition.begin(PRODUCER, 0);
    partition.transactions.handleTimePassed(fixture.step());

    partition.advanceMs(HANGING_MS - 1);
    assertThat(fixture.drain(ReplicaEffect.Report.class)).isEmpty();
    partition.advanceMs(1);

    assertThat(fixture.drain(ReplicaEffect.Report.class))
        .hasSize(1)
        .allMatch(ReplicaEffect.Report::warning);
  }
}
