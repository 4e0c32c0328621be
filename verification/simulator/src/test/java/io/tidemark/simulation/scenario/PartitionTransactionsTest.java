package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.SimulatedClients.ANY_LEADER_EPOCH;
import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.scenario.TransactionScenario.valuesOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.log.producer.AbortedTransactionIndex;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest.AddPartitions;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.simulation.SimulatedNode;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how a partition's replicas handle transactional batches, commit and abort markers, and
 * {@code read_committed} fetches across failovers and truncations, on three simulated nodes. A
 * prefix such as {@code t03} is the scenario's number in {@code docs/internals/protocol.md}.
 */
class PartitionTransactionsTest {
  
  private TransactionScenario s;
  private TransactionalProducer a;

  @BeforeEach
  void aHasAnOpenTransactionInPartitionZero() {
    s = new TransactionScenario();
    a = s.init("a");
    s.write(a, 0, "a1");
  }

  @Test
  void
      t03_read_committed_fetches_and_offset_lookups_stop_at_a_transaction_until_its_commit_marker_arrives() {
    s.ask(s.plain("later"));
    var waiting = s.send(s.leader(), s.waitingFetch());
    s.holdMarkers();
    s.commit(a);

    assertEquals(List.of(), s.read(0));
    assertEquals(List.of(), valuesOf(s.ask(s.fetchFrom(1))));
    assertEquals(
        0,
        s.ask(
                new ListOffsetsRequest(
                    s.partition(0), ANY_LEADER_EPOCH, Position.LATEST, /* timestamp= */ -1, IsolationLevel.READ_COMMITTED))
            .offset());
    assertEquals(
        -1,
        s.ask(
                new ListOffsetsRequest(
                    s.partition(0), ANY_LEADER_EPOCH, Position.AT_TIME, /* timestamp= */ 0, IsolationLevel.READ_COMMITTED))
            .offset());
    assertFalse(waiting.isDone());
    s.release();
    assertEquals(List.of("a1", "later"), valuesOf(waiting.getNow(null)));
  }

  @Test
  void t04_only_committed_records_are_visible_when_two_producers_interleave_their_transactions() {
    TransactionalProducer b = s.init("b");
    s.write(b, 0, "b1");
    s.ask(s.secondBatch(a, 0, "a2"));
    s.commit(b);
    assertEquals(List.of(), s.read(0));

    a = s.abort(a);
    s.write(a, 0, "a3");
    s.commit(a);

    assertEquals(List.of("b1", "a3"), s.read(0));
  }

  @Test
  void t05_a_commit_completes_when_the_leader_crashes_before_the_commit_marker_arrives() {
    s.holdMarkers();
    s.commit(a);

    s.failOver(s.leader());

    assertEquals(List.of("a1"), s.read(0));
  }

  @Test
  void
      t06_a_commit_completes_without_a_second_marker_when_the_leader_crashes_after_replicating_the_first() {
    s.commit(a);
    s.until(() -> s.sim.nodes().stream().allMatch(it -> s.log(it).endOffset() == 2));

    s.failOver(s.leader());

    assertEquals(List.of("a1"), s.read(0));
    assertEquals(2, s.log(s.leader()).endOffset());
    assertEquals(TransactionState.COMPLETE_COMMIT, s.stateOf("a"));
  }

  @Test
  void t07_truncating_an_unreplicated_abort_marker_reopens_the_transaction() {
    SimulatedNode old = s.leader();
    s.sim.network.isolate(old.id, 2_500 * MS);
    s.send(old, s.marker(a, /* commit= */ false, /* coordinatorEpoch= */ 0));
    s.until(() -> s.log(old).endOffset() == 2);
    assertEquals(0, s.await(s.send(old, s.fetchFrom(0))).lastStableOffset());

    s.until(() -> s.log(old).endOffset() == 1);

    assertTrue(s.log(old).transactions().isOpen(a.producerId()));
    s.settle();
    s.commit(a);
    s.settle();
    assertEquals(List.of("a1"), valuesOf(s.await(s.send(old, s.fetchFrom(0)))));
  }

