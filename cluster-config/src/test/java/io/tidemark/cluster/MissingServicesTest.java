package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.javadsl.Sink;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.GroupException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TransactionResult;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what an application learns if it uses a consumer group or a transaction with only the core
 * on its class path. A request that waited for a coordinator would end with {@code
 * REQUEST_TIMED_OUT} or never, so the error code shows that it has failed at once.
 */
class MissingServicesTest {
  private static ActorSystem<Void> system;
  private static TidemarkClient client;

  @BeforeAll
  static void startNode(@TempDir Path directory) {
    Config config =
        ConfigFactory.parseString(
                """
                include classpath("tidemark-node.conf")
                akka.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
                tidemark.broker.id = 1
                tidemark.controller.voters = ["127.0.0.1:0"]
                """)
            .withFallback(
                ConfigFactory.parseMap(Map.of("tidemark.storage.directory", directory.toString())));
    system = ActorSystem.create(Behaviors.empty(), "shop", ConfigFactory.load(config));
    Tidemark node = Tidemark.get(system);
    node.joinCluster(system::terminate);
    await(node.whenReady());
    client = node.client();
    await(client.createTopic("orders", 1, 1, Map.of()));
  }

  @AfterAll
  static void stopNode() {
    await(Tidemark.get(system).stop());
  }

  @Test
  void a_consumer_in_a_group_fails_and_names_the_dependency() {
    var settings =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.string())
            .withGroupId("billing");

    var consumed =
        Consumer.plainSource(settings, Subscriptions.topics("orders"))
            .runWith(Sink.ignore(), system);

    assertNamesTheDependency(failureOf(consumed));
    assertThat(failureOf(consumed)).isInstanceOf(GroupException.class);
  }

  @Test
  void a_transaction_is_aborted_and_names_the_dependency() {
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(client, Serializer.string(), Serializer.string())
                .withTransactionalId("bank"));

    TransactionResult result =
        await(
            producer.transact(
                transaction -> transaction.send(new ProducerRecord<>("orders", "id", "book"))));

    assertThat(result)
        .isInstanceOfSatisfying(
            TransactionResult.Aborted.class, aborted -> assertNamesTheDependency(aborted.reason()));
  }

  @Test
  void the_administration_of_groups_fails_and_names_the_dependency() {
    assertNamesTheDependency(failureOf(client.admin().listGroups()));
    assertNamesTheDependency(failureOf(client.admin().describeGroup("billing")));
    assertNamesTheDependency(failureOf(client.admin().deleteGroup("billing")));
  }

  private static void assertNamesTheDependency(Throwable failure) {
    assertThat(failure)
        .hasMessageContaining("tidemark-services")
        .isInstanceOfSatisfying(
            TidemarkException.class,
            exception -> assertThat(exception.error()).isEqualTo(ErrorCode.SERVICES_MISSING));
  }

  private static Throwable failureOf(CompletionStage<?> stage) {
    return catchThrowable(() -> await(stage)).getCause();
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(60, TimeUnit.SECONDS).join();
  }
}
