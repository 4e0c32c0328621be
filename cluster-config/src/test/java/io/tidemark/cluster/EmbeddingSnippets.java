package io.tidemark.cluster;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.Consumer.DrainingControl;
import io.tidemark.client.TidemarkClient;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;

/** The code of docs/embedding.md; {@link DocSnippetsTest} holds the two together. */
final class EmbeddingSnippets {
  private EmbeddingSnippets() {}

  static TidemarkClient start(Behavior<Void> guardian, Logger log) {
    Config config = ConfigFactory.load();
    Tidemark.checkSettings(config);
    ActorSystem<Void> system = ActorSystem.create(guardian, "shop", config);
    Tidemark node = Tidemark.get(system);
    node.whenFailed()
        .thenAccept(
            failure -> {
              log.error("this node cannot go on: {}", failure.message());
              system.terminate();
            });
    TidemarkClient tidemark = node.client();
    return tidemark;
  }

  static void join(ActorSystem<Void> system, Tidemark node) {
    node.joinCluster(system::terminate);
  }

  static void readiness(Tidemark node) {
    Optional<String> reason = node.reasonNotReady();
    int status = reason.isEmpty() ? 200 : 503;
    String body = reason.orElse("OK");
  }

  static TidemarkClient beside(ActorSystem<Void> system) {
    TidemarkClient tidemark =
        TidemarkClient.connect(system, List.of("10.0.0.1:25530", "10.0.0.2:25530"));
    return tidemark;
  }

  static void drain(ActorSystem<Void> system, DrainingControl<Done> billing) {
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseServiceRequestsDone(),
            "drain-orders",
            () -> billing.drainAndShutdown());
  }
}
