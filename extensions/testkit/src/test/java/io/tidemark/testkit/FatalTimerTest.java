package io.tidemark.testkit;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.ParkedWork;
import io.tidemark.machines.Query;
import io.tidemark.machines.internal.ConfiguredTimerCrashGuard;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("long")
@Tag("state-machine-crashes")
class FatalTimerTest {
  record Plan() implements Command<Long, Long> {}

  record Ring(boolean halts) implements Command<Long, Long> {}

  record Get() implements Query<Long, Long> {}

  record Rang() {}

  private static final MachineType<Rang, Long> TYPE =
      MachineType.<Rang, Long>of("bell", 0L)
          .withPartitions(1)
          .onCommand(
              Plan.class,
              (count, it, effect) ->
                  effect
                      .none()
                      .startTimer("fatal", new Ring(true), Duration.ZERO)
                      .startTimer("innocent", new Ring(false), Duration.ZERO)
                      .thenReply(same -> same))
          .onCommand(
              Ring.class,
              (count, it, effect) -> {
                if (it.halts()) {
                  Runtime.getRuntime().halt(7);
                }
                return effect.persist(new Rang()).thenReply(after -> after);
              })
          .onQuery(Get.class, (count, get) -> count)
          .onEvent(Rang.class, (count, it) -> count + 1);

  @Test
  void the_debug_log_names_a_timer_that_crashes_the_jvm_and_a_setting_parks_it() {
    AtomicReference<String> settings = new AtomicReference<>("");
    try (TidemarkProcesses nodes =
        TidemarkProcesses.singleNode(FatalTimerTest.class)
            .withSettings(id -> settings.get())
            .start()) {
      Machines machines = Machines.connect(nodes.system(), nodes.addresses());
      MachineRef<Long> bell = machines.init(TYPE).refFor("door");
      ProcessHandle first = nodes.process(1);
      bell.ask(new Plan());
      await().atMost(ConditionPoller.TIMEOUT).until(() -> !first.isAlive());
      assertTrue(nodes.log(1).contains("Running the timer bell/door/fatal"));

      nodes.kill(1);
      settings.set("tidemark.paused-timers = [\"bell/door/fatal\"]");
      nodes.restart(1);

      nodes.awaitReady(1);
      await()
          .atMost(ConditionPoller.TIMEOUT)
          .until(() -> InProcessNodes.await(bell.ask(new Get())) == 1);
      ParkedWork parked = machines.parkedWork("bell");
      assertEquals("fatal", InProcessNodes.await(parked.list()).get(0).key());
      assertTrue(InProcessNodes.await(parked.discard("door", "fatal")));
      assertTrue(InProcessNodes.await(parked.list()).isEmpty());
    }
  }

  public static void main(String[] args) {
    ((Logger) LoggerFactory.getLogger(ConfiguredTimerCrashGuard.class)).setLevel(Level.DEBUG);
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "counter", ConfigFactory.load("counter"));
    Tidemark.get(system).joinCluster(system::terminate);
    Machines.get(system).init(TYPE);
  }
}
