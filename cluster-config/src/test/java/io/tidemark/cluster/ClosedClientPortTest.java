package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.internal.node.Node;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node whose settings name no port for clients. */
class ClosedClientPortTest {
  @TempDir private Path dir;

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
  }

  @Test
  void the_client_port_refuses_connections_until_the_application_asks_for_its_address() {
    Map<String, ?> settings =
        Map.of(
            "akka.remote.artery.canonical", Map.of("hostname", "127.0.0.1", "port", 0),
            "tidemark.broker.id", 1,
            "tidemark.storage.directory", dir.toString(),
            "tidemark.controller.voters", List.of("127.0.0.1:0"));
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(),
            "shop",
            ConfigFactory.load(
                ConfigFactory.parseMap(settings)
                    .withFallback(ConfigFactory.parseResources("tidemark-node.conf"))));
    try {
      Tidemark node = Tidemark.get(system);
      await(node.whenReady());
      await(node.client().createTopic("orders", 1, 1, Map.of()));
      int port = Node.of(system).broker().image().requireBroker(1).clientPort();

      assertThatThrownBy(() -> new Socket(InetAddress.ofLiteral("127.0.0.1"), port).close())
          .isInstanceOf(ConnectException.class);

      assertThat(node.clientAddress()).isEqualTo("127.0.0.1:" + port);
      TidemarkClient outside = TidemarkClient.connect(system, List.of(node.clientAddress()));
      assertThat(await(outside.admin().listTopics())).containsKey("orders");
    } finally {
      system.terminate();
      await(system.getWhenTerminated());
    }
  }
}
