package io.tidemark.simulation.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest.CommitInTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.AddPartitions;
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.simulation.SimulatedNode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that delayed requests and markers of one transaction do not affect the producer's next
 * transaction. It also tests the switch to a new producer ID when the 16-bit epoch runs out.
 * Several cases come from Kafka's bug reports.
 */
@Tag("long")
class LateMessagesTest {
  private final TransactionScenario scenario = new TransactionScenario();

  /** Begins a producer's first transaction, which writes the value to the partitions 0 and 1. */
  private TransactionalProducer begin(TransactionalProducer producer, String value) {
    return writeToBothPartitions(producer, /* sequence= */ 0, value);
  }

  /**
   * Begins a producer's second transaction. A legacy producer keeps its epoch, so its sequence
   * numbers continue.
   */
  private TransactionalProducer beginSecond(TransactionalProducer producer, String value) {
    int sequence = producer.legacy() ? 1 : 0;
    return writeToBothPartitions(producer, sequence, value);
  }

  private TransactionalProducer writeToBothPartitions(
      TransactionalProducer producer, int sequence, String value) {
    scenario.sendAndAwait(
        new AddPartitions(
            producer,
            List.of(scenario.partition(0), scenario.partition(1)),
            /* verifyOnly= */ false));
    for (int partition = 0; partition < 2; partition++) {
      assertEquals(
          ErrorCode.NONE,
          scenario
              .sendAndAwait(scenario.transactionalBatch(producer, partition, sequence, value))
              .error());
    }
    return producer;
  }

