package io.tidemark.example.spring;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.serialization.Serializer;
import java.util.concurrent.CompletionStage;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Appends the body of each {@code POST /orders} to a topic, and answers with its offset. */
@SpringBootApplication
public class Shop {
  public static void main(String[] args) {
    SpringApplication.run(Shop.class, args);
  }

  @Bean
  Actors actors() {
    return new Actors(ActorSystem.create(Behaviors.empty(), "shop"));
  }

  @Bean
  Tidemark node(Actors actors) {
    Tidemark node = Tidemark.get(actors.system());
    node.joinCluster(actors.system()::terminate);
    return node;
  }

  @Bean
  Producer<String, String> producer(Tidemark node) {
    return Producer.create(
        ProducerSettings.create(node.client(), Serializer.string(), Serializer.string()));
  }

  /**
   * Waits for the other voters, however late they are, and then creates the topic. Spring calls a
   * runner when the web server is up, so the health probes answer meanwhile.
   */
  @Bean
  ApplicationRunner startup(Tidemark node) {
    return _ -> {
      node.whenReady().toCompletableFuture().join();
      node.client().ensureTopic(NewTopic.of("orders", 1)).toCompletableFuture().join();
      node.markApplicationStarted();
    };
  }

  /** Keeps a rolling deployment from stopping the next node before this one has caught up. */
  @Bean
  HealthIndicator tidemarkHealthIndicator(Tidemark node) {
    return () ->
        node.reasonNotReady()
            .map(reason -> Health.outOfService().withDetail("reason", reason))
            .orElseGet(Health::up)
            .build();
  }

  @RestController
  record Orders(Producer<String, String> producer) {
    @PostMapping("/orders")
    CompletionStage<String> order(@RequestBody String order) {
      return producer
          .send(new ProducerRecord<>("orders", "key", order))
          .thenApply(stored -> "offset " + stored.offset());
    }
  }
}
