package io.tidemark.recipes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.MachineTypeAccess;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.MachineHost;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.recipes.internal.LockMachine;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LockLimitsTest {
  private final MemoryBudget memory = new MemoryBudget(16 << 20);
  private final MachineTypeLogic<?> logic =
      MachineTypeAccess.logicOf(
          LockMachine.TYPE, new AkkaSerializerBindings(getClass().getClassLoader()));
  private final MachineHost<?> leader =
      new MachineHost<>(logic, runtime(ReplicatedStateContext.class), new UUID(1, 1));
  private long end;

  LockLimitsTest() {
    leader.becomeLeader(runtime(ReplicatedStateLog.class));
  }

  private <T> T runtime(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, args) ->
                switch (method.getName()) {
                  case "hosting" -> StateMachineHosts.NONE;
                  case "committedVersion" -> 1;
                  case "peers" -> List.of();
                  case "openMemoryAccount" -> memory.open((MemoryCategory) args[0], "locks");
                  case "isCaughtUp", "isLoaded" -> true;
                  case "pausesSideEffects", "isBacklogged" -> false;
                  case "maxBytes" -> 1 << 20;
                  case "nowNanos", "timestamp", "appliedOffset" -> 0L;
                  case "nextOffset", "nextRevision" -> end + 1;
                  case "append" -> ++end;
                  default -> null;
                }));
  }

  private void run(String lock, String key, Object command) {
    leader.handleCommand(
        new MachineCall(MachineOperation.HANDLE, lock, key, logic.encodeCall(command)).encode());
  }

  @Test
  void the_leader_reports_the_longest_lock_queue_as_capacity_usage_until_it_steps_down() {
    for (int i = 0; i < 201; i++) {
      run("busy", "", new LockMachine.Acquire("c" + i, 1_000, true));
    }
    run("busy", "", new LockMachine.Release("c0"));
    run("quiet", "", new LockMachine.Acquire("c", 1_000, true));
    assertEquals(0.2, memory.usedRatio(CapacityLimit.LOCK_CLAIMS));

    leader.stepDown();
    assertEquals(0, memory.usedRatio(CapacityLimit.LOCK_CLAIMS));
  }

  @Test
  void
      with_full_memory_a_new_idempotency_key_is_accepted_only_for_a_command_that_deletes_the_state_machine() {
    run("a", "", new LockMachine.Acquire("c", 1_000, true));
    memory.open(MemoryCategory.KEYS, "others").set(memory.totalBytes());
    long before = end;

    run("a", "first", new LockMachine.Release("unknown"));
    assertEquals(before, end);
    run("a", "second", new LockMachine.Release("c"));
    assertNotEquals(before, end);
  }
}
