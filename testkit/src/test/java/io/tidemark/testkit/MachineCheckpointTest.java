package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.machine.Command;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Machines;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class MachineCheckpointTest {
  record Add() implements Command<Integer, Integer> {}

  record Added() {}

  record Doubled() {}

  private final AtomicInteger appliedEvents = new AtomicInteger();
  private final MachineType<Object, Integer> counter =
      MachineType.<Object, Integer>of("counter", 0)
          .onCommand(
              Add.class,
              (count, add, effects) -> effects.persist(new Added()).thenReply(sum -> sum))
          .onEvent(
              Added.class,
              (count, added) -> {
                appliedEvents.incrementAndGet();
                return count + 1;
              })
          .withPartitions(1);

  private static int add(
      TidemarkTestKit kit, MachineType<Object, Integer> type, String idempotencyKey) {
    return Machines.get(kit.node(1))
        .init(type)
        .refFor("visits")
        .ask(new Add(), idempotencyKey)
        .toCompletableFuture()
        .join();
  }

  private void restart(TidemarkTestKit kit) {
    kit.stop(1);
    appliedEvents.set(0);
    kit.restart(1);
  }

  @Test
  void a_graceful_restart_replays_no_event_unless_the_event_classes_have_changed() {
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      add(kit, counter, "first");

      restart(kit);
      assertThat(add(kit, counter, "first")).isEqualTo(1);
      assertThat(appliedEvents).hasValue(0);
      assertThat(add(kit, counter, "second")).isEqualTo(2);

      restart(kit);
      assertThat(add(kit, counter.onEvent(Doubled.class, (count, it) -> 2 * count), "first"))
          .isEqualTo(1);
      assertThat(appliedEvents).hasValue(2);
    }
  }
}
