package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.scenario.TransactionScenario.GROUP;
import static io.tidemark.simulation.scenario.TransactionScenario.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.CommitInTransaction;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.simulation.SimulatedCoordinatorRuntime;
import io.tidemark.simulation.SimulatedNode;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how the transaction and group coordinators handle commits, aborts, timeouts and failovers,
 * on three simulated nodes. A prefix such as {@code t08} is the scenario's number in {@code
 * docs/internals/protocol.md}.
 */
class CoordinatedTransactionsTest {

  private TransactionScenario s;
  private TransactionalProducer a;

  @BeforeEach
  void aHasAnOpenTransactionInPartitionZero() {
    s = new TransactionScenario();
    a = s.init("a");
    s.write(a, 0, "a1");
  }

  @Test
  void t01_records_in_three_partitions_become_visible_only_after_the_commit() {
    s.write(a, 1, "a2");
    s.write(a, 2, "a3");
    assertEquals(List.of(), s.read(0));
assertEquals(List.of(), s.read(1));
assertEquals(List.of(), s.read(2));

    s.commit(a);

    assertEquals(List.of("a1"), s.read(0));
assertEquals(List.of("a2"), s.read(1));
assertEquals(List.of("a3"), s.read(2));
  }

  @Test
  void t02_an_abort_hides_the_transactions_records_and_discards_its_consumer_offsets() {
    s.write(a, 1, "a2");
    s.ask(s.plain("plain"));
    s.ask(new CommitInTransaction(s.offset(GROUP, 7), a));

    s.abort(a);

    assertEquals(List.of("plain"), s.read(0));
assertEquals(List.of(), s.read(1));
    assertEquals(List.of(), s.committedOffsets());
  }

  @Test
  void t08_a_new_coordinator_completes_a_prepared_commit_even_after_the_transaction_timeout() {
    s.write(a, 1, "a2");
    s.holdMarkers();
    s.commit(a);
    s.sim.wallClockJumpMs = 2 * TIMEOUT_MS;
    s.settle();

    s.failOver(s.coordinator(TopicName.TRANSACTIONS));

    assertEquals(List.of("a1"), s.read(0));
assertEquals(List.of("a2"), s.read(1));
  }

  @Test
  void
      t09_a_second_producer_with_the_same_transactional_id_fences_the_first_and_is_named_in_the_error() {
    TransactionalProducer second = s.init("a");
    s.write(second, 0, "second");
    s.commit(second);

    var fenced = (TransactionResponse.Failed) s.ask(new EndTransaction(a, /* commit= */ true));

    assertEquals(ErrorCode.PRODUCER_FENCED, fenced.error());
    assertTrue(
        fenced.message().startsWith("the test took over the transactional id 'a' at 1970-"),
        fenced.message());
    assertEquals(
        ErrorCode.PRODUCER_FENCED,
        s.ask(new InitProducer(a, /* timeoutMs= */ 1_000, TransactionScenario.INSTANCE, /* owner= */ "first")).error());
    assertEquals(List.of("second"), s.read(0));
  }

  @Test
  void t11_after_a_transaction_timeout_the_commit_fails_but_the_producer_can_abort_and_continue() {
    s.ask(s.plain("plain"));
    s.failOver(s.coordinator(TopicName.TRANSACTIONS));

    s.sim.wallClockJumpMs = TIMEOUT_MS;

    assertEquals(List.of("plain"), s.read(0));
    assertEquals(ErrorCode.TRANSACTION_ABORTABLE, s.ask(new EndTransaction(a, /* commit= */ true)).error());
    s.write(s.abort(a), 0, "a2");
  }

  @Test
  void
      t12_a_partition_with_a_pending_transactional_offset_is_assigned_to_a_new_member_only_after_the_commit() {
    long version = s.join("first").version();
    assertEquals(
        ErrorCode.NONE,
        s.ask(new CommitInTransaction(s.offset(GROUP, "first", version, 7), a)).error());
    s.ask(new GroupRequest.Leave(GROUP, "first"));

    assertEquals(2, s.join("second").partitions().size());
    assertEquals(
        ErrorCode.UNKNOWN_MEMBER_ID,
        s.ask(new CommitInTransaction(s.offset(GROUP, "first", version, 9), a)).error());
    s.commit(a);
    s.settle();
    assertEquals(7, s.join("second").partitions().get(0).offset());
  }

