package io.tidemark.internal.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Acks;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.security.Caller;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when callers that wait for a replica's records are woken. */
class NewRecordWaitersTest {
  private static final int LEADER = 1;

  private static final class Caller implements NewRecordWaiters.WakeUp {
    private int wakeUps;
    private boolean done;

    @Override
    public void wake() {
      wakeUps++;
    }

    @Override
    public boolean isDone() {
      return done;
    }
  }

  private final ReplicaScenario scenario = new ReplicaScenario(LEADER);
  private NewRecordWaiters waiters;

  @BeforeEach
  void commitARecordAndOpenATransactionAtOffsetOne() {
    scenario.replica(LEADER).withBatch("a").withOpenTransaction();
    scenario.electAlone(LEADER, /* leaderEpoch= */ 1);
    scenario.runUntilIdle();
    waiters = new NewRecordWaiters(scenario.replica(LEADER).core);
  }

  @Test
  void a_caller_is_woken_at_once_only_if_its_isolation_level_lets_it_read_the_record() {
    assertThat(await(0, IsolationLevel.READ_COMMITTED).wakeUps).isOne();
    assertThat(await(1, IsolationLevel.READ_COMMITTED).wakeUps).isZero();
    assertThat(await(1, IsolationLevel.READ_UNCOMMITTED).wakeUps).isOne();
  }

  @Test
  void a_waiting_caller_is_woken_once_when_its_record_is_committed() {
    Caller caller = await(2, IsolationLevel.READ_UNCOMMITTED);
    scenario.produce(LEADER, Acks.ALL, "b");
    waiters.wakeReady();
    assertThat(caller.wakeUps).isZero();

    scenario.runUntilIdle();
    waiters.wakeReady();
    waiters.wakeReady();

    assertThat(caller.wakeUps).isOne();
  }

  @Test
  void adding_a_caller_forgets_only_the_callers_that_no_longer_wait() {
    Caller waiting = await(2, IsolationLevel.READ_UNCOMMITTED);
    Caller finished = await(2, IsolationLevel.READ_UNCOMMITTED);
    finished.done = true;

    await(2, IsolationLevel.READ_UNCOMMITTED);
    waiters.wakeAll();

    assertThat(waiting.wakeUps).isOne();
    assertThat(finished.wakeUps).isZero();
  }

  private Caller await(long offset, IsolationLevel isolation) {
    Caller caller = new Caller();
    waiters.add(offset, isolation, caller);
    return caller;
  }
}
