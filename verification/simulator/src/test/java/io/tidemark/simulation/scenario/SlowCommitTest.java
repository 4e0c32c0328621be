package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.scenario.TransactionScenario.GROUP;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest.CommitInTransaction;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that transactions still begin and complete when every log write of a coordinator takes up
 * to five seconds, as on a slow disk. Requests are then retried before their responses arrive,
 * which must not prevent progress.
 */
class SlowCommitTest {
  private final TransactionScenario scenario = new TransactionScenario();

  private void delayCoordinatorWrites(int ms) {
    scenario.sim.network.hold(
        what -> {
          if (what instanceof ProduceRequest it && it.leaderEpoch() >= 0) {
            scenario
                .leader()
                .after(
                    ms * MS,
                    VirtualTimeScheduler.Kind.DISK,
                    "slow",
                    () -> scenario.sim.network.held.remove(0).run());
            return true;
          }
          return false;
        });
    assertEquals(
        ErrorCode.NONE,
        scenario.sendAndAwait(scenario.offsetCommit("plain-commits-succeed", 1)).error());
  }

  /** The leader asks the coordinator before the first batch of a transaction. */
  @ParameterizedTest
  @ValueSource(ints = {300, 1_100, 5_000})
  void the_first_batch_of_a_transaction_is_accepted_although_coordinator_writes_are_slow(int ms) {
    TransactionalProducer producer = scenario.init("a");
    delayCoordinatorWrites(ms);

    assertEquals(
        ErrorCode.NONE, scenario.sendAndAwait(scenario.firstBatch(producer, 0, "first")).error());
  }

  @ParameterizedTest
  @ValueSource(ints = {300, 1_100, 5_000})
  void a_transaction_with_consumer_offsets_commits_although_coordinator_writes_are_slow(int ms) {
    TransactionalProducer producer = scenario.init("a");
    scenario.sendAndAwait(new CommitInTransaction(scenario.offsetCommit(GROUP, 7), producer));
    delayCoordinatorWrites(ms);

    scenario.commit(producer);
    scenario.runForMillis(25_000);

    assertEquals(TransactionState.COMPLETE_COMMIT, scenario.stateOf("a"));
  }
}
