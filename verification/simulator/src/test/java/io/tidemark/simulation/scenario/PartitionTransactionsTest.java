package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.SimulatedClients.ANY_LEADER_EPOCH;
import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.scenario.TransactionScenario.valuesOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.log.producer.AbortedTransactionIndex;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.partition.model.ReplicaInput;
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
import io.tidemark.simulation.SimulatedNode;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how a partition's replicas handle transactional batches, commit and abort markers, and
 * {@code read_committed} fetches across failovers and truncations, on three simulated nodes. A
 * prefix such as {@code t03} is the scenario's number in {@code docs/internals/modules.md}.
 */
class PartitionTransactionsTest {

  private TransactionScenario scenario;
  private TransactionalProducer producer;

  @BeforeEach
  void openTransactionInPartitionZero() {
    scenario = new TransactionScenario();
    producer = scenario.init("a");
    scenario.write(producer, 0, "a1");
  }

  @Test
  void
      t03_read_committed_fetches_and_offset_lookups_stop_at_a_transaction_until_its_commit_marker_arrives() {
    scenario.sendAndAwait(scenario.nonTransactionalBatch("later"));
    var waiting = scenario.send(scenario.leader(), scenario.waitingFetch());
    scenario.holdMarkers();
    scenario.commit(producer);

    assertEquals(List.of(), scenario.readCommitted(0));
    assertEquals(List.of(), valuesOf(scenario.sendAndAwait(scenario.fetchFrom(1))));
    assertEquals(
        0,
        scenario
            .sendAndAwait(
                new ListOffsetsRequest(
                    scenario.partition(0),
                    ANY_LEADER_EPOCH,
                    Position.LATEST,
                    /* timestamp= */ -1,
                    IsolationLevel.READ_COMMITTED))
            .offset());
    assertEquals(
        -1,
        scenario
            .sendAndAwait(
                new ListOffsetsRequest(
                    scenario.partition(0),
                    ANY_LEADER_EPOCH,
                    Position.AT_TIME,
                    /* timestamp= */ 0,
                    IsolationLevel.READ_COMMITTED))
            .offset());
    assertFalse(waiting.isDone());
    scenario.releaseHeldMessages();
    assertEquals(List.of("a1", "later"), valuesOf(waiting.getNow(null)));
  }

  @Test
  void t04_only_committed_records_are_visible_when_two_producers_interleave_their_transactions() {
    TransactionalProducer otherProducer = scenario.init("b");
    scenario.write(otherProducer, 0, "b1");
    scenario.sendAndAwait(scenario.secondBatch(producer, 0, "a2"));
    scenario.commit(otherProducer);
    assertEquals(List.of(), scenario.readCommitted(0));

    producer = scenario.abort(producer);
    scenario.write(producer, 0, "a3");
    scenario.commit(producer);

    assertEquals(List.of("b1", "a3"), scenario.readCommitted(0));
  }

  @Test
  void t05_a_commit_completes_when_the_leader_crashes_before_the_commit_marker_arrives() {
    scenario.holdMarkers();
    scenario.commit(producer);

    scenario.failOver(scenario.leader());

    assertEquals(List.of("a1"), scenario.readCommitted(0));
  }

  @Test
  void
      t06_a_commit_completes_without_a_second_marker_when_the_leader_crashes_after_replicating_the_first() {
    scenario.commit(producer);
    scenario.runUntil(
        () -> scenario.sim.nodes().stream().allMatch(it -> scenario.log(it).endOffset() == 2));

    scenario.failOver(scenario.leader());

    assertEquals(List.of("a1"), scenario.readCommitted(0));
    assertEquals(2, scenario.log(scenario.leader()).endOffset());
    assertEquals(TransactionState.COMPLETE_COMMIT, scenario.stateOf("a"));
  }

  @Test
  @Tag("long")
  void t07_truncating_an_unreplicated_abort_marker_reopens_the_transaction() {
    SimulatedNode old = scenario.leader();
    scenario.sim.network.isolate(old.id, 2_500 * MS);
    scenario.send(old, scenario.marker(producer, /* commit= */ false, /* coordinatorEpoch= */ 0));
    scenario.runUntil(() -> scenario.log(old).endOffset() == 2);
    assertEquals(0, scenario.await(scenario.send(old, scenario.fetchFrom(0))).lastStableOffset());

    scenario.runUntil(() -> scenario.log(old).endOffset() == 1);

    assertTrue(scenario.log(old).transactions().isOpen(producer.producerId()));
    scenario.settle();
    scenario.commit(producer);
    scenario.settle();
    assertEquals(
        List.of("a1"), valuesOf(scenario.await(scenario.send(old, scenario.fetchFrom(0)))));
  }

  @Test
  @Tag("long")
  void
      t10_a_batch_that_arrives_after_the_abort_is_rejected_even_by_a_partition_outside_the_transaction() {
    scenario.abort(producer);
    scenario.settle();

    assertEquals(
        ErrorCode.INVALID_PRODUCER_EPOCH,
        scenario.sendAndAwait(scenario.secondBatch(producer, 0, "late")).error());
    assertEquals(
        ErrorCode.INVALID_PRODUCER_EPOCH,
        scenario.sendAndAwait(scenario.firstBatch(producer, 1, "late")).error());
  }

