package io.tidemark.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.machines.internal.core.state.Leaders;
import org.junit.jupiter.api.Test;

class JobMachineTest {
  @Test
  void job_commands_are_rejected_until_a_restore_is_finished() {
    Leaders leaders = new Leaders();
    Leaders.Partition jobs = leaders.start(JobMachine.TYPE, 1);

    leaders.setSideEffectsPaused(true);
    assertThat(jobs.command("report", new JobMachine.Look()).error())
        .isEqualTo(ErrorCode.RESTORING);

    leaders.setSideEffectsPaused(false);
    assertThat(jobs.command("report", new JobMachine.Look()).error()).isEqualTo(ErrorCode.NONE);
  }
}