  @Test
  void t18_a_commit_retried_after_a_coordinator_failover_gets_the_same_response() {
    TransactionalProducer next = s.commit(a);

    s.failOver(s.coordinator(TopicName.TRANSACTIONS));

    assertEquals(next, s.commit(a));
    assertEquals(ErrorCode.INVALID_TXN_STATE, s.ask(new EndTransaction(a, /* commit= */ false)).error());
  }

  @Test
  @Tag("long")
  void t19_a_commit_at_the_maximum_producer_epoch_returns_a_new_producer_id() {
    a = s.initAtMaxEpoch("a");
    s.write(a, 0, "last");

    TransactionalProducer next = s.commit(a);

    assertEquals(0, next.epoch());
    assertNotEquals(a.producerId(), next.producerId());
    s.failOver(s.coordinator(TopicName.TRANSACTIONS));
    assertEquals(next, s.commit(a));
    s.write(next, 0, "first");
    s.commit(next);
    assertEquals(List.of("last", "first"), s.read(0));
  }

  @Test
  void t20_a_consume_transform_produce_loop_that_crashes_after_any_step_copies_each_record_once() {
    for (int steps : List.of(1, 2, 3, 2, 1, 3, 3)) {
      a = s.init("a");
      long next = s.committedOffsets().stream().findFirst().orElse(0L);
      s.write(a, 1, "copy" + next);
      if (steps >= 2) {
        s.ask(new CommitInTransaction(s.offset(GROUP, next + 1), a));
      }
      if (steps >= 3) {
        s.commit(a);
      }
    }

    assertEquals(List.of("copy0", "copy1", "copy2"), s.read(1));
  }

  @Test
  void t25_a_delayed_duplicate_commit_request_does_not_commit_the_next_transaction() {
    s.write(s.commit(a), 0, "a2");

    assertEquals(ErrorCode.PRODUCER_FENCED, s.ask(new EndTransaction(a, /* commit= */ true)).error());
    assertEquals(List.of("a1"), s.read(0));
  }

  @Test
  void
      t26_pending_transactional_offsets_survive_a_log_rewrite_and_a_failover_of_the_group_coordinator() {
    s.ask(new CommitInTransaction(s.offset(GROUP, 7), a));
    for (int i = 0; i < 100; i++) {
      s.ask(s.offset("other", i));
    }
    SimulatedNode coordinator = s.coordinator(TopicName.GROUPS);
    assertThat(coordinator.log(s.sim.transactions.first(TopicName.GROUPS)).state().startOffset())
        .isGreaterThan(10);

    s.failOver(coordinator);

    assertEquals(List.of(), s.committedOffsets());
    s.commit(a);
    assertEquals(List.of(7L), s.committedOffsets());
  }

  @Test
  void a_later_non_transactional_offset_commit_overrides_a_pending_transactional_offset() {
    s.ask(new CommitInTransaction(s.offset(GROUP, 7), a));
    s.ask(s.offset(GROUP, 3));
    s.failOver(s.coordinator(TopicName.GROUPS));

    s.commit(a);

    assertEquals(List.of(3L), s.committedOffsets());
  }

  @Test
  void an_idle_transactional_id_expires_after_seven_days() {
    a = s.commit(a);
    s.settle();

    s.sim.wallClockJumpMs = Duration.ofDays(7).toMillis();
    s.settle();

    assertEquals(
        ErrorCode.INVALID_PRODUCER_ID_MAPPING, s.ask(new EndTransaction(a, /* commit= */ false)).error());
    assertNotEquals(a.producerId(), s.init("a").producerId());
  }

  @Test
  void a_transaction_timeout_above_fifteen_minutes_is_rejected() {
    assertEquals(
        ErrorCode.INVALID_TRANSACTION_TIMEOUT,
        s.ask(new InitProducer(a, /* timeoutMs= */ 900_001, TransactionScenario.INSTANCE, /* owner= */ "")).error());
  }
}
