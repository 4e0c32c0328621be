package io.tidemark.management;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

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

  private final Logger brokerLogger = (Logger) LoggerFactory.getLogger(NodeLoggerNames.BROKER);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

  @BeforeEach
  void recordLog() {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    brokerLogger.setLevel(Level.INFO);
    brokerLogger.addAppender(log);
  }

  @AfterEach
  void stopRecordingLog() {
    brokerLogger.detachAppender(log);
    brokerLogger.setLevel(null);
  }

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
      awaitReadyLine();

      deploy(null, "");
      awaitReason(reason -> reason.contains("to start the state machine types [switch]"));
      // The node serves requests meanwhile, which must not be mistaken for being ready.
      running.createTopic("orders", 1);
      assertThat(hasLoggedReady()).as("the ready line while /ready fails").isFalse();
      Machines.get(running.node(1)).init(SWITCHES);
      awaitReadyLine();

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
    log.list.clear();
    startedType.set(type);
    settings.set(releaseSettings);
    kit.restart(1);
  }

  /** Waits for the log line, after which the check of {@code /ready} must succeed at once. */
  private void awaitReadyLine() {
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(this::hasLoggedReady);
    assertThat(Node.of(kit.node(1)).readiness().reasonNotReady()).isEmpty();
  }

  private boolean hasLoggedReady() {
    return log.list.stream().anyMatch(it -> it.getFormattedMessage().startsWith("Node 1 ready"));
  }

  private void awaitReason(Predicate<String> condition) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> Node.of(kit.node(1)).readiness().reasonNotReady().orElse(""), condition);
  }
}
