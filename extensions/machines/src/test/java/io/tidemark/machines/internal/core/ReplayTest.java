package io.tidemark.machines.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import org.junit.jupiter.api.Test;

class ReplayTest {
  record Add(long n) implements Command<Long, Long> {}

  private final HostedPartition<Long> partition = new HostedPartition<>();
  private final MachineType<Add, Long> counter =
      MachineType.<Add, Long>of("counter", 0L)
          .onCommand(Add.class, (sum, add, effect) -> effect.persist(add).thenReply(it -> it))
          .onEvent(Add.class, this::added);
  private int failuresLeft;

  private long added(long sum, Add add) {
    if (failuresLeft > 0) {
      failuresLeft--;
      throw new OutOfMemoryError("Java heap space");
    }
    return sum + add.n();
  }

  private void restartWith(int machines, int failures) {
    partition.lead(counter);
    for (int i = 0; i < machines; i++) {
      partition.run("m" + i, new Add(1));
    }
    partition.commit();
    failuresLeft = failures;
    partition.lead(counter);
    assertEquals(machines, partition.host.status().unavailable());
  }

  @Test
  void state_machines_become_available_again_after_a_transient_error_during_replay() {
    restartWith(50, 50);

    partition.settle();

    assertEquals(0, partition.host.status().unavailable());
    assertEquals(ErrorCode.NONE, partition.run("m0", new Add(1)).error());
  }

  @Test
  void
      a_replay_that_keeps_failing_is_retried_with_backoff_and_the_state_machine_stays_unavailable() {
    restartWith(1, 100);

    for (int i = 0; i < 10; i++) {
      partition.settle();
    }

    assertThat(failuresLeft).as(failuresLeft + " left").isGreaterThan(90);
    assertEquals(ErrorCode.MACHINE_UNAVAILABLE, partition.run("m0", new Add(1)).error());
  }
}