  @Test
  void t13_a_transaction_marker_with_a_stale_coordinator_epoch_is_rejected() {
    scenario.failOver(scenario.coordinator(TopicName.TRANSACTIONS));
    producer = scenario.commit(producer);
    scenario.write(producer, 0, "a2");

    assertEquals(
        ErrorCode.TRANSACTION_COORDINATOR_FENCED,
        scenario
            .sendAndAwait(scenario.marker(producer, /* commit= */ true, /* coordinatorEpoch= */ 0))
            .error());
    assertEquals(List.of("a1"), scenario.readCommitted(0));
  }

  @Test
  @Tag("long")
  void t14_aborted_and_open_transactions_stay_invisible_after_a_cluster_restart_and_a_failover() {
    producer = scenario.abort(producer);
    scenario.write(producer, 0, "a2");
    scenario.write(scenario.commit(producer), 0, "a3");
    scenario.sim.nodes().forEach(SimulatedNode::crash);
    scenario.sim.nodes().forEach(SimulatedNode::start);
    scenario.settle();

    scenario.failOver(scenario.leader());

    assertEquals(List.of("a2"), scenario.readCommitted(0));
  }

  @Test
  void t15_a_read_committed_fetch_from_a_follower_waits_until_the_transaction_commits() {
    var waiting = scenario.send(scenario.follower(), scenario.waitingFetch());
    scenario.settle();
    assertFalse(waiting.isDone());

    scenario.commit(producer);
    scenario.settle();

    assertEquals(List.of("a1"), valuesOf(waiting.getNow(null)));
  }

