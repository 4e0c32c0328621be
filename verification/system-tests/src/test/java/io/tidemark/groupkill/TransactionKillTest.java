package io.tidemark.groupkill;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.NotUsed;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Source;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.jvm.Seeds;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.ForkedJava;
import io.tidemark.serialization.Serializer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Consume, transform and produce over three node processes, while leaders, coordinators and the
 * application get SIGKILL.
 */
@Tag("long")
@Tag("groups-and-transactions")
class TransactionKillTest {
  private static final int KILLS = Integer.getInteger("tidemark.transaction-kill.kills", 4);
  private static final long SEED = Seeds.fromProperty("tidemark.transaction-kill.seed");
  private static final String ID = "copier";

  private final Queue<Long> squares = new ConcurrentLinkedQueue<>();
  private Process application;

  @Test
  void
      each_record_is_transformed_exactly_once_while_leaders_coordinators_and_the_application_are_killed()
          throws Exception {
    System.out.println("-Dtidemark.transaction-kill.seed=" + SEED);
    Random random = new Random(SEED);
    try (ForkedCluster cluster = new ForkedCluster(GroupKillTest.NODE_OPTIONS).start()) {
      TidemarkClient client = cluster.client();
      await(client.createTopic(CopierMain.INPUT, 3, 3, Map.of()));
      await(client.createTopic(CopierMain.OUTPUT, 3, 3, Map.of()));
      restartApplication(cluster);
      for (int i = 0; i < 3; i++) {
        output(cluster, i, Long.MAX_VALUE).runForeach(squares::add, cluster.system());
      }
      AtomicLong numbers = new AtomicLong();
      var input =
          Source.tick(Duration.ZERO, Duration.ofMillis(20), "")
              .map(tick -> String.valueOf(numbers.getAndIncrement()))
              .map(it -> new ProducerRecord<>(CopierMain.INPUT, it, it))
              .toMat(
                  Producer.plainSink(
                      ProducerSettings.create(client, Serializer.string(), Serializer.string())),
                  Keep.both())
              .run(cluster.system());

      for (int kill = 0; kill < KILLS; kill++) {
        awaitSquares(cluster, numbers.get() + 1 + random.nextInt(30));
        switch (kill % 4) {
          case 0 -> restartApplication(cluster);
          case 1 ->
              cluster.nodes().start(cluster.killLeader(TopicName.TRANSACTIONS, ID.hashCode()));
          case 2 -> cluster.nodes().start(cluster.killLeader(CopierMain.OUTPUT, random.nextInt()));
          default ->
              cluster
                  .nodes()
                  .start(cluster.killLeader(TopicName.GROUPS, CopierMain.GROUP.hashCode()));
        }
      }
      input.first().cancel();
      await(input.second());
      awaitSquares(cluster, numbers.get());

      List<Long> expected = LongStream.range(0, numbers.get()).map(n -> n * n).boxed().toList();
      assertEquals(expected, squares.stream().sorted().toList());
      List<Long> stored = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        await(
            output(
                    cluster,
                    i,
                    await(
                        await(client.reader(CopierMain.OUTPUT, i, IsolationLevel.READ_UNCOMMITTED))
                            .latest()))
                .runForeach(stored::add, cluster.system()));
      }
      assertEquals(expected, stored.stream().sorted().toList());
      System.out.printf("%s records, each once, after %s kills%n", expected.size(), KILLS);
    } finally {
      if (application != null) {
        application.destroyForcibly();
      }
    }
  }

  private static Source<Long, NotUsed> output(ForkedCluster cluster, int partition, long until)
      throws Exception {
    return await(
            cluster.client().reader(CopierMain.OUTPUT, partition, IsolationLevel.READ_COMMITTED))
        .source(0, until)
        .map(it -> Long.parseLong(StandardCharsets.UTF_8.decode(it.value()).toString()));
  }

  private void awaitSquares(ForkedCluster cluster, long count) throws Exception {
    cluster.awaitThat(count + " squares", () -> squares.size() >= count);
  }

  private void restartApplication(ForkedCluster cluster) throws Exception {
    if (application != null) {
      application.destroyForcibly().waitFor();
    }
    List<String> command = ForkedJava.tests();
    command.addAll(
        List.of(
            "-Xmx128m",
            "-Dakka.fail-mixed-versions=off",
            "-Dlogback.configurationFile=tidemark-logback.xml",
            CopierMain.class.getName(),
            ID));
    command.addAll(cluster.nodes().clientAddresses());
    application =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(
                ProcessBuilder.Redirect.appendTo(cluster.dir().resolve("copier.log").toFile()))
            .start();
  }
}
