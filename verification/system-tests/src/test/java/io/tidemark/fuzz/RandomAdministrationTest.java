package io.tidemark.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.actor.typed.ActorSystem;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.Compression;
import io.tidemark.entities.ReplicatedJournal;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.recipes.Locks;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Many clients send random requests at once to both ports of three nodes, for all kinds of topics.
 * No actor fails, and the heap stays within the nodes' shares.
 */
@Tag("long")
class RandomAdministrationTest {
  private static final int REQUESTS = Integer.getInteger("tidemark.fuzz.requests", 1_000);
  private static final int CLIENTS = 24;
  private static final int PIPELINED = 6;
  private static final long SHARE = 32 << 20;
  private static final ByteBuffer BATCH = CompressedBatches.of(Compression.NONE, 1, 1, 0);

  /** Each of its entries becomes a request to a coordinator. */
  private static final byte[] LARGE =
      new KafkaRequests(
              new Mutation(new Random(0), null, "/groups", Mutation.Kind.DISTINCT, 5_000), BATCH)
          .frame(ApiKeys.DESCRIBE_GROUPS, 5);

  private static final List<ApiKeys> APIS =
      Stream.of(ApiKeys.values())
          .filter(
              it ->
                  it.name()
                          .matches(
                              "(CREATE|DELETE|DESCRIBE|ALTER|INCREMENTAL|ELECT|LIST|OFFSET)_.*|METADATA|WRITE_TXN_MARKERS|INIT_PRODUCER_ID")
                      && !it.name().matches(".*(SHARE|TOKEN).*|ALTER_(PARTITION|REPLICA_LOG_DIRS)"))
          .toList();

  private final List<Integer> ports = FreePorts.find(6);
  private final AtomicInteger nativeResponses = new AtomicInteger();
  private final AtomicInteger kafkaResponses = new AtomicInteger();
  private final Set<String> failures = ConcurrentHashMap.newKeySet();

