package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.scenario.TransactionScenario.GROUP;
import static io.tidemark.simulation.scenario.TransactionScenario.TIMEOUT_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.NodeTag;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest.CommitInTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse.Accepted;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that when the controller fences a node (takes it out of service), the group members and
 * open transactions of that node's clients promptly stop blocking others. Session and transaction
 * timeouts are a minute here, so the tests cannot pass merely through a timeout.
 */
class FencedClientsTest {
  private final TransactionScenario scenario = new TransactionScenario();

  private RegisteredBroker broker(int node) {
    return scenario.sim.invariants.image().brokers().get(node);
  }

  private UUID instanceOn(int node) {
    return NodeTag.of(broker(node).address()).embedIn(scenario.sim.random.uuid());
  }

  private TransactionalProducer producerOn(int node) {
    var unknown = TransactionScenario.uninitializedProducer("on-" + node, /* legacy= */ false);
    var given =
        (Accepted)
            scenario.sendAndAwait(new InitProducer(unknown, TIMEOUT_MS, instanceOn(node), "test"));
    return new TransactionalProducer(
        "on-" + node, given.producerId(), given.producerEpoch(), /* legacy= */ false);
  }

  private ErrorCode commit(TransactionalProducer producer, String member, long version) {
    return scenario
        .sendAndAwait(
            new CommitInTransaction(scenario.offsetCommit(GROUP, member, version, 7), producer))
        .error();
  }

  private void fence(int node) {
    scenario.sim.node(node).crash();
    scenario.runUntil(() -> broker(node).fenced());
    scenario.runForMillis(500);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void fencing_a_node_removes_its_consumer_from_the_group_and_aborts_its_open_transaction(
      int node) {
    String member = instanceOn(node).toString();
    TransactionalProducer dead = producerOn(node);
    TransactionalProducer living = producerOn(node % 3 + 1);
    scenario.write(dead, 0, "dead");
    scenario.write(living, 0, "living");
    assertEquals(ErrorCode.NONE, commit(dead, member, scenario.join(member).version()));

    fence(node);

    assertEquals(3, scenario.join("other").partitions().size());
    scenario.commit(living);
    assertEquals(List.of("living"), scenario.readCommitted(0));
    assertEquals(List.of(), scenario.committedOffsets());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void
      clients_that_survive_their_nodes_fencing_cannot_commit_old_work_but_can_run_a_new_transaction(
          int node) {
    String member = instanceOn(node).toString();
    TransactionalProducer producer = producerOn(node);
    long before = scenario.join(member).version();
    scenario.write(producer, 0, "old");

    fence(node);

    assertEquals(
        ErrorCode.TRANSACTION_ABORTABLE,
        scenario.sendAndAwait(new EndTransaction(producer, /* commit= */ true)).error());
    producer = scenario.abort(producer);
    long after = scenario.join(member).version();
    assertEquals(ErrorCode.UNKNOWN_MEMBER_ID, commit(producer, member, before));
    scenario.write(producer, 0, "new");
    scenario.settle();
    assertEquals(ErrorCode.NONE, commit(producer, member, after));
    scenario.commit(producer);
    assertEquals(List.of("new"), scenario.readCommitted(0));
  }

  @Test
  void a_delayed_transactional_write_from_a_fenced_node_does_not_block_read_committed_consumers() {
    TransactionalProducer dead = producerOn(1);
    fence(1);

    scenario.sendAndAwait(scenario.firstBatch(dead, 0, "late"));
    scenario.sendAndAwait(scenario.nonTransactionalBatch("plain"));

    assertEquals(List.of("plain"), scenario.readCommitted(0));
  }

  @Test
  void fencing_a_node_keeps_its_prepared_commit_and_the_group_members_of_other_nodes() {
    int node = scenario.coordinator(TopicName.GROUPS).id;
    scenario.join(instanceOn(node % 3 + 1).toString());
    TransactionalProducer producer = producerOn(node);
    scenario.write(producer, 0, "decided");
    scenario.holdMarkers();
    scenario.commit(producer);

    fence(node);
    scenario.releaseHeldMessages();

    assertEquals(List.of("decided"), scenario.readCommitted(0));
    assertTrue(scenario.join("other").partitions().isEmpty());
  }
}
