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
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.simulation.SimulatedNode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how the transaction and group coordinators handle commits, aborts, timeouts and failovers,
 * on three simulated nodes. A prefix such as {@code t08} is the scenario's number in {@code
 * docs/internals/modules.md}.
 */
class CoordinatedTransactionsTest {

  private TransactionScenario scenario;
  private TransactionalProducer producer;

  @BeforeEach
  void openTransactionInPartitionZero() {
    scenario = new TransactionScenario();
    producer = scenario.init("a");
    scenario.write(producer, 0, "a1");
  }

  @Test
  void t01_records_in_three_partitions_become_visible_only_after_the_commit() {
    scenario.write(producer, 1, "a2");
    scenario.write(producer, 2, "a3");
    assertEquals(List.of(), scenario.readCommitted(0));
    assertEquals(List.of(), scenario.readCommitted(1));
    assertEquals(List.of(), scenario.readCommitted(2));

    scenario.commit(producer);

    assertEquals(List.of("a1"), scenario.readCommitted(0));
    assertEquals(List.of("a2"), scenario.readCommitted(1));
    assertEquals(List.of("a3"), scenario.readCommitted(2));
  }

  @Test
  void t02_an_abort_hides_the_transactions_records_and_discards_its_consumer_offsets() {
    scenario.write(producer, 1, "a2");
    scenario.sendAndAwait(scenario.nonTransactionalBatch("plain"));
    scenario.sendAndAwait(new CommitInTransaction(scenario.offsetCommit(GROUP, 7), producer));

    scenario.abort(producer);

    assertEquals(List.of("plain"), scenario.readCommitted(0));
    assertEquals(List.of(), scenario.readCommitted(1));
    assertEquals(List.of(), scenario.committedOffsets());
  }

  @Test
  void t08_a_new_coordinator_completes_a_prepared_commit_even_after_the_transaction_timeout() {
    scenario.write(producer, 1, "a2");
    scenario.holdMarkers();
    scenario.commit(producer);
    scenario.sim.wallClockJumpMs = 2 * TIMEOUT_MS;
    scenario.settle();

    scenario.failOver(scenario.coordinator(TopicName.TRANSACTIONS));

    assertEquals(List.of("a1"), scenario.readCommitted(0));
    assertEquals(List.of("a2"), scenario.readCommitted(1));
  }

  @Test
  void
      t09_a_second_producer_with_the_same_transactional_id_fences_the_first_and_is_named_in_the_error() {
    TransactionalProducer second = scenario.init("a");
    scenario.write(second, 0, "second");
    scenario.commit(second);

    var fenced =
        (TransactionResponse.Failed)
            scenario.sendAndAwait(new EndTransaction(producer, /* commit= */ true));

    assertEquals(ErrorCode.PRODUCER_FENCED, fenced.error());
    assertTrue(
        fenced.message().startsWith("the test took over the transactional id 'a' at 1970-"),
        fenced.message());
    assertEquals(
        ErrorCode.PRODUCER_FENCED,
        scenario
            .sendAndAwait(
                new InitProducer(
                    producer,
                    /* timeoutMs= */ 1_000,
                    TransactionScenario.INSTANCE,
                    /* owner= */ "first"))
            .error());
    assertEquals(List.of("second"), scenario.readCommitted(0));
  }

  @Test
  void t11_after_a_transaction_timeout_the_commit_fails_but_the_producer_can_abort_and_continue() {
    scenario.sendAndAwait(scenario.nonTransactionalBatch("plain"));
    scenario.failOver(scenario.coordinator(TopicName.TRANSACTIONS));

    scenario.sim.wallClockJumpMs = TIMEOUT_MS;

    assertEquals(List.of("plain"), scenario.readCommitted(0));
    assertEquals(
        ErrorCode.TRANSACTION_ABORTABLE,
        scenario.sendAndAwait(new EndTransaction(producer, /* commit= */ true)).error());
    scenario.write(scenario.abort(producer), 0, "a2");
  }

  @Test
  void
      t12_a_partition_with_a_pending_transactional_offset_is_assigned_to_a_new_member_only_after_the_commit() {
    long version = scenario.join("first").version();
    assertEquals(
        ErrorCode.NONE,
        scenario
            .sendAndAwait(
                new CommitInTransaction(
                    scenario.offsetCommit(GROUP, "first", version, 7), producer))
            .error());
    scenario.sendAndAwait(new GroupRequest.Leave(GROUP, "first"));

    assertEquals(2, scenario.join("second").partitions().size());
    assertEquals(
        ErrorCode.UNKNOWN_MEMBER_ID,
        scenario
            .sendAndAwait(
                new CommitInTransaction(
                    scenario.offsetCommit(GROUP, "first", version, 9), producer))
            .error());
    scenario.commit(producer);
    scenario.settle();
    assertEquals(7, scenario.join("second").partitions().get(0).offset());
  }

