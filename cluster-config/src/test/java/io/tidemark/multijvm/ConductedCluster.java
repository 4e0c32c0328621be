package io.tidemark.multijvm;

import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.remote.testconductor.RoleName;
import akka.remote.testkit.MultiNodeConfig;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.ReplicaDescription;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.cluster.Tidemark;
import io.tidemark.common.PartitionDescription;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import scala.concurrent.Await;
import scala.concurrent.Future;
import scala.concurrent.duration.FiniteDuration;

/**
 * Three nodes with the ids 1 to 3, each in a JVM of its own, and the conductor in a fourth, who is
 * also their client. Every JVM runs the same tests, and each begins when all have passed the one
 * before it; the conductor alone acts.
 *
 * <p>A cut drops every message between two nodes while their processes go on, as a network does
 * that loses packets. Tidemark's connections stay open, because a lost packet closes none.
 */
final class ConductedCluster implements AutoCloseable {
  static final String BROKERS = "tidemark.test.brokers";
  static final String DIRECTORY = "tidemark.test.directory";

  static final List<Integer> IDS = List.of(1, 2, 3);
  static final int JVMS = 1 + 3;
  static final int ENDED_BY_CONDUCTOR = 42;

  private static final String PID = "pid";
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final FiniteDuration FAULT = FiniteDuration.create(60, TimeUnit.SECONDS);

  private static final class Roles extends MultiNodeConfig {
    private final RoleName client = role("client");
    private final List<RoleName> nodes = IDS.stream().map(id -> role("node-" + id)).toList();

    Roles(List<String> brokers, Map<String, ?> settings, boolean networkFaults) {
      testTransport(networkFaults);
      commonConfig(
          ConfigFactory.parseMap(
                  Map.of(
                      "akka.fail-mixed-versions",
                      "off",
                      "akka.testconductor.barrier-timeout",
                      "180s",
                      // At the end, the last nodes would wait for a controller that is gone.
                      "akka.coordinated-shutdown.run-by-actor-system-terminate",
                      "off",
                      // Akka's test kit looks like a unit test, and the conductor runs no node.
                      "tidemark.auto-start",
                      Integer.getInteger("multinode.index") == 0 ? "off" : "on",
                      "tidemark.controller.voters",
                      brokers,
                      "tidemark.storage.directory",
                      System.getProperty(DIRECTORY),
                      "tidemark.broker.id",
                      Integer.getInteger("multinode.index")))
              .withFallback(ConfigFactory.parseMap(settings))
              .withFallback(ConfigFactory.parseResources("tidemark-logging.conf"))
              .withFallback(ConfigFactory.parseResources("tidemark-node.conf")));
    }
  }

  private final List<String> brokers = List.of(System.getProperty(BROKERS).split(","));
  private final Roles roles;
  private final Jvm jvm;
  private final ActorSystem<Void> system;
  private final TidemarkClient client;
  private final TestProbe<Void> probe;
  private final List<Process> startedAgain = new ArrayList<>();

  /**
   * Returns when all nodes are up. Artery's test mode is disabled, as in production, so the
   * conductor refuses to cut their links.
   *
   * @param settings of every node, which override the includes that an application has
   */
  ConductedCluster(Map<String, ?> settings) throws IOException {
    this(settings, false);
  }

  /** Starts a cluster in Artery's test mode, so that its links can be cut. */
  static ConductedCluster withNetworkFaults(Map<String, ?> settings) throws IOException {
    return new ConductedCluster(settings, true);
  }

  private ConductedCluster(Map<String, ?> settings, boolean networkFaults) throws IOException {
    roles = new Roles(brokers, settings, networkFaults);
    jvm = new Jvm(roles);
    jvm.multiNodeSpecBeforeAll();
    system = Adapter.toTyped(jvm.system());
    probe = TestProbe.create(system);
    client = clientAt(IDS);
    if (!jvm.is(roles.client)) {
      Path own = Files.createDirectories(Path.of(System.getProperty(DIRECTORY)));
      Files.writeString(own.resolve(PID), String.valueOf(ProcessHandle.current().pid()));
      Tidemark.get(system).joinCluster(system::terminate);
    }
    awaitFound(() -> await(client.describeCluster()), it -> it.unfenced().size() == IDS.size());
    jvm.awaitBarrier("all nodes are up");
  }

  /** Something that may fail. */
  @FunctionalInterface
  interface Body {
    void run() throws Exception;
  }

  /** Has the conductor do it; the others wait until it is done. */
  void conduct(String what, Body body) throws Exception {
    try {
      if (jvm.is(roles.client)) {
        body.run();
      }
    } finally {
      jvm.awaitBarrier(what);
    }
  }

