package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two voters answer each other's lookups, but no connection to their ports for other nodes
 * succeeds, because their secrets differ.
 */
@Tag("long")
class UnreachablePortTest {
  @TempDir private Path dir;
  private final List<Integer> ports = FreePorts.find(4);
  private final List<ActorSystem<Void>> systems = new ArrayList<>();

  @AfterEach
  void stopAll() {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
  }

  @Test
  void a_node_names_the_port_that_it_cannot_reach_in_its_status_and_its_readiness() {
    ActorSystem<Void> first = start(0);
    start(1);
    String port = "127.0.0.1:" + ports.get(3);

    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () ->
                assertThat(BackgroundFailures.get(first).current())
                    .singleElement()
                    .asString()
                    .contains(port, "tidemark.ports.data"));

    assertThat(Node.of(first).readiness().reasonNotReady().orElseThrow())
        .contains(port, "tidemark.ports.data");
  }

  private ActorSystem<Void> start(int id) {
    String settings =
        """
        include required(classpath("tidemark-node.conf"))
        akka.remote.artery.canonical { hostname = "127.0.0.1", port = %s }
        akka.cluster.jmx.enabled = off
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        tidemark.controller.voters = ["127.0.0.1:%s", "127.0.0.1:%s"]
        tidemark { broker.id = %s, ports.data = %s, security.secret = the-secret-of-node-%4$s }
        """
            .formatted(ports.get(id), ports.get(0), ports.get(1), id, ports.get(2 + id));
    Config storage =
        ConfigFactory.parseMap(
            Map.of("tidemark.storage.directory", dir.resolve("node-" + id).toString()));
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(),
            "shop",
            ConfigFactory.load(storage.withFallback(ConfigFactory.parseString(settings))));
    systems.add(system);
    Tidemark.get(system);
    return system;
  }
}
