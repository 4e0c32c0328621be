package io.tidemark.simulation.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest.CommitInTransaction;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest.AddPartitions;
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.simulation.SimulatedCoordinatorRuntime;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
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
  private final TransactionScenario s = new TransactionScenario();

  /** Begins a producer's first transaction, which writes the value to the partitions 0 and 1. */
private TransactionalProducer begin(TransactionalProducer producer, String value) { return writeToBothPartitions(producer, /* sequence= */ 0, value); }

/** Begins a producer's second transaction. A legacy producer keeps its epoch, so its sequence numbers continue. */
private TransactionalProducer beginSecond(TransactionalProducer producer, String value) {
int sequence = producer.legacy() ? 1 : 0;
return writeToBothPartitions(producer, sequence, value); }

private TransactionalProducer writeToBothPartitions(TransactionalProducer producer, int sequence, String value) {
    s.ask(new AddPartitions(producer, List.of(s.partition(0), s.partition(1)), /* verifyOnly= */ false));
    for (int partition = 0; partition < 2; partition++) {
      assertEquals(ErrorCode.NONE, s.ask(s.request(producer, partition, sequence, value)).error());
    }
    return producer;
  }

  /** The duplicate needs no mistake by the client, because the coordinator itself resends an unacknowledged marker after 1 s. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_commit_marker_that_arrives_after_its_own_retry_does_not_commit_the_next_transaction(
      boolean legacy) {
    TransactionalProducer a = s.init("a", legacy);
    begin(a, "committed");
    AtomicBoolean first = new AtomicBoolean(true);
    s.sim.network.hold(
        it ->
            it instanceof WriteMarkerRequest marker
                && marker.partition().equals(s.partition(0))
                && first.getAndSet(false));
    a = s.commit(a);
    s.pass(1_300);
    beginSecond(a, "aborted");

    s.release();
    s.abort(a);

    assertEquals(List.of("committed"), s.read(0));
assertEquals(List.of("committed"), s.read(1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_delayed_commit_marker_does_not_commit_the_consumer_offsets_of_the_next_transaction(
      boolean legacy) {
    TransactionalProducer a = s.init("a", legacy);
    sendOffset(a, 1);
    AtomicBoolean first = new AtomicBoolean(true);
    s.sim.network.hold(it -> it instanceof WriteMarkerRequest && first.getAndSet(false));
    a = s.commit(a);
    s.pass(1_300);
    sendOffset(a, 2);

    s.release();
    s.abort(a);

    assertEquals(List.of(1L), s.committedOffsets());
  }

  private void sendOffset(TransactionalProducer producer, long offset) {
    s.ask(new AddPartitions(producer, List.of(s.sim.transactions.first(TopicName.GROUPS)), /* verifyOnly= */ false));
    var commit =
        new CommitInTransaction(s.offset(TransactionScenario.GROUP, offset), producer);
    assertEquals(ErrorCode.NONE, s.ask(commit).error());
  }

  @Test
  void a_duplicate_commit_marker_after_a_leader_failover_does_not_commit_the_next_transaction() {
    TransactionalProducer a = s.initLegacy("a");
    List<WriteMarkerRequest> sent = new ArrayList<>();
    s.sim.network.hold(
        it ->
            it instanceof WriteMarkerRequest marker
                && marker.partition().equals(s.partition(0))
                && !sent.add(marker));
    beginSecond(s.commit(begin(a, "committed")), "aborted");
    s.failOver(s.leader());

    s.ask(sent.get(0));
    s.abort(a);

    assertEquals(List.of("committed"), s.read(0));
  }

  /** KIP-890, part 1. */
  @Test
  void
      a_legacy_producers_batch_that_arrives_after_the_abort_is_rejected_and_opens_no_transaction() {
    TransactionalProducer a = s.initLegacy("a");
    s.abort(begin(a, "aborted"));
    s.settle();

    assertEquals(ErrorCode.INVALID_TXN_STATE, s.ask(s.secondBatch(a, 0, "late")).error());
    s.ask(s.plain("plain"));
    assertEquals(List.of("plain"), s.read(0));
  }

  /** Reproduces KAFKA-17754. The result for legacy producers is a documented limitation. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_delayed_duplicate_commit_request_commits_the_next_transaction_only_for_legacy_producers(
      boolean legacy) {
    TransactionalProducer a = s.init("a", legacy);
    TransactionalProducer next = s.commit(begin(a, "first"));
    beginSecond(next, "second");

    s.ask(new EndTransaction(a, /* commit= */ true));

    assertEquals(legacy ? List.of("first", "second") : List.of("first"), s.read(0));
  }

  

  /** KAFKA-20090. */
  @Test
  void a_transaction_timeout_at_the_maximum_producer_epoch_leads_to_a_new_producer_id() {
    TransactionalProducer a = begin(s.initAtMaxEpoch("a"), "timed out");
    s.sim.wallClockJumpMs = TransactionScenario.TIMEOUT_MS;
    s.settle();

    TransactionalProducer next = s.abort(a);

    assertNotEquals(a.producerId(), next.producerId());
    assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH, s.ask(s.firstBatch(a, 2, "late")).error());
    s.commit(begin(next, "next"));
    assertEquals(List.of("next"), s.read(0));
  }

  /** KAFKA-19367. */
  @Test
  void a_new_producer_instance_fences_a_producer_at_the_maximum_epoch_and_commits_with_a_new_producer_id() {
    TransactionalProducer a = begin(s.initAtMaxEpoch("a"), "fenced");

    TransactionalProducer next = s.init("a");

    assertNotEquals(a.producerId(), next.producerId());
assertEquals(ErrorCode.PRODUCER_FENCED, s.ask(new EndTransaction(a, /* commit= */ true)).error());
    s.commit(begin(next, "next"));
    assertEquals(List.of("next"), s.read(0));
  }

  /** KAFKA-19999. */
  @Test
  void a_commit_marker_resent_after_a_coordinator_failover_does_not_block_the_next_transaction() {
    TransactionalProducer a = begin(s.init("a"), "first");
    s.sim.network.hold(
        it -> it instanceof WriteMarkerRequest marker && marker.partition().equals(s.partition(1)));
    a = s.commit(a);
    s.pass(300);

    s.failOver(s.coordinator(TopicName.TRANSACTIONS));

    s.commit(beginSecond(a, "second"));
    assertEquals(List.of("first", "second"), s.read(0));
assertEquals(List.of("first", "second"), s.read(1));
  }
}
