package io.tidemark.testkit;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.KeyValueSerialization;
import io.tidemark.common.IsolationLevel;
import io.tidemark.common.PartitionState;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.RecordPart;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A cluster for a test: {@link TidemarkTestKit} in the test's JVM, or {@link TidemarkProcesses} in
 * several. With {@code @RegisterExtension} on a static field, it runs for all tests of the class.
 * On an instance field, each test gets a new one. Without JUnit, call {@link #start} and {@link
 * #close}.
 *
 * <p>Nodes have the IDs from 1. Each is in a rack of its own, {@code rack-1} and so on. A method
 * that waits for the cluster fails after a minute. Before {@link #start} and after {@link #close},
 * methods throw an {@link IllegalStateException}.
 */
public abstract class TestCluster
    implements BeforeAllCallback,
        AfterAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AutoCloseable {
  final int size;

  /** How many test classes it runs for: a class, and those that are nested in it. */
  private int classes;

  TestCluster(int size) {
    this.size = size;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    classes++;
    if (classes == 1) {
      start();
    }
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    if (classes == 0) {
      start();
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    if (classes == 0) {
      close();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    classes--;
    if (classes == 0) {
      close();
    }
  }

  /**
   * Starts the nodes, and returns when all of them are ready.
   *
   * @throws IllegalStateException when they run already
   */
  public abstract TestCluster start();

  /** Kills the nodes, and deletes their data. A second call does nothing. */
  @Override
  public abstract void close();

  /** The IDs of the nodes, also of those that were killed or stopped. */
  public List<Integer> ids() {
    return IntStream.rangeClosed(1, size).boxed().toList();
  }

  /** An actor system for the streams and actors of the test. It starts at the first call. */
  public abstract ActorSystem<Void> system();

  /** For producers, consumers and topics; in {@link #system}. */
  public abstract TidemarkClient client();

  /**
   * {@code host:port} of each node's client port, for {@link TidemarkClient#connect}. They stay the
   * same after a restart. {@link #disconnect} and {@link #isolate} do not affect the test's
   * connections to them.
   */
  public abstract List<String> addresses();

  /** Ends a node as SIGKILL does: it hands nothing over, and keeps its files. */
  public abstract void kill(int id);

  /** Ends a node in order, as SIGTERM does: it hands its leaderships over. */
  public abstract void stop(int id);

  /**
   * Starts a node that was killed or stopped, with its files. It does not wait for the node, which
   * may need others to become ready: see {@link #awaitReady}.
   */
  public abstract void restart(int id);

  /** Waits until the node serves requests, and the application on it has started. */
  public abstract void awaitReady(int id);

  /**
   * Cuts the network between two nodes, until {@link #heal}. {@link TidemarkProcesses} always
   * supports this, whereas a {@link TidemarkTestKit} has to be prepared for it.
   *
   * @throws IllegalStateException if this is a {@link TidemarkTestKit} that was created without
   *     {@link TidemarkTestKit#withNetworkFaults}
   */
  public abstract void disconnect(int one, int other);

  /**
   * Cuts a node off from all the others, until {@link #heal}.
   *
   * @throws IllegalStateException if this is a {@link TidemarkTestKit} that was created without
   *     {@link TidemarkTestKit#withNetworkFaults}
   */
  public abstract void isolate(int id);

  /** Ends all cuts. */
  public abstract void heal();

  /** A topic with a replica on each node, all of them in sync. */
  public void createTopic(String topic, int partitions) {
    createTopic(topic, partitions, Map.of());
  }

  /**
   * @param configs the topic's own settings, see {@code TopicConfig}
   */
  public void createTopic(String topic, int partitions, Map<String, String> configs) {
    InProcessNodes.await(client().createTopic(topic, partitions, ids().size(), configs));
    awaitInSync(topic);
  }

  /**
   * Reads the values that a topic has now, partition by partition.
   *
   * @param isolation with READ_COMMITTED it waits until all open transactions have ended
   * @param <V> type of the values
   */
  public <V> List<@Nullable V> read(
      String topic, Deserializer<V> values, IsolationLevel isolation) {
    int partitions = await(topic, found -> !found.partitions().isEmpty()).partitions().size();
    List<@Nullable V> all = new ArrayList<>();
    for (int i = 0; i < partitions; i++) {
      PartitionReader ends = InProcessNodes.await(client().reader(topic, i));
      PartitionReader reader = InProcessNodes.await(client().reader(topic, i, isolation));
      try {
        var records =
            reader.source(
                InProcessNodes.await(ends.earliest()), InProcessNodes.await(ends.latest()));
        InProcessNodes.await(
            records.runForeach(
                it ->
                    all.add(
                        KeyValueSerialization.deserialize(
                            RecordPart.VALUE,
                            values,
                            topic,
                            it.partition(),
                            it.offset(),
                            it.value())),
                system()));
      } finally {
        ends.close();
        reader.close();
      }
    }
    return all;
  }

  /** Returns when each partition has a leader, and each of its replicas is in sync. */
  public void awaitInSync(String topic) {
    await(
        topic,
        found ->
            !found.partitions().isEmpty()
                && found.partitions().stream()
                    .allMatch(it -> hasLeader(it) && it.isr().size() == it.replicas().size()));
  }

  private static boolean hasLeader(PartitionState partition) {
    return partition.leader() != PartitionState.NO_LEADER;
  }

  /** The node that leads a partition; waits until one does. */
  public int leader(String topic, int partition) {
    return await(
            topic,
            found ->
                found.partitions().size() > partition
                    && hasLeader(found.partitions().get(partition)))
        .partitions()
        .get(partition)
        .leader();
  }

  /** The node that runs the commands of a state machine; waits until one does. */
  public int leader(MachineType<?, ?> type, String id) {
    int partitions =
        await(type.topic(), found -> !found.partitions().isEmpty()).partitions().size();
    return leader(type.topic(), MachineCall.partitionOf(id, partitions));
  }

  /** Returns when another node than this one leads a partition, with that node's id. */
  public int awaitOtherLeader(String topic, int partition, int than) {
    return await(
            topic,
            found -> {
              PartitionState state = found.partitions().get(partition);
              return hasLeader(state) && state.leader() != than;
            })
        .partitions()
        .get(partition)
        .leader();
  }

  final int checked(int id) {
    if (!ids().contains(id)) {
      throw new IllegalArgumentException("node " + id + "; there are " + ids());
    }
    return id;
  }

  private TopicDescription await(String topic, Predicate<TopicDescription> condition) {
    return await("topic " + topic, () -> client().describeTopic(topic), condition);
  }

  final <T> T await(String what, Supplier<CompletionStage<T>> description, Predicate<T> condition) {
    return ConditionPoller.until(
            what,
            () -> {
              checkNodes();
              return description
                  .get()
                  .thenApply(Optional::of)
                  .toCompletableFuture()
                  .completeOnTimeout(Optional.empty(), 5, TimeUnit.SECONDS)
                  .exceptionally(failure -> Optional.empty())
                  .join();
            },
            found -> found.filter(condition).isPresent())
        .orElseThrow();
  }

  /** Throws if a node has failed in a way that makes all waiting useless. */
  abstract void checkNodes();

  final void checkPair(int one, int other) {
    if (checked(one) == checked(other)) {
      throw new IllegalArgumentException("node " + one + " cannot be cut off from itself");
    }
  }
}
