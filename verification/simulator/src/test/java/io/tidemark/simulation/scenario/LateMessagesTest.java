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

  private TransactionalProducer begin(TransactionalProducer producer, int sequence, String value) {
    s.ask(new AddPartitions(producer, List.of(s.partition(0), s.partition(1)), false));
    for (int partition = 0; partition < 2; partition++) {
      assertEquals(ErrorCode.NONE, s.ask(s.request(producer, partition, sequence, value)).error());
    }
    return producer;
  }

  /** The client does everything right. The coordinator repeats its marker after 1 s. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_commit_marker_that_arrives_after_its_own_retry_does_not_commit_the_next_transaction(
      boolean legacy) {
    TransactionalProducer a = s.init(new TransactionalProducer("a", -1, (short) -1, legacy));
    begin(a, 0, "committed");
    AtomicBoolean first = new AtomicBoolean(true);
    s.sim.network.hold(
        it ->
            it instanceof WriteMarkerRequest marker
                && marker.partition().equals(s.partition(0))
                && first.getAndSet(false));
    a = s.commit(a);
    s.pass(1_300);
    begin(a, legacy ? 1 : 0, "aborted");

    s.release();
    s.abort(a);

    assertEquals(List.of("committed", "committed"), List.of(s.read(0), s.read(1)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_delayed_commit_marker_does_not_commit_the_consumer_offsets_of_the_next_transaction(
      boolean legacy) {
    TransactionalProducer a = s.init(new TransactionalProducer("a", -1, (short) -1, legacy));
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
    s.ask(new AddPartitions(producer, List.of(s.sim.transactions.first(TopicName.GROUPS)), false));
    var commit =
        new CommitInTransaction(s.offset(TransactionScenario.GROUP, "", 0, offset), producer);
    assertEquals(ErrorCode.NONE, s.ask(commit).error());
  }

  @Test
  void a_duplicate_commit_marker_after_a_leader_failover_does_not_commit_the_next_transaction() {
    TransactionalProducer a = s.init(new TransactionalProducer("a", -1, (short) -1, true));
    List<WriteMarkerRequest> sent = new ArrayList<>();
    s.sim.network.hold(
        it ->
            it instanceof WriteMarkerRequest marker
                && marker.partition().equals(s.partition(0))
                && !sent.add(marker));
    begin(s.commit(begin(a, 0, "committed")), 1, "aborted");
    s.failOver(s.leader());

    s.ask(sent.get(0));
    s.abort(a);

    assertEquals("committed", s.read(0));
  }

  /** KIP-890, part 1. */
  @Test
  void
      a_legacy_producers_batch_that_arrives_after_the_abort_is_rejected_and_opens_no_transaction() {
    TransactionalProducer a = s.init(new TransactionalProducer("a", -1, (short) -1, true));
    s.abort(begin(a, 0, "aborted"));
    s.settle();

    assertEquals(ErrorCode.INVALID_TXN_STATE, s.ask(s.request(a, 0, 1, "late")).error());
    s.ask(s.plain(-1, "plain"));
    assertEquals("plain", s.read(0));
  }

  /** KAFKA-17754. The second case is the documented exception. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_delayed_duplicate_commit_request_commits_the_next_transaction_only_for_legacy_producers(
      boolean legacy) {
    TransactionalProducer a = s.init(new TransactionalProducer("a", -1, (short) -1, legacy));
    TransactionalProducer next = s.commit(begin(a, 0, "first"));
    begin(next, legacy ? 1 : 0, "second");

    s.ask(new EndTransaction(a, true));

    assertEquals(legacy ? "first second" : "first", s.read(0));
  }

  private TransactionalProducer inLastEpoch() {
    TransactionalProducer a = s.init("a");
    SimulatedCoordinatorRuntime coordinator =
        s.coordinator(TopicName.TRANSACTIONS).broker().coordinators;
    for (int epoch = a.epoch(); epoch < 32_765; epoch++) {
      var known = new TransactionalProducer("a", a.producerId(), (short) epoch, false);
      coordinator.take(
          new CoordinatorRequest(null, new InitProducer(known, 1_000, new UUID(1, 1), "")),
          answer -> {});
      if (epoch % 40 == 0) {
        s.stateOf("a");
      }
    }
    a = s.init("a");
    assertEquals(32_766, a.epoch());
    return a;
  }

  /** KAFKA-20090. */
  @Test
  void a_transaction_timeout_at_the_maximum_producer_epoch_leads_to_a_new_producer_id() {
    TransactionalProducer a = begin(inLastEpoch(), 0, "timed out");
    s.sim.wallClockJumpMs = TransactionScenario.TIMEOUT_MS;
    s.settle();

    TransactionalProducer next = s.abort(a);

    assertNotEquals(a.producerId(), next.producerId());
    assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH, s.ask(s.request(a, 2, 0, "late")).error());
    s.commit(begin(next, 0, "next"));
    assertEquals("next", s.read(0));
  }

  /** KAFKA-19367. */
  @Test
  void a_new_producer_instance_fences_a_producer_at_the_maximum_epoch_and_can_commit() {
    TransactionalProducer a = begin(inLastEpoch(), 0, "fenced");

    TransactionalProducer next = s.init("a");

    assertEquals(ErrorCode.PRODUCER_FENCED, s.ask(new EndTransaction(a, true)).error());
    s.commit(begin(next, 0, "next"));
    assertEquals("next", s.read(0));
  }

  /** KAFKA-19999. */
  @Test
  void a_commit_marker_resent_after_a_coordinator_failover_does_not_block_the_next_transaction() {
    TransactionalProducer a = begin(s.init("a"), 0, "first");
    s.sim.network.hold(
        it -> it instanceof WriteMarkerRequest marker && marker.partition().equals(s.partition(1)));
    a = s.commit(a);
    s.pass(300);

    s.failOver(s.coordinator(TopicName.TRANSACTIONS));

    s.commit(begin(a, 0, "second"));
    assertEquals(List.of("first second", "first second"), List.of(s.read(0), s.read(1)));
  }
}