  @Test
  void t18_a_commit_retried_after_a_coordinator_failover_gets_the_same_response() {
    TransactionalProducer next = scenario.commit(producer);

    scenario.failOver(scenario.coordinator(TopicName.TRANSACTIONS));

    assertEquals(next, scenario.commit(producer));
    assertEquals(
        ErrorCode.INVALID_TXN_STATE,
        scenario.sendAndAwait(new EndTransaction(producer, /* commit= */ false)).error());
  }

  @Test
  @Tag("long")
  void t19_a_commit_at_the_maximum_producer_epoch_returns_a_new_producer_id() {
    producer = scenario.initAtMaxEpoch("a");
    scenario.write(producer, 0, "last");

    TransactionalProducer next = scenario.commit(producer);

    assertEquals(0, next.epoch());
    assertNotEquals(producer.producerId(), next.producerId());
    scenario.failOver(scenario.coordinator(TopicName.TRANSACTIONS));
    assertEquals(next, scenario.commit(producer));
    scenario.write(next, 0, "first");
    scenario.commit(next);
    assertEquals(List.of("last", "first"), scenario.readCommitted(0));
  }

  @Test
  void t20_a_consume_transform_produce_loop_that_crashes_after_any_step_copies_each_record_once() {
    for (int steps : List.of(1, 2, 3, 2, 1, 3, 3)) {
      producer = scenario.init("a");
      long next = scenario.committedOffsets().stream().findFirst().orElse(0L);
      scenario.write(producer, 1, "copy" + next);
      if (steps >= 2) {
        scenario.sendAndAwait(
            new CommitInTransaction(scenario.offsetCommit(GROUP, next + 1), producer));
      }
      if (steps >= 3) {
        scenario.commit(producer);
      }
    }

    assertEquals(List.of("copy0", "copy1", "copy2"), scenario.readCommitted(1));
  }

  @Test
  void t25_a_delayed_duplicate_commit_request_does_not_commit_the_next_transaction() {
    scenario.write(scenario.commit(producer), 0, "a2");

    assertEquals(
        ErrorCode.PRODUCER_FENCED,
        scenario.sendAndAwait(new EndTransaction(producer, /* commit= */ true)).error());
    assertEquals(List.of("a1"), scenario.readCommitted(0));
  }

  @Test
  void
      t26_pending_transactional_offsets_survive_a_log_rewrite_and_a_failover_of_the_group_coordinator() {
    scenario.sendAndAwait(new CommitInTransaction(scenario.offsetCommit(GROUP, 7), producer));
    for (int i = 0; i < 100; i++) {
      scenario.sendAndAwait(scenario.offsetCommit("other", i));
    }
    SimulatedNode coordinator = scenario.coordinator(TopicName.GROUPS);
    assertThat(
            coordinator
                .log(scenario.sim.transactions.firstPartitionOf(TopicName.GROUPS))
                .state()
                .startOffset())
        .isGreaterThan(10);

    scenario.failOver(coordinator);

    assertEquals(List.of(), scenario.committedOffsets());
    scenario.commit(producer);
    assertEquals(List.of(7L), scenario.committedOffsets());
  }

  @Test
  void a_later_non_transactional_offset_commit_overrides_a_pending_transactional_offset() {
    scenario.sendAndAwait(new CommitInTransaction(scenario.offsetCommit(GROUP, 7), producer));
    scenario.sendAndAwait(scenario.offsetCommit(GROUP, 3));
    scenario.failOver(scenario.coordinator(TopicName.GROUPS));

    scenario.commit(producer);

    assertEquals(List.of(3L), scenario.committedOffsets());
  }

  @Test
  void an_idle_transactional_id_expires_after_seven_days() {
    producer = scenario.commit(producer);
    scenario.settle();

    scenario.sim.wallClockJumpMs = Duration.ofDays(7).toMillis();
    scenario.settle();

    assertEquals(
        ErrorCode.INVALID_PRODUCER_ID_MAPPING,
        scenario.sendAndAwait(new EndTransaction(producer, /* commit= */ false)).error());
    assertNotEquals(producer.producerId(), scenario.init("a").producerId());
  }

  @Test
  void a_transaction_timeout_above_fifteen_minutes_is_rejected() {
    assertEquals(
        ErrorCode.INVALID_TRANSACTION_TIMEOUT,
        scenario
            .sendAndAwait(
                new InitProducer(
                    producer,
                    /* timeoutMs= */ 900_001,
                    TransactionScenario.INSTANCE,
                    /* owner= */ ""))
            .error());
  }
}