  ActorSystem<Void> system() {
    return system;
  }

  TidemarkClient client() {
    return client;
  }

  /** A client that knows of these nodes alone, and sees the cluster as they do. */
  TidemarkClient clientAt(List<Integer> nodes) {
    List<String> addresses = nodes.stream().map(id -> brokers.get(id - 1)).toList();
    return TidemarkClient.connectByRemoting(system, addresses);
  }

  static List<Integer> without(int node) {
    return IDS.stream().filter(id -> id != node).toList();
  }

  /** With a replica on each node, all of them in sync; two have to be for a write. */
  TopicDescription createTopic(String topic, int partitions) {
    await(client.createTopic(topic, partitions, IDS.size(), Map.of("min-insync-replicas", "2")));
    return awaitInSync(topic);
  }

  /** Every partition has a leader, and all of its replicas in sync. */
  TopicDescription awaitInSync(String topic) {
    return awaitTopic(
        topic,
        found ->
            found.partitions().stream()
                .allMatch(
                    it ->
                        it.leader() != PartitionDescription.NO_LEADER
                            && it.isr().size() == it.replicas().size()));
  }

  /** As one of the nodes knows it. */
  TopicDescription awaitTopic(String topic, Predicate<TopicDescription> condition) {
    return awaitTopic(client, topic, condition);
  }

  TopicDescription awaitTopic(
      TidemarkClient through, String topic, Predicate<TopicDescription> condition) {
    return awaitFound(() -> await(through.describeTopic(topic)), condition);
  }

  /** One of a topic's replicas in partition 0. */
  ReplicaDescription awaitReplica(
      TopicDescription topic, int node, Predicate<ReplicaDescription> condition) {
    return awaitFound(() -> await(client.admin().describeReplica(topic, 0, node)), condition);
  }

  <T> T awaitFound(Callable<T> find, Predicate<T> condition) {
    return probe.awaitAssert(
        TIMEOUT,
        PAUSE,
        () -> {
          T found = find.call();
          if (!condition.test(found)) {
            throw new AssertionError("not yet: " + found);
          }
          return found;
        });
  }

  /**
   * Nothing that the one sends reaches the other. Both of them drop it, so that it does not matter
   * what was on its way. Only Tidemark's own connections still carry messages in the other
   * direction, because Artery's test mode always blocks both.
   */
  void blockOneWay(int from, int to) throws Exception {
    confirm(jvm.testConductor().blackhole(role(from), role(to), Directions.SEND));
    confirm(jvm.testConductor().blackhole(role(to), role(from), Directions.RECEIVE));
  }

  /** Nothing passes between the node and the others, either way. */
  void isolate(int node) throws Exception {
    for (int other : without(node)) {
      blockOneWay(node, other);
      blockOneWay(other, node);
    }
  }

  /** Everything passes again. */
  void heal() throws Exception {
    for (int from : IDS) {
      for (int to : without(from)) {
        confirm(jvm.testConductor().passThrough(role(from), role(to), Directions.BOTH));
      }
    }
  }

  /** Ends the node's process at once, without any order. */
  void exit(int node) throws Exception {
    confirm(jvm.testConductor().exit(role(node), ENDED_BY_CONDUCTOR));
  }

  /** Returns the nodes' remoting addresses, in the order of their IDs. */
  List<String> addresses() {
    return brokers;
  }

  /** Runs a command in place of a node that has exited, until this cluster is closed. */
  void restart(int node, List<String> command) throws IOException {
    Path log = directoryOf(node).resolveSibling("node-" + node + "-again.log");
    startedAgain.add(
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start());
  }

  /** Returns the stage's result, or fails if the stage takes too long. */
  static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }

  private static void confirm(Future<?> fault) throws Exception {
    Await.result(fault, FAULT);
  }

  private RoleName role(int node) {
    return roles.nodes.get(node - 1);
  }

  /** Stops the node's process in the midst of what it does, until it is resumed. */
  void suspend(int node) throws Exception {
    signal("-STOP", node);
  }

  void resume(int node) throws Exception {
    signal("-CONT", node);
  }

  private static void signal(String signal, int node) throws Exception {
    String pid = Files.readString(directoryOf(node).resolve(PID));
    int code = new ProcessBuilder("kill", signal, pid).inheritIO().start().waitFor();
    if (code != 0) {
      throw new IOException("kill " + signal + " " + pid + " ended with " + code);
    }
  }

  static Path directoryOf(int node) {
    return Path.of(System.getProperty(DIRECTORY)).resolveSibling("data-" + node);
  }

  @Override
  public void close() {
    startedAgain.forEach(Process::destroyForcibly);
    jvm.multiNodeSpecAfterAll();
  }
}
