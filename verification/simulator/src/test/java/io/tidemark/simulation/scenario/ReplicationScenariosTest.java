package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.Simulation.MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.engine.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Scripts sequences of failures that would lose committed records if replication made a known
 * mistake, and that random faults rarely produce. The simulator checks its invariants after each
 * step, and {@code protocol-bugs.txt} plants each mistake to show which invariant it violates.
 */
@Tag("long")
class ReplicationScenariosTest {
  private final TransactionScenario scenario = new TransactionScenario();
  private final Simulation sim = scenario.sim;

  // The replicas, in the order in which the controller makes them the leader.
  private final SimulatedNode first = sim.node(state().replicas().get(0));
  private final SimulatedNode second = sim.node(state().replicas().get(1));
  private final SimulatedNode third = sim.node(state().replicas().get(2));

  private PartitionState state() {
    return sim.invariants.image().partition(scenario.partition(0));
  }

  private long endOffset(SimulatedNode node) {
    return node.log(scenario.partition(0)).state().endOffset();
  }

  private void commit(String value) {
    assertEquals(
        ErrorCode.NONE, scenario.sendAndAwait(scenario.nonTransactionalBatch(value)).error());
  }

  /** Sends a record to the leader, and waits until the given replica has stored it. */
  private void appendUntilStoredOn(SimulatedNode replica, String value) {
    long before = endOffset(replica);
    scenario.send(scenario.leader(), scenario.nonTransactionalBatch(value));
    scenario.runUntil(() -> endOffset(replica) > before);
  }

  private void awaitLeader(SimulatedNode node) {
    scenario.runUntil(() -> node.broker().replica(scenario.partition(0)).core().isLeader());
  }

  private void holdResponsesWithHighWatermark(long offset) {
    sim.network.hold(it -> it instanceof FetchResponse fetch && fetch.highWatermark() == offset);
  }

  /** Commits a record, and crashes the first leader when only the third replica has the next. */
  private void crashLeaderWithUncommittedRecord() {
    commit("committed");
    sim.network.disconnect(first.id, second.id, 50 * MS);
    appendUntilStoredOn(third, "of the first leader");
    first.crash();
    assertEquals(endOffset(third) - 1, endOffset(second));
  }

  /** KIP-279: both logs end at offset 2, so only the epochs show that they differ. */
  @Test
  void a_follower_truncates_the_records_of_an_epoch_that_the_leader_never_had() {
    crashLeaderWithUncommittedRecord();
    sim.network.hold(
        it -> it instanceof FetchRequest fetch && fetch.partition().equals(scenario.partition(0)));
    awaitLeader(second);
    appendUntilStoredOn(second, "of the second leader");
    second.crash();
    first.start();
    awaitLeader(third);
    sim.network.held.clear();
    sim.network.release();
    scenario.settle();
    commit("later");

    second.start();
    scenario.runUntil(() -> state().isr().contains(second.id));

    assertThat(scenario.readCommitted(0))
        .containsExactly("committed", "of the first leader", "later");
  }

  @Test
  void a_late_fetch_response_does_not_make_a_follower_truncate_a_committed_record() {
    crashLeaderWithUncommittedRecord();
    List<Runnable> held = sim.network.held;
    sim.network.hold(
        it -> it instanceof FetchResponse fetched && fetched.diverging() != null && held.isEmpty());
    awaitLeader(second);
    // The follower retries its fetch, and truncates after the second response.
    scenario.settle();
    Runnable lateResponse = held.remove(0);
    // A follower that knew of the commit would refuse to truncate the record.
    holdResponsesWithHighWatermark(2);
    commit("of the second leader");

    lateResponse.run();
    scenario.runForMillis(50);

    assertEquals(2, endOffset(third));
  }

  @Test
  void a_follower_still_hides_an_aborted_transaction_after_it_has_truncated_later_records() {
    TransactionalProducer producer = scenario.init("a");
    scenario.write(producer, /* partition= */ 0, "aborted");
    scenario.abort(producer);
    scenario.settle();
    crashLeaderWithUncommittedRecord();
    awaitLeader(second);
    scenario.settle();

    FetchResponse response = scenario.await(scenario.send(third, scenario.fetchFrom(0)));

    assertEquals(List.of("committed"), TransactionScenario.valuesOf(response));
  }

  /** KAFKA-7128: a new leader's high watermark can be below the end of the committed records. */
  @Test
  void a_follower_at_a_new_leaders_high_watermark_stays_outside_the_isr_until_it_has_caught_up() {
    commit("one");
    scenario.settle();
    // The third replica's waiting fetch still gets the next record, but it cannot acknowledge it.
    sim.network.hold(
        it ->
            it instanceof FetchRequest fetch
                && fetch.partition().equals(scenario.partition(0))
                && fetch.fetcher() instanceof Fetcher.Follower follower
                && follower.replicaId() == third.id);
    commit("two");
    scenario.settle();
    sim.network.disconnect(third.id, first.id, 500 * MS);
    holdResponsesWithHighWatermark(3);
    commit("three");
    first.crash();
    holdResponsesWithHighWatermark(2);
    awaitLeader(second);
    scenario.settle();
    assertEquals(2, second.broker().replica(scenario.partition(0)).core().highWatermark());
    assertEquals(2, endOffset(third));
    assertEquals(List.of(second.id), state().isr());

    scenario.releaseHeldMessages();

    assertThat(state().isr()).contains(third.id);
  }

  /** KIP-966: the metadata cannot tell which of the eligible replicas has lost writes. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void an_election_after_an_outage_keeps_the_records_that_one_disk_has_lost(long nodeId) {
    SimulatedNode victim = sim.node((int) nodeId);
    List<String> values = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      values.add("record " + i);
      commit(values.get(i));
    }

    sim.faults.lostWrites.inject(victim, new SeededRandom(1));
    assertThat(sim.nodes()).as("this seed must crash all nodes").noneMatch(SimulatedNode::isUp);
    assertThat(endOffset(victim)).isLessThan(values.size());
    scenario.settle();
    scenario.runUntil(() -> state().isr().size() == 3);

    assertEquals(values, scenario.readCommitted(0));
  }
}
