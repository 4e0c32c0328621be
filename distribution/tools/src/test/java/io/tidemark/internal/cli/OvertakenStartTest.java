package io.tidemark.internal.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.CoordinatedShutdown;
import io.tidemark.cluster.internal.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
public class OvertakenStartTest {
  private static final List<akka.actor.ActorSystem> SYSTEMS = new CopyOnWriteArrayList<>();

  @TempDir private Path dir;

  /** A health check that downs the first actor system during startup, as a recovery does. */
  public static final class SlowCheck implements Supplier<CompletionStage<Boolean>> {
    public SlowCheck(akka.actor.ActorSystem system) {
      SYSTEMS.add(system);
      if (SYSTEMS.size() == 1) {
        CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.clusterDowningReason());
        system.getWhenTerminated().toCompletableFuture().join();
      }
    }

    @Override
    public CompletionStage<Boolean> get() {
      SYSTEMS.get(1).terminate();
      return CompletableFuture.completedFuture(true);
    }
  }

  @Test
  void node_command_starts_a_new_actor_system_if_the_first_is_downed_during_startup()
      throws IOException {
    List<Integer> ports = FreePorts.find(2);
    Path config =
        Files.writeString(
            dir.resolve("node.conf"),
            "akka.management.health-checks.liveness-checks.slow = \"%s\""
                .formatted(SlowCheck.class.getName()));
    String command =
        "node --id 1 --dir %s --config %s --http %s --port %s --seed 127.0.0.1:%4$s"
            .formatted(dir.resolve("data"), config, ports.get(0), ports.get(1));
    var exit = CompletableFuture.supplyAsync(() -> Main.execute(command.split(" ")));
    var alive = URI.create("http://127.0.0.1:" + ports.get(0) + "/alive").toURL();

    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptions()
        .dontCatchUncaughtExceptions()
        .until(
            () -> {
              if (!exit.isDone()) {
                alive.openStream().close();
              }
              return exit.isDone();
            });

    assertEquals(0, exit.join());
    assertEquals(2, SYSTEMS.size());
  }
}
