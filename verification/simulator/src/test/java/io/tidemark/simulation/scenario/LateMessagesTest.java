package io.tidemark.simulation.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest.CommitInTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.AddPartitions;
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that delayed requests and markers of one transaction do not affect the producer's next
 * transaction, apart from one documented case for older Kafka clients. It also tests the switch to
 * a new producer ID when the 16-bit epoch runs out. Several cases come from Kafka's bug reports.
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
    scenario.sendAndAwait(
        new AddPartitions(
            producer,
            List.of(scenario.sim.transactions.firstPartitionOf(TopicName.GROUPS)),
            /* verifyOnly= */ false));
    var commit =
        new CommitInTransaction(scenario.offsetCommit(TransactionScenario.GROUP, offset), producer);
    assertEquals(ErrorCode.NONE, scenario.sendAndAwait(commit).error());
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

  /** Reproduces KAFKA-17754. The result for legacy producers is a documented limitation. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_delayed_duplicate_commit_request_commits_the_next_transaction_only_for_legacy_producers(
      boolean legacy) {
    TransactionalProducer producer = scenario.init("a", legacy);
    TransactionalProducer next = scenario.commit(begin(producer, "first"));
    beginSecond(next, "second");

    scenario.sendAndAwait(new EndTransaction(producer, /* commit= */ true));

    assertEquals(legacy ? List.of("first", "second") : List.of("first"), scenario.readCommitted(0));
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
