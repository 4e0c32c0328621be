package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two nodes have the broker ID 1, and the first one is the only voter. */
@Tag("long")
@Tag("disaster-recovery")
class MistakenIdentityTest {
  @TempDir private Path dir;
  private final List<Integer> ports = FreePorts.find(2);
  private final List<ActorSystem<Void>> started = new ArrayList<>();

  private Tidemark start(int node) {
    var config =
        ConfigFactory.parseMap(
                Map.of(
                    "akka.remote.artery.canonical.port",
                    ports.get(node),
                    "tidemark.broker.id",
                    1,
                    "tidemark.ports",
                    Map.of("client", 0, "data", 0),
                    "tidemark.storage.directory",
                    dir.resolve("node-" + node).toString(),
                    "tidemark.controller.voters",
                    List.of("127.0.0.1:" + ports.get(0))))
            .withFallback(ConfigFactory.parseResources("tidemark-standalone.conf"));
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "shop", ConfigFactory.load(config));
    started.add(system);
    Tidemark.get(system).joinCluster(() -> {});
    return Tidemark.get(system);
  }

  @AfterEach
  void stopAll() {
    started.forEach(ActorSystem::terminate);
    started.forEach(it -> await(it.getWhenTerminated()));
  }

  @Test
  void
      a_node_with_a_duplicate_broker_id_shuts_down_and_cannot_restart_even_while_the_original_is_down() {
    await(start(0).whenReady());

    Tidemark duplicate = start(1);
    assertThat(await(duplicate.whenFailed()).reason())
        .isEqualTo(NodeFailure.Reason.DUPLICATE_BROKER_ID);
    await(duplicate.system().getWhenTerminated());
    stopAll();

    String reason = assertThrows(IllegalStateException.class, () -> start(1)).getMessage();
    assertTrue(reason.contains("tidemark.broker.id"), reason);
  }

  @Test
  void the_only_voter_reports_a_background_failure_after_losing_its_meta_properties_file()
      throws IOException {
    Tidemark first = start(0);
    await(first.whenReady());
    await(first.client().createTopic("orders", 1, 1, Map.of()));
    stopAll();
    Files.delete(dir.resolve("node-0/meta.properties"));

    var failures = BackgroundFailures.get(start(0).system());

    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> failures.current().toString().contains("meta.properties"));
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(90, TimeUnit.SECONDS).join();
  }
}
