package io.tidemark.cluster.internal;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.LoggingTestKit;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WaitLogTest {
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("akka.actor.testkit.typed.filter-leeway = 30 s"));
  private final WaitLog log = new WaitLog(kit.system(), 3, Duration.ofMillis(10));
  private final CompletableFuture<Done> shards = new CompletableFuture<>();

  @AfterEach
  void stop() {
    shards.complete(Done.getInstance());
    kit.shutdownTestKit();
  }

  @Test
  void a_slow_start_and_a_slow_stop_say_what_they_wait_for() {
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(kit.system());
    shutdown.addTask(
        CoordinatedShutdown.PhaseClusterShardingShutdownRegion(), "slow", () -> shards);

    expect(
        "Node 3 is still starting after .* waits for a vote",
        () -> log.startWaitsFor(() -> "a vote"));
    expect(
        "Node 3 is still stopping after .* waits for its shards",
        () -> shutdown.runAll(CoordinatedShutdown.jvmExitReason()));
  }

  private void expect(String line, Runnable cause) {
    LoggingTestKit.empty()
        .withMessageRegex(line)
        .withCheckExcess(false)
        .expect(
            kit.system(),
            () -> {
              cause.run();
              return null;
            });
  }
}
