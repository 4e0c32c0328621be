package io.tidemark.internal.cli.local;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.ClusterDescription;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Starts a local cluster with one child JVM per node ({@link NodeProcesses}), and connects a client
 * to it from this JVM. The demo, the benchmarks and the system tests use it to wait until the nodes
 * have joined or a topic's replicas are in sync. Such a wait shows its progress, and fails early if
 * a node exits unexpectedly.
 */
public final class ProcessCluster {
  /** The actor system name that all nodes and their clients use. */
  public static final String SYSTEM_NAME = "tidemark";

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final long POLL_MILLIS = 50;

  private final NodeProcesses nodes;
  private final ProgressBar progress;
  private final ActorSystem<Void> system;
  private final TidemarkClient client;

  /** Starts the nodes, and connects a client with the default settings. */
  public ProcessCluster(NodeProcesses nodes, ProgressBar progress) throws IOException {
    this(nodes, progress, ConfigFactory.empty());
  }

  /** Starts the nodes, and connects a client with the given additional settings. */
  public ProcessCluster(NodeProcesses nodes, ProgressBar progress, Config settings)
      throws IOException {
    this.nodes = nodes;
    this.progress = progress;
    nodes.startAll();
    this.system = newClientSystem(settings);
    this.client = TidemarkClient.connect(system, nodes.clientAddresses());
  }

  /** Starts an actor system for a client outside the cluster. The caller terminates it. */
  public static ActorSystem<Void> newClientSystem(Config settings) {
    return ActorSystem.create(
        Behaviors.empty(),
        SYSTEM_NAME,
        settings
            .withFallback(ConfigFactory.parseResources("tidemark-client.conf"))
            .withFallback(ConfigFactory.load())
            .resolve());
  }

  public TidemarkClient client() {
    return client;
  }

  public ActorSystem<Void> system() {
    return system;
  }

  public NodeProcesses nodes() {
    return nodes;
  }

  /** Waits until all nodes are in service, and any management ports accept connections. */
  public void awaitNodes() throws Exception {
    awaitCluster(
        "nodes up", it -> it.unfenced().size() == nodes.count() && nodes.areManagementPortsOpen());
  }

  /** Waits until every replica has been started on its own node, and is in sync. */
  public TopicDescription awaitInSync(String progressLabel, String topic) throws Exception {
    return awaitInSync(progressLabel, topic, TIMEOUT);
  }

  /** Waits until all replicas are in sync, with a custom timeout for large topics. */
  public TopicDescription awaitInSync(String progressLabel, String topic, Duration timeout)
      throws Exception {
    Set<List<Integer>> started = new HashSet<>();
    return poll(
        progressLabel,
        timeout,
        () -> client.describeTopic(topic),
        description -> {
          progress.show(
              progressLabel,
              countFullyReplicatedPartitions(description),
              description.partitions().size());
          return areAllReplicasRunning(description, started);
        });
  }

  /**
   * Waits until the topic's description meets the condition. Fails if a node exits unexpectedly.
   */
  public TopicDescription awaitTopic(
      String label, String topic, Predicate<TopicDescription> condition) throws Exception {
    return poll(label, TIMEOUT, () -> client.describeTopic(topic), condition);
  }

  /** Waits until a broker's description of the cluster meets the condition. */
  public ClusterDescription awaitCluster(
      String progressLabel, Predicate<ClusterDescription> condition) throws Exception {
    return poll(
        progressLabel,
        TIMEOUT,
        client::describeCluster,
        description -> {
          progress.show(progressLabel, description.unfenced().size(), nodes.count());
          return condition.test(description);
        });
  }

  /**
   * Repeats a request until its result meets the condition, and returns that result. It ignores
   * failed requests, but throws after the timeout or if a node exits.
   */
  private <T> T poll(
      String progressLabel,
      Duration timeout,
      Supplier<CompletionStage<T>> request,
      Predicate<T> condition)
      throws Exception {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (System.nanoTime() < deadlineNanos) {
      checkNodes();
      CompletableFuture<T> response = request.get().toCompletableFuture();
      BlockingRequests.awaitQuietly(response, POLL_MILLIS * 4);
      if (response.isDone() && !response.isCompletedExceptionally()) {
        T description = response.join();
        if (condition.test(description)) {
          return description;
        }
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    throw new IllegalStateException(progressLabel + ": not within " + timeout.toSeconds() + " s");
  }

  /**
   * Checks that no node has exited unexpectedly.
   *
   * @throws IllegalStateException when a node has exited by itself
   */
  public void checkNodes() {
    OptionalInt exitedNode = nodes.exitedNode();
    if (exitedNode.isPresent()) {
      throw new IllegalStateException("node " + exitedNode.getAsInt() + " exited unexpectedly");
    }
  }

  /**
   * Returns whether all nodes are in service, and every replica of the topic is in sync and has
   * responded.
   *
   * @param started the partition and broker ID of each replica that has responded. The set is kept
   *     between polls, because on a busy host the replicas rarely all respond within one poll
   */
  private boolean areAllReplicasRunning(TopicDescription topic, Set<List<Integer>> started) {
    if (topic.unfenced().size() < nodes.count()
        || topic.partitions().isEmpty()
        || countFullyReplicatedPartitions(topic) < topic.partitions().size()) {
      return false;
    }
    for (int partition = 0; partition < topic.partitions().size(); partition++) {
      for (int broker : topic.partitions().get(partition).replicas()) {
        List<Integer> replica = List.of(partition, broker);
        if (!started.contains(replica) && !isReplicaRunning(topic, partition, broker)) {
          return false;
        }
        started.add(replica);
      }
    }
    return true;
  }

  /** Returns whether a replica responds within a second, and knows its leader epoch. */
  private boolean isReplicaRunning(TopicDescription topic, int partition, int broker) {
    try {
      return client
              .admin()
              .describeReplica(topic, partition, broker)
              .toCompletableFuture()
              .get(POLL_MILLIS * 20, TimeUnit.MILLISECONDS)
              .leaderEpoch()
          >= 0;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  private static long countFullyReplicatedPartitions(TopicDescription topic) {
    return topic.partitions().stream()
        .filter(partition -> partition.leader() != PartitionDescription.NO_LEADER)
        .filter(partition -> partition.isr().size() == partition.replicas().size())
        .count();
  }
}
