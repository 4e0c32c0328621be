package io.tidemark.cluster.internal.node;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class LifecycleLoggerTest {
  private final ActorTestKit kit = ActorTestKit.create();
  private final Logger logger = (Logger) LoggerFactory.getLogger(LifecycleLogger.class);
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final LifecycleLogger log = new LifecycleLogger(kit.system(), 3, Duration.ofMillis(10));
  private final CompletableFuture<Done> shards = new CompletableFuture<>();

  @AfterEach
  void stop() {
    logger.detachAppender(lines);
    shards.complete(Done.getInstance());
    kit.shutdownTestKit();
  }

  @Test
  void a_slow_startup_and_a_slow_shutdown_log_what_the_node_is_waiting_for() {
    lines.list = new CopyOnWriteArrayList<>();
    lines.start();
    logger.addAppender(lines);
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(kit.system());
    shutdown.addTask(
        CoordinatedShutdown.PhaseClusterShardingShutdownRegion(), "slow", () -> shards);

    log.setStartupWaitReason(() -> "a vote");
    expect("Node 3 is still starting after .* waits for a vote");
    shutdown.runAll(CoordinatedShutdown.jvmExitReason());
    expect("Node 3 is still stopping after .* waits for its shards to stop");
  }

  private void expect(String line) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> lines.list.stream().anyMatch(it -> it.getFormattedMessage().matches(line)));
  }
}
