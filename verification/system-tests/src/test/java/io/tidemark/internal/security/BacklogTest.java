package io.tidemark.internal.security;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.javadsl.Sink;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.client.TransactionResult;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Records that have left the cache go from their files to the client port. */
@Tag("long")
class BacklogTest {
  private final List<ActorSystem<Void>> systems = new ArrayList<>();

  private ActorSystem<Void> system(Config settings) {
    systems.add(ActorSystem.create(Behaviors.empty(), "backlog", ConfigFactory.load(settings)));
    return systems.get(systems.size() - 1);
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "TLS"})
  void
      a_read_committed_consumer_reading_a_backlog_from_disk_gets_all_committed_and_no_aborted_records(
          ClusterSecurity.Mode mode, @TempDir Path dir) throws Exception {
    ClusterSecurity security = new ClusterSecurity(mode, dir);
    int port = FreePorts.find(1).get(0);
    Config own =
        ConfigFactory.parseMap(
            Map.of(
                "akka.remote.artery.canonical.port",
                port,
                "tidemark.broker.id",
                1,
                "tidemark.controller.voters",
                List.of("127.0.0.1:" + port),
                "tidemark.storage.directory",
                dir.resolve("data").toString()));
    try {
      Tidemark node =
          Tidemark.get(
              system(
                  own.withFallback(ConfigFactory.parseMap(security.ofNode()))
                      .withFallback(ConfigFactory.parseResources("tidemark-standalone.conf"))));
      node.joinCluster(() -> {});
      ActorSystem<Void> outside = system(security.ofClient(ClusterSecurity.ADMIN));
      TidemarkClient client = TidemarkClient.connect(outside, List.of(node.clientAddress()));
      List<String> committed = write(client);

      var settings =
          ConsumerSettings.create(client, Deserializer.string(), Deserializer.string())
              .withIsolationLevel(IsolationLevel.READ_COMMITTED);
      var read =
          Consumer.plainSource(
                  settings, Subscriptions.assignmentFromEarliest(new TopicPartition("backlog", 0)))
              .map(it -> it.key())
              .take(committed.size())
              .runWith(Sink.seq(), outside);

      assertEquals(committed, await(read));
    } finally {
      systems.forEach(ActorSystem::terminate);
      systems.forEach(it -> it.getWhenTerminated().toCompletableFuture().join());
    }
  }

  private static List<String> write(TidemarkClient client) throws Exception {
    await(client.createTopic("backlog", 1, 1, Map.of()));
    var producer =
        Producer.create(
            ProducerSettings.create(client, Serializer.string(), Serializer.string())
                .withTransactionalId("writer"));
    List<String> committed = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      var record = new ProducerRecord<>("backlog", "key-" + i, "x".repeat(500_000));
      boolean commits = i != 2;
      TransactionResult result =
          await(
              producer.transactAsync(
                  it ->
                      it.send(record)
                          .thenRun(
                              () -> {
                                if (!commits) {
                                  throw new IllegalStateException("aborted");
                                }
                              })));
      assertEquals(commits, result instanceof TransactionResult.Committed);
      if (commits) {
        committed.add(record.key());
      }
    }
    await(producer.close());
    return committed;
  }
}