  /**
   * The duplicate needs no mistake by the client, because the coordinator itself resends an
   * unacknowledged marker after 1 s.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_commit_marker_that_arrives_after_its_own_retry_does_not_commit_the_next_transaction(
      boolean legacy) {
    TransactionalProducer producer = scenario.init("a", legacy);
    begin(producer, "committed");
    AtomicBoolean first = new AtomicBoolean(true);
    scenario.sim.network.hold(
        it ->
            it instanceof WriteMarkerRequest marker
                && marker.partition().equals(scenario.partition(0))
                && first.getAndSet(false));
    producer = scenario.commit(producer);
    scenario.runForMillis(1_300);
    beginSecond(producer, "aborted");

    scenario.releaseHeldMessages();
    scenario.abort(producer);

    assertEquals(List.of("committed"), scenario.readCommitted(0));
    assertEquals(List.of("committed"), scenario.readCommitted(1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_delayed_commit_marker_does_not_commit_the_consumer_offsets_of_the_next_transaction(
      boolean legacy) {
    TransactionalProducer producer = scenario.init("a", legacy);
    sendOffset(producer, 1);
    AtomicBoolean first = new AtomicBoolean(true);
    scenario.sim.network.hold(it -> it instanceof WriteMarkerRequest && first.getAndSet(false));
    producer = scenario.commit(producer);
    scenario.runForMillis(1_300);
    sendOffset(producer, 2);

    scenario.releaseHeldMessages();
    scenario.abort(producer);

    assertEquals(List.of(1L), scenario.committedOffsets());
  }

  private void sendOffset(TransactionalProducer producer, long offset) {
    addOffsetsPartition(producer);
    assertEquals(ErrorCode.NONE, scenario.sendAndAwait(offsetCommit(producer, offset)).error());
  }

  private void addOffsetsPartition(TransactionalProducer producer) {
    scenario.sendAndAwait(
        new AddPartitions(
            producer,
            List.of(scenario.sim.transactions.firstPartitionOf(TopicName.GROUPS)),
            /* verifyOnly= */ false));
  }

  private CommitInTransaction offsetCommit(TransactionalProducer producer, long offset) {
    return new CommitInTransaction(
        scenario.offsetCommit(TransactionScenario.GROUP, offset), producer);
  }

  @Test
  void a_duplicate_commit_marker_after_a_leader_failover_does_not_commit_the_next_transaction() {
    TransactionalProducer producer = scenario.initLegacy("a");
    List<WriteMarkerRequest> sent = new ArrayList<>();
    scenario.sim.network.hold(
        it ->
            it instanceof WriteMarkerRequest marker
                && marker.partition().equals(scenario.partition(0))
                && !sent.add(marker));
    beginSecond(scenario.commit(begin(producer, "committed")), "aborted");
    scenario.failOver(scenario.leader());

    scenario.sendAndAwait(sent.get(0));
    scenario.abort(producer);

    assertEquals(List.of("committed"), scenario.readCommitted(0));
  }

  /** KIP-890, part 1. */
  @Test
  void
      a_legacy_producers_batch_that_arrives_after_the_abort_is_rejected_and_opens_no_transaction() {
    TransactionalProducer producer = scenario.initLegacy("a");
    scenario.abort(begin(producer, "aborted"));
    scenario.settle();

    assertEquals(
        ErrorCode.INVALID_TXN_STATE,
        scenario.sendAndAwait(scenario.secondBatch(producer, 0, "late")).error());
    scenario.sendAndAwait(scenario.nonTransactionalBatch("plain"));
    assertEquals(List.of("plain"), scenario.readCommitted(0));
  }

  @Test
  void a_delayed_commit_request_with_the_previous_epoch_does_not_commit_the_next_transaction() {
    TransactionalProducer producer = begin(scenario.init("a"), "first");
    beginSecond(scenario.commit(producer), "second");

    scenario.sendOnce(new EndTransaction(producer, /* commit= */ true));

    assertEquals(List.of("first"), scenario.readCommitted(0));
  }

  /** KAFKA-17754. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_commit_request_on_an_abandoned_connection_does_not_commit_the_next_transaction(
      boolean failsOver) {
    TransactionalProducer abandoned = begin(scenario.initLegacy("a").onConnection(1), "first");
    TransactionalProducer live = beginSecond(scenario.commit(abandoned.onConnection(2)), "second");
    failOverIf(failsOver, scenario.coordinator(TopicName.TRANSACTIONS));

    scenario.sendOnce(new EndTransaction(abandoned, /* commit= */ true));

    scenario.abort(live);
    assertEquals(List.of("first"), scenario.readCommitted(0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_request_to_add_partitions_on_an_abandoned_connection_does_not_begin_a_transaction(
      boolean failsOver) {
    TransactionalProducer abandoned = scenario.initLegacy("a").onConnection(1);
    scenario.commit(begin(abandoned.onConnection(2), "first"));
    scenario.settle();
    failOverIf(failsOver, scenario.coordinator(TopicName.TRANSACTIONS));

    scenario.sendOnce(
        new AddPartitions(abandoned, List.of(scenario.partition(0)), /* verifyOnly= */ false));

    assertEquals(TransactionState.COMPLETE_COMMIT, scenario.stateOf("a"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void offsets_on_an_abandoned_connection_do_not_replace_the_offsets_of_the_next_transaction(
      boolean failsOver) {
    TransactionalProducer abandoned = scenario.initLegacy("a").onConnection(1);
    TransactionalProducer live = abandoned.onConnection(2);
    sendOffset(abandoned, 1);
    sendOffset(live, 2);
    scenario.commit(live);
    sendOffset(live, 3);
    failOverIf(failsOver, scenario.coordinator(TopicName.GROUPS));

    scenario.sendOnce(offsetCommit(abandoned, 2));

    scenario.commit(live);
    assertEquals(List.of(3L), scenario.committedOffsets());
  }

  /** The producer gives the offsets up, so no retry on a new connection replaces the old one. */
  @Test
  void delayed_offsets_of_an_aborted_transaction_are_not_committed_by_the_next_transaction() {
    TransactionalProducer abandoned = scenario.initLegacy("a").onConnection(1);
    TransactionalProducer live = abandoned.onConnection(2);
    sendOffset(abandoned, 1);
    scenario.abort(live);
    addOffsetsPartition(live);

    scenario.sendOnce(offsetCommit(abandoned, 2));

    scenario.commit(live);
    assertEquals(List.of(), scenario.committedOffsets());
  }

  @ParameterizedTest
  @ValueSource(strings = {"nothing", "leader", "coordinator"})
  void a_delayed_batch_of_an_aborted_transaction_is_not_committed_by_the_next_transaction(
      String failsOver) {
    TransactionalProducer abandoned = begin(scenario.initLegacy("a").onConnection(1), "aborted");
    TransactionalProducer live = scenario.abort(abandoned.onConnection(2));
    scenario.sendAndAwait(
        new AddPartitions(live, List.of(scenario.partition(0)), /* verifyOnly= */ false));
    failOverIf(failsOver.equals("leader"), scenario.leader());
    failOverIf(failsOver.equals("coordinator"), scenario.coordinator(TopicName.TRANSACTIONS));

    scenario.sendOnce(scenario.secondBatch(abandoned, 0, "delayed"));

    scenario.sendAndAwait(scenario.secondBatch(live, 0, "live"));
    scenario.commit(live);
    assertEquals(List.of("live"), scenario.readCommitted(0));
  }

  @Test
  void a_legacy_producer_that_keeps_its_connections_and_commits_never_has_to_retry() {
    TransactionalProducer producer = scenario.initLegacy("a").onConnection(1);
    for (int partition = 0; partition < 2; partition++) {
      var add =
          new AddPartitions(
              producer, List.of(scenario.partition(partition)), /* verifyOnly= */ false);

      assertEquals(ErrorCode.NONE, scenario.sendOnce(add).error());
      assertEquals(
          ErrorCode.NONE, scenario.sendOnce(scenario.firstBatch(producer, partition, "a")).error());
      assertEquals(
          ErrorCode.NONE,
          scenario.sendOnce(new EndTransaction(producer, /* commit= */ true)).error());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_request_to_initialize_on_an_abandoned_connection_does_not_abort_a_later_transaction(
      boolean failsOver) {
    TransactionalProducer live = begin(initOnConnection(2), "first");
    failOverIf(failsOver, scenario.coordinator(TopicName.TRANSACTIONS));

    scenario.sendOnce(kafkaInit(/* connection= */ 1));

    scenario.commit(live);
    assertEquals(List.of("first"), scenario.readCommitted(0));
  }

  @Test
  void a_request_to_initialize_on_an_older_connection_does_not_fence_an_idle_producer() {
    TransactionalProducer live = initOnConnection(2);

    scenario.sendOnce(kafkaInit(/* connection= */ 1));

    scenario.commit(begin(live, "first"));
  }

  @Test
  void a_new_kafka_producer_replaces_an_idle_producer_without_a_retry() {
    initOnConnection(1);

    assertEquals(ErrorCode.NONE, scenario.sendOnce(kafkaInit(/* connection= */ 2)).error());
  }

  @Test
  void a_new_kafka_producer_takes_over_at_its_retry_despite_a_busy_owner_and_a_competitor() {
    TransactionalProducer owner = begin(initOnConnection(1), "first");
    scenario.sendOnce(kafkaInit(/* connection= */ 2));
    scenario.sendOnce(kafkaInit(/* connection= */ 3));
    beginSecond(scenario.commit(owner), "second");

    assertEquals(ErrorCode.NONE, scenario.sendOnce(kafkaInit(/* connection= */ 2)).error());

    assertEquals(List.of("first"), scenario.readCommitted(0));
  }

  private TransactionalProducer initOnConnection(long connection) {
    var accepted = (TransactionResponse.Accepted) scenario.sendAndAwait(kafkaInit(connection));
    return new TransactionalProducer(
        "a", accepted.producerId(), accepted.producerEpoch(), /* legacy= */ false);
  }

  /** Creates a new producer's first request as the Kafka port does, with a random instance ID. */
  private InitProducer kafkaInit(long connection) {
    return new InitProducer(
        new TransactionalProducer("a", -1, (short) -1, /* legacy= */ false, connection),
        TransactionScenario.TIMEOUT_MS,
        scenario.sim.random.uuid(),
        "the test");
  }

  private void failOverIf(boolean failsOver, SimulatedNode node) {
    if (failsOver) {
      scenario.failOver(node);
    }
  }

  /** KAFKA-20090. */
  @Test
  void a_transaction_timeout_at_the_maximum_producer_epoch_leads_to_a_new_producer_id() {
    TransactionalProducer producer = begin(scenario.initAtMaxEpoch("a"), "timed out");
    scenario.sim.wallClockJumpMs = TransactionScenario.TIMEOUT_MS;
    scenario.settle();

    TransactionalProducer next = scenario.abort(producer);

    assertNotEquals(producer.producerId(), next.producerId());
    assertEquals(
        ErrorCode.INVALID_PRODUCER_EPOCH,
        scenario.sendAndAwait(scenario.firstBatch(producer, 2, "late")).error());
    scenario.commit(begin(next, "next"));
    assertEquals(List.of("next"), scenario.readCommitted(0));
  }

  /** KAFKA-19367. */
  @Test
  void
      a_new_producer_instance_fences_a_producer_at_the_maximum_epoch_and_commits_with_a_new_producer_id() {
    TransactionalProducer producer = begin(scenario.initAtMaxEpoch("a"), "fenced");

    TransactionalProducer next = scenario.init("a");

    assertNotEquals(producer.producerId(), next.producerId());
    assertEquals(
        ErrorCode.PRODUCER_FENCED,
        scenario.sendAndAwait(new EndTransaction(producer, /* commit= */ true)).error());
    scenario.commit(begin(next, "next"));
    assertEquals(List.of("next"), scenario.readCommitted(0));
  }

  /** KAFKA-19999. */
  @Test
  void a_commit_marker_resent_after_a_coordinator_failover_does_not_block_the_next_transaction() {
    TransactionalProducer producer = begin(scenario.init("a"), "first");
    scenario.sim.network.hold(
        it ->
            it instanceof WriteMarkerRequest marker
                && marker.partition().equals(scenario.partition(1)));
    producer = scenario.commit(producer);
    scenario.runForMillis(300);

    scenario.failOver(scenario.coordinator(TopicName.TRANSACTIONS));

    scenario.commit(beginSecond(producer, "second"));
    assertEquals(List.of("first", "second"), scenario.readCommitted(0));
    assertEquals(List.of("first", "second"), scenario.readCommitted(1));
  }
}
