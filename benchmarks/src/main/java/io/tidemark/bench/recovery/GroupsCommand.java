package io.tidemark.bench.recovery;

import akka.stream.KillSwitches;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Source;
import io.tidemark.bench.accounts.AccountLoad;
import io.tidemark.bench.accounts.Relays;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.BenchmarkRunner;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.workload.AckGapTracker;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** How long the partitions of a group member are not read when its node ends. */
@Command(
    name = "groups",
    description =
        "Each node runs a group member, a transactional stream, an outbox and a projection. One node"
            + " ends. A gap is the longest time in which a read_committed reader got no result for a"
            + " partition or an entity. The gaps of outbox and projection include the entities' fail-over.")
public final class GroupsCommand implements Callable<Integer> {
  /** The number of partitions, and of accounts. */
  private static final int KEYS = 6;

  private static final int KEY_RATE = 4;
  private static final long FLOWING_NANOS = 1_000_000_000;
  private static final long SETTLE_NANOS = 5_000_000_000L;

  @Mixin private ClusterOptions cluster;

  @Option(
      names = "--fault",
      paramLabel = "FAULT",
      description = "kill or stop (default: ${DEFAULT-VALUE}).")
  private String fault = "kill";

  @Option(
      names = "--node",
      paramLabel = "ID",
      description =
          "The node that ends. The oldest one runs the projection (default: ${DEFAULT-VALUE}).")
  private int node = 1;

  @Override
  public Integer call() throws Exception {
    cluster.check();
    cluster.require(
        List.of("kill", "stop").contains(fault), "--fault " + fault + "; allowed: kill, stop");
    cluster.require("--node", node, 1, BenchCluster.NODES);
    Map<String, Object> parameters = new LinkedHashMap<>();
    parameters.put("fault", fault);
    parameters.put("node", node);
    cluster.addTo(parameters);
    List<String> settings = EntityFailoverCommand.settings("tidemark");
    settings.replaceAll(it -> it.replace("accounts.conf", "relays.conf"));
    return BenchmarkRunner.execute(cluster, parameters, settings, this::measure);
  }

  private RunResults measure(BenchCluster bench) throws Exception {
    SharedKillSwitch streams = KillSwitches.shared("bench");
    bench.createTopic(Relays.INPUT, KEYS);
    Map<String, AckGapTracker> gaps = new LinkedHashMap<>();
    for (String topic :
        List.of(Relays.GROUP, Relays.TRANSACTIONS, Relays.OUTBOX, Relays.PROJECTION)) {
      bench.createTopic(topic, 1);
      gaps.put(topic, read(bench, topic, streams));
    }
    write(bench, streams);
    AccountLoad load =
        new AccountLoad(
            bench.processes().system().classicSystem(),
            bench.nodes().addresses(),
            KEYS,
            KEYS * KEY_RATE);
    // The first results may come before all members have joined.
    settle(bench, gaps);
    settle(bench, gaps);
    gaps.values().forEach(AckGapTracker::begin);
    load.mark(bench.nodes().addresses().get(node - 1));
    bench.progress().report(fault + " of node " + node);
    EntityNodeFault.valueOf(fault.toUpperCase(Locale.ROOT)).injectFault(bench, Map.of(), node);
    load.hurry();
    settle(bench, gaps);
    RunResults figures = new RunResults();
    gaps.forEach(
        (name, it) ->
            figures.add(
                name + "GapMs", name + ", gap, ms", it.longest(System.nanoTime()) / 1e6, 0));
    streams.shutdown();
    long lost = load.stop().lost();
    return figures.faultIf(lost > 0, lost + " deposits were lost");
  }

  private static void settle(BenchCluster bench, Map<String, AckGapTracker> gaps) throws Exception {
    bench.pauseUntil(System.nanoTime() + SETTLE_NANOS);
    for (var each : gaps.entrySet()) {
      EntityFailoverCommand.await(
          bench,
          "all keys in topic " + each.getKey(),
          () -> each.getValue().open(System.nanoTime()) < FLOWING_NANOS);
    }
  }

  private static void write(BenchCluster bench, SharedKillSwitch streams) {
    var producer =
        Producer.create(
            ProducerSettings.create(bench.client(), Serializer.string(), Serializer.string()));
    Source.tick(Duration.ZERO, Duration.ofSeconds(1).dividedBy(KEY_RATE), KEYS)
        .mapConcat(keys -> IntStream.range(0, keys).boxed().toList())
        .via(streams.flow())
        .runForeach(
            key -> producer.send(new ProducerRecord<>(Relays.INPUT, key, "key-" + key, "")),
            bench.processes().system());
  }

  private static AckGapTracker read(BenchCluster bench, String topic, SharedKillSwitch streams) {
    AckGapTracker gaps = new AckGapTracker(KEYS, System.nanoTime());
    Map<String, Integer> numbers = new HashMap<>();
    Consumer.plainSource(
            ConsumerSettings.create(bench.client(), Deserializer.string(), Deserializer.string())
                .withIsolationLevel(IsolationLevel.READ_COMMITTED),
            Subscriptions.assignmentWithOffset(Map.of(new TopicPartition(topic, 0), 0L)))
        .via(streams.flow())
        .map(it -> numbers.computeIfAbsent(it.key(), key -> numbers.size()))
        .runForeach(key -> gaps.acknowledged(key, System.nanoTime()), bench.processes().system());
    return gaps;
  }
}