  /**
   * Akka logs each failure of an actor with its exception. The errors of a starved node have none.
   */
  private final AppenderBase<ILoggingEvent> errors =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent it) {
          if (it.getLevel() == Level.ERROR && it.getThrowableProxy() != null) {
            failures.add("%.1500s".formatted(ThrowableProxyUtil.asString(it.getThrowableProxy())));
          } else if (it.getFormattedMessage().startsWith("Cannot answer a Kafka client")) {
            failures.add(it.getFormattedMessage());
          }
        }
      };

  @Test
  void concurrent_random_requests_crash_no_actor_and_keep_the_heap_within_the_memory_budget(
      @TempDir Path store) throws Exception {
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    try (TidemarkTestKit kit = cluster(store).start()) {
      List<ActorSystem<Void>> nodes = Stream.of(1, 2, 3).map(kit::node).toList();
      kit.createTopic("plain", 2);
      kit.createTopic("compacted", 1, Map.of("cleanup-policy", "compact"));
      Stream.of(TopicName.JOURNAL, TopicName.LOCKS, TopicName.GROUPS, TopicName.TRANSACTIONS)
          .forEach(kit::awaitInSync);
      long before = liveBytes();
      errors.start();
      root.addAppender(errors);

      long grown = attack(Node.of(nodes.get(0)).broker()::image) - before;

      System.out.printf(
          "%s native and %s Kafka answers; the heap grew by %s MiB%n",
          nativeResponses, kafkaResponses, grown >> 20);
      assertEquals(Set.of(), failures);
      assertThat(grown).as(grown + " bytes").isLessThanOrEqualTo(nodes.size() * SHARE);
      nodes.forEach(it -> assertFalse(FatalFailureMonitor.get(it).isShuttingDown()));
      kit.client().admin().describeQuorum().toCompletableFuture().join();
    } finally {
      root.detachAppender(errors);
    }
  }

  private TidemarkTestKit cluster(Path store) {
    return TidemarkTestKit.threeNodes()
        .withSettings(
            id ->
                """
                include required(classpath("tidemark-journal.conf"))
                akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
                tidemark { ports.client = %s, kafka.port = %s, memory = %s, backup.url = "%s" }
                """
                    .formatted(ports.get(id - 1), ports.get(id + 2), SHARE, store.toUri()))
        .onStart(
            (id, system) -> {
              ReplicatedJournal.get(system).purge("first");
              Locks.get(system);
            });
  }

  private static long liveBytes() {
    System.gc();
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .map(it -> it.getCollectionUsage())
        .filter(Objects::nonNull)
        .mapToLong(it -> it.getUsed())
        .sum();
  }

  /** Returns the most live bytes that the heap had meanwhile. */
  private long attack(Supplier<MetadataImage> image) throws Exception {
    Random seeds = new Random(RandomFields.seed());
    ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
    List<Future<?>> clients = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      Random random = new Random(seeds.nextLong());
      int port = i % ports.size();
      clients.add(
          threads.submit(
              () -> {
                while (!threads.isShutdown()) {
                  send(port, () -> new RandomFields(random, image.get()));
                }
              }));
    }
    long most = 0;
    try {
      for (int part = 1; part <= 3; part++) {
        int goal = REQUESTS * part / 6;
        Awaitility.await()
            .atMost(Duration.ofMinutes(3).plusMillis(20L * REQUESTS))
            .until(
                () ->
                    Math.min(nativeResponses.get(), kafkaResponses.get()) >= goal
                        || !failures.isEmpty()
                        || clients.stream().anyMatch(Future::isDone));
        most = Math.max(most, liveBytes());
      }
    } finally {
      threads.shutdown();
    }
    for (Future<?> client : clients) {
      client.get();
    }
    return most;
  }

  private void send(int port, Supplier<RandomFields> values) {
    boolean isKafka = port >= 3;
    try (Socket socket = new Socket("127.0.0.1", ports.get(port))) {
      socket.setSoTimeout(500);
      DataInputStream in = new DataInputStream(socket.getInputStream());
      if (!isKafka) {
        socket.getOutputStream().write(ClientPortRequests.greeting());
        in.skipNBytes(in.readInt());
      }
      for (int i = 0; i < PIPELINED; i++) {
        socket.getOutputStream().write(isKafka ? kafkaFrame(values.get()) : nativeFrame(values));
      }
      // A frame of one byte is a ping.
      for (int i = 0; i < PIPELINED && in.readNBytes(in.readInt()).length > 1; i++) {
        (isKafka ? kafkaResponses : nativeResponses).incrementAndGet();
      }
    } catch (IOException e) {
      // Some requests wait for long, and the node may close a connection. The client opens another.
    }
  }

  private static byte[] kafkaFrame(RandomFields values) {
    if (values.oneIn(200)) {
      return LARGE;
    }
    ApiKeys api =
        values.oneOf(
            values.flag()
                ? List.of(
                    ApiKeys.CREATE_TOPICS, ApiKeys.ALTER_CONFIGS, ApiKeys.INCREMENTAL_ALTER_CONFIGS)
                : APIS);
    return new KafkaRequests(values, BATCH).frame(api, values.oneOf(api.allVersions()));
  }

  private static byte[] nativeFrame(Supplier<RandomFields> source) {
    RandomFields values = source.get();
    Class<?> family =
        values.oneOf(
            List.of(
                ControllerRequest.class,
                ControllerRequest.class,
                ControllerRequest.CreateTopic.class,
                ControllerRequest.AlterTopicConfigs.class,
                GroupRequest.class,
                TransactionRequest.class,
                ReplicaRequest.class,
                ReplicaRequest.class));
    Class<?> leaf = values.oneOf(ClientPortRequests.leavesOf(family));
    Map<Class<?>, Class<?>> envelopes =
        Map.of(
            GroupRequest.class,
            BrokerMessage.AskGroup.class,
            TransactionRequest.class,
            CoordinatorRequest.class,
            ReplicaRequest.class,
            leaf);
    try {
      return new ClientPortRequests(values, leaf, BATCH)
          .frame(envelopes.getOrDefault(family, BrokerMessage.AskController.class));
    } catch (IllegalArgumentException | NullPointerException notEncodable) {
      return nativeFrame(source);
    }
  }
}