  @Test
  void
      t16_deleting_the_first_record_of_an_open_transaction_moves_the_last_stable_offset_to_the_log_start() {
    scenario.sendAndAwait(scenario.secondBatch(producer, 0, "a2"));
    var waiting = scenario.send(scenario.leader(), scenario.waitingFetch());

    scenario.sendAndAwait(
        new DeleteRecordsRequest(scenario.partition(0), ANY_LEADER_EPOCH, /* offset= */ 1));

    assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, scenario.await(waiting).error());
    assertEquals(1, scenario.sendAndAwait(scenario.fetchFrom(1)).lastStableOffset());
    scenario.abort(producer);
    scenario.settle();
    assertEquals(List.of(), valuesOf(scenario.sendAndAwait(scenario.fetchFrom(1))));
    scenario.sendAndAwait(
        new DeleteRecordsRequest(scenario.partition(0), ANY_LEADER_EPOCH, /* offset= */ 3));
    assertEquals(
        AbortedTransactionIndex.EMPTY, scenario.log(scenario.leader()).transactions().aborted());
  }

  @Test
  @Tag("long")
  void
      t17_a_producer_with_an_open_transaction_is_not_evicted_when_the_partition_has_too_many_producers() {
    for (int i = 1; i <= 10_100; i++) {
      var sent =
          scenario.send(scenario.leader(), scenario.nonTransactionalBatch(1_000_000 + i, "x"));
      if (i % 20 == 0) {
        scenario.await(sent);
      }
    }

    assertEquals(List.of(), scenario.readCommitted(0));
    assertEquals(0, scenario.sendAndAwait(scenario.firstBatch(producer, 0, "a1")).baseOffset());
    assertEquals(10_001, scenario.log(scenario.leader()).producers().asMap().size());
  }

  @Test
  @Tag("long")
  void t21_the_first_batch_of_a_transaction_waits_for_the_previous_transactions_commit_marker() {
    scenario.holdMarkers();
    producer = scenario.commit(producer);

    var early = scenario.send(scenario.leader(), scenario.firstBatch(producer, 0, "a2"));
    scenario.runForMillis(50);

    assertFalse(early.isDone());
    scenario.releaseHeldMessages();
    assertEquals(2, scenario.await(early).baseOffset());
    scenario.abort(producer);
    assertEquals(List.of("a1"), scenario.readCommitted(0));
  }

  @Test
  @Tag("long")
  void
      t22_a_batch_is_rejected_if_its_transaction_aborts_while_the_leader_verifies_it_with_the_coordinator() {
    TransactionalProducer old = scenario.initLegacy("old");
    scenario.sendAndAwait(
        new AddPartitions(old, List.of(scenario.partition(0)), /* verifyOnly= */ false));
    scenario.sim.network.hold(ReplicaInput.ResponseReceived.class::isInstance);
    var late = scenario.send(scenario.leader(), scenario.firstBatch(old, 0, "late"));
    scenario.runUntil(() -> !scenario.sim.network.held.isEmpty());

    scenario.abort(old);
    scenario.runUntil(() -> scenario.log(scenario.leader()).endOffset() == 2);
    scenario.releaseHeldMessages();

    assertEquals(ErrorCode.INVALID_TXN_STATE, scenario.await(late).error());
  }

  @Test
  void t23_a_commit_marker_is_not_appended_until_enough_replicas_are_in_sync() {
    scenario.sim.network.hold(
        it ->
            it instanceof FetchRequest fetch
                && fetch.fetcher() instanceof Fetcher.Follower
                && fetch.partition().equals(scenario.partition(0)));
    scenario.send(scenario.leader(), scenario.nonTransactionalBatch("later"));
    scenario.settle();

    scenario.commit(producer);
    scenario.settle();

    assertEquals(TransactionState.PREPARE_COMMIT, scenario.stateOf("a"));
    assertEquals(2, scenario.log(scenario.leader()).endOffset());
    scenario.releaseHeldMessages();
    assertEquals(List.of("a1", "later"), scenario.readCommitted(0));
  }

  @Test
  void t24_a_follower_that_missed_a_deleted_commit_marker_does_not_keep_the_transaction_open() {
    SimulatedNode stopped = scenario.follower();
    scenario.failOver(stopped);
    scenario.commit(producer);
    scenario.settle();
    scenario.sendAndAwait(scenario.nonTransactionalBatch("later"));
    scenario.sendAndAwait(
        new DeleteRecordsRequest(scenario.partition(0), ANY_LEADER_EPOCH, /* offset= */ 2));

    stopped.start();
    scenario.settle();

    assertEquals(
        List.of("later"), valuesOf(scenario.await(scenario.send(stopped, scenario.fetchFrom(2)))));
  }

  @Test
  void
      invalid_produce_requests_from_a_transactional_producer_are_rejected_with_specific_error_codes() {
    ProduceRequest good = scenario.secondBatch(producer, 0, "a2");

    assertEquals(
        ErrorCode.INVALID_TXN_STATE,
        scenario
            .sendAndAwait(scenario.nonTransactionalBatch(producer.producerId(), "plain"))
            .error());
    assertEquals(
        ErrorCode.INVALID_REQUEST,
        scenario
            .sendAndAwait(new ProduceRequest(good.partition(), Acks.ALL, good.batches()))
            .error());
    assertEquals(
        ErrorCode.INVALID_REQUEST,
        scenario
            .sendAndAwait(
                new ProduceRequest(
                    good.partition(), ANY_LEADER_EPOCH, Acks.LEADER, good.batches(), producer))
            .error());
    assertEquals(
        ErrorCode.INVALID_RECORD,
        scenario
            .sendAndAwait(
                new ProduceRequest(
                    good.partition(),
                    good.leaderEpoch(),
                    good.acks(),
                    scenario
                        .marker(producer, /* commit= */ true, /* coordinatorEpoch= */ 0)
                        .marker()
                        .toBatch(0)
                        .buffer(),
                    good.transaction()))
            .error());
    assertEquals(
        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
        scenario
            .sendAndAwait(
                scenario.transactionalBatch(producer, /* partition= */ 1, /* sequence= */ 5, "gap"))
            .error());
  }

  @Test
  @Tag("long")
  void a_fetch_response_covers_a_bounded_number_of_aborted_transactions() {
    for (int i = 0; i < 70; i++) {
      producer = scenario.abort(producer);
      scenario.write(producer, 0, "a" + i);
    }
    scenario.commit(producer);

    assertEquals(List.of(), scenario.readCommitted(0));
    assertEquals(List.of("a69"), valuesOf(scenario.sendAndAwait(scenario.fetchFrom(2 * 64))));
  }

  @Test
  void
      a_former_leader_discards_its_producer_state_when_the_new_leader_has_deleted_the_diverged_offsets() {
    SimulatedNode old = scenario.leader();
    scenario.sim.network.isolate(old.id, 500 * MS);
    scenario.send(old, scenario.secondBatch(producer, 0, "lost"));
    scenario.runUntil(() -> scenario.log(old).endOffset() == 2);
    scenario.failOver(old);
    scenario.abort(producer);
    scenario.settle();
    scenario.sendAndAwait(
        new DeleteRecordsRequest(scenario.partition(0), ANY_LEADER_EPOCH, /* offset= */ 2));

    old.start();
    scenario.settle();

    // It has the leader's batches without the lost one, and no open transaction.
    assertEquals(
        ProducerStates.of(scenario.log(scenario.leader()).producers().asMap()),
        scenario.log(old).producers());
  }

  @Test
  @Tag("long")
  void
      a_legacy_producers_second_batch_is_rejected_as_out_of_order_until_its_rejected_first_batch_is_retried() {
    TransactionalProducer old = scenario.initLegacy("old");
    assertEquals(
        ErrorCode.INVALID_TXN_STATE,
        scenario
            .await(scenario.send(scenario.leader(), scenario.firstBatch(old, 0, "first")))
            .error());
    scenario.sendAndAwait(
        new AddPartitions(old, List.of(scenario.partition(0)), /* verifyOnly= */ false));

    assertEquals(
        ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
        scenario
            .await(scenario.send(scenario.leader(), scenario.secondBatch(old, 0, "second")))
            .error());
    assertEquals(
        ErrorCode.NONE, scenario.sendAndAwait(scenario.firstBatch(old, 0, "first")).error());
    assertEquals(
        ErrorCode.NONE, scenario.sendAndAwait(scenario.secondBatch(old, 0, "second")).error());
  }
}
