package io.tidemark.management;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The readiness of a node whose new release lacks a state machine type that it ran before. */
@Tag("long")
class ReleaseWithoutTypeTest {
  record TurnOn() implements Command<Boolean, Boolean> {}

  private static final MachineType<TurnOn, Boolean> SWITCHES =
      MachineType.<TurnOn, Boolean>of("switch", false)
          .onCommand(TurnOn.class, (on, turn, effect) -> effect.persist(turn).thenReply(now -> now))
          .onEvent(TurnOn.class, (on, turn) -> true)
          .withPartitions(1);

  private final AtomicReference<String> settings = new AtomicReference<>("");
  private final AtomicReference<MachineType<?, ?>> startedType = new AtomicReference<>(SWITCHES);
  private final TidemarkTestKit kit =
      TidemarkTestKit.singleNode()
          .withSettings(id -> settings.get())
          .onStart(
              (id, system) -> {
                if (startedType.get() != null) {
                  Machines.get(system).init(startedType.get());
                }
              });

  @Test
  void
      a_node_that_lacks_a_former_machine_type_is_not_ready_until_the_type_is_started_retired_or_removed() {
    try (TidemarkTestKit running = kit.start()) {
      Machines.get(running.node(1))
          .init(SWITCHES)
          .refFor("a")
          .ask(new TurnOn())
          .toCompletableFuture()
          .join();
      awaitReason(String::isEmpty);

      deploy(null, "");
      awaitReason(reason -> reason.contains("to start the state machine types [switch]"));
      Machines.get(running.node(1)).init(SWITCHES);
      awaitReason(String::isEmpty);

      deploy(null, "tidemark.retired-machine-types = [switch]");
      awaitReason(String::isEmpty);

      deploy(null, "");
      awaitReason(reason -> reason.contains("[switch]"));
      assertThat(Tidemark.get(running.node(1)).client().admin().removeMachineType("switch"))
          .succeedsWithin(Duration.ofMinutes(1));
      awaitReason(String::isEmpty);
    }
  }

  private void deploy(MachineType<?, ?> type, String releaseSettings) {
    kit.stop(1);
    startedType.set(type);
    settings.set(releaseSettings);
    kit.restart(1);
  }

  private void awaitReason(Predicate<String> condition) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> Node.of(kit.node(1)).readiness().reasonNotReady().orElse(""), condition);
  }
}