  @Test
  @Tag("long")
  void
      t10_a_batch_that_arrives_after_the_abort_is_rejected_even_by_a_partition_outside_the_transaction() {
    s.abort(a);
    s.settle();

    assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH, s.ask(s.secondBatch(a, 0, "late")).error());
    assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH, s.ask(s.firstBatch(a, 1, "late")).error());
  }

  @Test
  void t13_a_transaction_marker_with_a_stale_coordinator_epoch_is_rejected() {
    s.failOver(s.coordinator(TopicName.TRANSACTIONS));
    a = s.commit(a);
    s.write(a, 0, "a2");

    assertEquals(ErrorCode.TRANSACTION_COORDINATOR_FENCED, s.ask(s.marker(a, /* commit= */ true, /* coordinatorEpoch= */ 0)).error());
    assertEquals(List.of("a1"), s.read(0));
  }

  @Test
  @Tag("long")
  void t14_aborted_and_open_transactions_stay_invisible_after_a_cluster_restart_and_a_failover() {
    a = s.abort(a);
    s.write(a, 0, "a2");
    s.write(s.commit(a), 0, "a3");
    s.sim.nodes().forEach(SimulatedNode::crash);
    s.sim.nodes().forEach(SimulatedNode::start);
    s.settle();

    s.failOver(s.leader());

    assertEquals(List.of("a2"), s.read(0));
  }

  @Test
  void t15_a_read_committed_fetch_from_a_follower_waits_until_the_transaction_commits() {
    var waiting = s.send(s.follower(), s.waitingFetch());
    s.settle();
    assertFalse(waiting.isDone());

    s.commit(a);
    s.settle();

    assertEquals(List.of("a1"), valuesOf(waiting.getNow(null)));
  }

  @Test
  void
      t16_deleting_the_first_record_of_an_open_transaction_moves_the_last_stable_offset_to_the_log_start() {
    s.ask(s.secondBatch(a, 0, "a2"));
    var waiting = s.send(s.leader(), s.waitingFetch());

    s.ask(new DeleteRecordsRequest(s.partition(0), ANY_LEADER_EPOCH, /* offset= */ 1));

    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, s.await(waiting).error());
    assertEquals(1, s.ask(s.fetchFrom(1)).lastStableOffset());
    s.abort(a);
    s.settle();
    assertEquals(List.of(), valuesOf(s.ask(s.fetchFrom(1))));
    s.ask(new DeleteRecordsRequest(s.partition(0), ANY_LEADER_EPOCH, /* offset= */ 3));
    assertEquals(AbortedTransactionIndex.EMPTY, s.log(s.leader()).transactions().aborted());
  }

  @Test
  @Tag("long")
  void
      t17_a_producer_with_an_open_transaction_is_not_evicted_when_the_partition_has_too_many_producers() {
    for (int i = 1; i <= 10_100; i++) {
      var sent = s.send(s.leader(), s.plain(1_000_000 + i, "x"));
      if (i % 20 == 0) {
        s.await(sent);
      }
    }

    assertEquals(List.of(), s.read(0));
    assertEquals(0, s.ask(s.firstBatch(a, 0, "a1")).baseOffset());
    assertEquals(10_001, s.log(s.leader()).producers().asMap().size());
  }

  @Test
  @Tag("long")
  void t21_the_first_batch_of_a_transaction_waits_for_the_previous_transactions_commit_marker() {
    s.holdMarkers();
    a = s.commit(a);

    var early = s.send(s.leader(), s.firstBatch(a, 0, "a2"));
    s.pass(50);

    assertFalse(early.isDone());
    s.release();
    assertEquals(2, s.await(early).baseOffset());
    s.abort(a);
    assertEquals(List.of("a1"), s.read(0));
  }

  @Test
  void
      t22_a_batch_is_rejected_if_its_transaction_aborts_while_the_leader_verifies_it_with_the_coordinator() {
    TransactionalProducer old = s.initLegacy("old");
    s.ask(new AddPartitions(old, List.of(s.partition(0)), /* verifyOnly= */ false));
    s.sim.network.hold(ReplicaInput.Answered.class::isInstance);
    var late = s.send(s.leader(), s.firstBatch(old, 0, "late"));
    s.until(() -> !s.sim.network.held.isEmpty());

    s.abort(old);
    s.until(() -> s.log(s.leader()).endOffset() == 2);
    s.release();

    assertEquals(ErrorCode.INVALID_TXN_STATE, s.await(late).error());
  }

  @Test
  void t23_a_commit_marker_is_not_appended_until_enough_replicas_are_in_sync() {
    s.sim.network.hold(
        it ->
            it instanceof FetchRequest fetch
                && fetch.fetcher() instanceof Fetcher.Follower
                && fetch.partition().equals(s.partition(0)));
    s.send(s.leader(), s.plain("later"));
    s.settle();

    s.commit(a);
    s.settle();

    assertEquals(TransactionState.PREPARE_COMMIT, s.stateOf("a"));
    assertEquals(2, s.log(s.leader()).endOffset());
    s.release();
    assertEquals(List.of("a1", "later"), s.read(0));
  }

  @Test
  void t24_a_follower_that_missed_a_deleted_commit_marker_does_not_keep_the_transaction_open() {
    SimulatedNode away = s.follower();
    s.failOver(away);
    s.commit(a);
    s.settle();
    s.ask(s.plain("later"));
    s.ask(new DeleteRecordsRequest(s.partition(0), ANY_LEADER_EPOCH, /* offset= */ 2));

    away.start();
    s.settle();

    assertEquals(List.of("later"), valuesOf(s.await(s.send(away, s.fetchFrom(2)))));
  }

  @Test
  void
      invalid_produce_requests_from_a_transactional_producer_are_rejected_with_specific_error_codes() {
    ProduceRequest good = s.secondBatch(a, 0, "a2");

    assertEquals(ErrorCode.INVALID_TXN_STATE, s.ask(s.plain(a.producerId(), "plain")).error());
    assertEquals(
        ErrorCode.INVALID_REQUEST,
        s.ask(new ProduceRequest(good.partition(), Acks.ALL, good.batches())).error());
    assertEquals(
        ErrorCode.INVALID_REQUEST,
        s.ask(new ProduceRequest(good.partition(), ANY_LEADER_EPOCH, Acks.LEADER, good.batches(), a)).error());
    assertEquals(
        ErrorCode.INVALID_RECORD,
        s.ask(good.withBatches(s.marker(a, /* commit= */ true, /* coordinatorEpoch= */ 0).marker().batch(0).buffer())).error());
    assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, s.ask(s.request(a, /* partition= */ 1, /* sequence= */ 5, "gap")).error());
  }

  @Test
  void a_fetch_response_covers_a_bounded_number_of_aborted_transactions() {
    for (int i = 0; i < 70; i++) {
      a = s.abort(a);
      s.write(a, 0, "a" + i);
    }
    s.commit(a);

    assertEquals(List.of(), s.read(0));
    assertEquals(List.of("a69"), valuesOf(s.ask(s.fetchFrom(2 * 64))));
  }

  

  @Test
  void
      a_former_leader_discards_its_producer_state_when_the_new_leader_has_deleted_the_diverged_offsets() {
    SimulatedNode old = s.leader();
    s.sim.network.isolate(old.id, 500 * MS);
    s.send(old, s.secondBatch(a, 0, "lost"));
    s.until(() -> s.log(old).endOffset() == 2);
    s.failOver(old);
    s.abort(a);
    s.settle();
    s.ask(new DeleteRecordsRequest(s.partition(0), ANY_LEADER_EPOCH, /* offset= */ 2));

    old.start();
    s.settle();

    assertEquals(ProducerStates.EMPTY, s.log(old).producers());
  }

  @Test
  @Tag("long")
  void
      a_legacy_producers_second_batch_is_rejected_as_out_of_order_until_its_rejected_first_batch_is_retried() {
    TransactionalProducer old = s.initLegacy("old");
    assertEquals(
        ErrorCode.INVALID_TXN_STATE,
        s.await(s.send(s.leader(), s.firstBatch(old, 0, "first"))).error());
    s.ask(new AddPartitions(old, List.of(s.partition(0)), /* verifyOnly= */ false));

    assertEquals(
        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
        s.await(s.send(s.leader(), s.secondBatch(old, 0, "second"))).error());
    assertEquals(ErrorCode.NONE, s.ask(s.firstBatch(old, 0, "first")).error());
    assertEquals(ErrorCode.NONE, s.ask(s.secondBatch(old, 0, "second")).error());
  }
}
