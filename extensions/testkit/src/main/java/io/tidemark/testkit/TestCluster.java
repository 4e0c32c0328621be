package io.tidemark.testkit;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.annotation.ApiMayChange;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.KeyValueSerialization;
import io.tidemark.client.internal.transport.TopicLookupThrottle;
import io.tidemark.common.IsolationLevel;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.RecordPart;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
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
 * The operations common to both kinds of test cluster: {@link TidemarkTestKit}, which runs in the
 * test's JVM, and {@link TidemarkProcesses}, which uses one JVM per node.
 *
 * <p>With JUnit's {@code @RegisterExtension} on a static field, one cluster serves all tests of the
 * class. On an instance field, each test gets a new cluster. Without JUnit, call {@link #start} and
 * {@link #close} yourself.
 *
 * <p>Node IDs start at 1, and each node has its own rack, named {@code rack-1} and so on. An
 * unknown ID causes an {@link IllegalArgumentException}. Unless stated otherwise, a method that
 * waits for the cluster fails after one minute. Methods that need the nodes throw an {@link
 * IllegalStateException} before {@code start} and after {@code close}.
 */
@ApiMayChange
public abstract class TestCluster
    implements BeforeAllCallback,
        AfterAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AutoCloseable {
  final int initialNodeCount;

  /**
   * The number of running test classes that share this cluster, including nested classes. It is 0
   * if each test gets its own cluster.
   */
  private int activeTestClasses;

  TestCluster(int initialNodeCount) {
    this.initialNodeCount = initialNodeCount;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    activeTestClasses++;
    if (activeTestClasses == 1) {
      start();
    }
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    if (activeTestClasses == 0) {
      start();
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    if (activeTestClasses == 0) {
      close();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    activeTestClasses--;
    if (activeTestClasses == 0) {
      close();
    }
  }

  /**
   * Starts the nodes, waits until all are ready, and returns this cluster.
   *
   * @throws IllegalStateException if the cluster is already running
   */
  public abstract TestCluster start();

  /** Kills the nodes and deletes their data before it returns. Calling it again has no effect. */
  @Override
  public abstract void close();

  /** Returns the IDs of all nodes, including those that were killed or stopped. */
  public List<Integer> ids() {
    return IntStream.rangeClosed(1, initialNodeCount).boxed().toList();
  }

  /**
   * Returns an actor system for the test's own streams and actors. It is not a node of the cluster,
   * and starts on first use.
   */
  public abstract ActorSystem<Void> system();

  /**
   * Returns a client for producing, consuming and managing topics, which runs in {@link #system}.
   */
  public abstract TidemarkClient client();

  /**
   * Returns each node's client port as {@code host:port}, for {@link TidemarkClient#connect}. The
   * addresses stay the same after a restart, and {@link #disconnect} and {@link #isolate} do not
   * affect the test's connections to them.
   */
  public abstract List<String> addresses();

  /**
   * Crashes a node, which keeps its files, but does not hand over leadership of its partitions. A
   * process receives SIGKILL. Within one JVM, the node's actor system is terminated instead, so its
   * actors still receive {@code PostStop}, and a last write may succeed.
   */
  public abstract void kill(int id);

  /**
   * Shuts a node down gracefully, as SIGTERM does, so that it first hands over leadership of its
   * partitions.
   */
  public abstract void stop(int id);

  /**
   * Starts a killed or stopped node with its existing files. This method does not wait, because the
   * node may need other nodes in order to become ready. Use {@link #awaitReady} afterwards.
   */
  public abstract void restart(int id);

  /** Waits until the node serves requests, and the application on it has started. */
  public abstract void awaitReady(int id);

  /**
   * Creates a network partition between two nodes, in both directions, until you call {@link
   * #heal}. Both can still reach all other nodes.
   *
   * @throws IllegalArgumentException if the two IDs are equal
   * @throws IllegalStateException if this is a {@link TidemarkTestKit} that was created without
   *     {@link TidemarkTestKit#withNetworkFaults}
   */
  public abstract void disconnect(int firstId, int secondId);

  /**
   * Creates a network partition between a node and all other nodes, until you call {@link #heal}.
   *
   * @throws IllegalStateException if this is a {@link TidemarkTestKit} that was created without
   *     {@link TidemarkTestKit#withNetworkFaults}
   */
  public abstract void isolate(int id);

  /** Ends all network partitions that {@link #disconnect} and {@link #isolate} have created. */
  public abstract void heal();

  /**
   * Creates a topic with a replica on every node, and waits until all replicas are in sync.
   *
   * @param partitions the number of partitions; at least 1
   */
  public void createTopic(String topic, int partitions) {
    createTopic(topic, partitions, Map.of());
  }

  /**
   * Creates a topic as {@link #createTopic(String, int)} does, with the given topic settings.
   *
   * @param configs topic settings by name, such as {@code cleanup-policy} or {@code retention-time}
   */
  public void createTopic(String topic, int partitions, Map<String, String> configs) {
    InProcessNodes.await(client().createTopic(topic, partitions, ids().size(), configs));
    awaitInSync(topic);
  }

  /**
   * Reads all values that a topic currently contains, one partition after another. Tombstones
   * appear as null.
   *
   * @param isolation with {@code READ_COMMITTED}, the method waits for open transactions to end,
   *     and omits aborted records
   * @param <V> the type of the values
   */
  public <V> List<@Nullable V> read(
      String topic, Deserializer<V> valueDeserializer, IsolationLevel isolation) {
    int partitions =
        awaitTopic(topic, description -> !description.partitions().isEmpty()).partitions().size();
    List<@Nullable V> values = new ArrayList<>();
    CompletionStage<Done> read =
        Source.range(0, partitions - 1)
            .mapAsync(
                TopicLookupThrottle.CONCURRENT_READERS,
                partition -> readPartition(topic, partition, isolation))
            .mapConcat(records -> records)
            .runForeach(
                it ->
                    values.add(
                        KeyValueSerialization.deserialize(
                            RecordPart.VALUE,
                            valueDeserializer,
                            topic,
                            it.partition(),
                            it.offset(),
                            it.value())),
                system());
    InProcessNodes.await(ForeignStages.detach(read));
    return values;
  }

  /** Reads a partition up to its high watermark, which can be beyond an open transaction. */
  private CompletionStage<List<ConsumerRecord<ByteBuffer, ByteBuffer>>> readPartition(
      String topic, int partition, IsolationLevel isolation) {
    return withReader(
        client().reader(topic, partition, IsolationLevel.READ_UNCOMMITTED),
        offsets ->
            withReader(
                client().reader(topic, partition, isolation),
                reader ->
                    offsets
                        .earliest()
                        .thenCombine(offsets.latest(), reader::source)
                        .thenCompose(
                            records ->
                                records.runWith(ForeignStages.detachSink(Sink.seq()), system()))));
  }

  private static <T> CompletionStage<T> withReader(
      CompletionStage<PartitionReader> opened, Function<PartitionReader, CompletionStage<T>> use) {
    return opened.thenCompose(
        reader -> use.apply(reader).whenComplete((result, failure) -> reader.stop()));
  }

  /** Waits until every partition of the topic has a leader and all its replicas are in sync. */
  public void awaitInSync(String topic) {
    awaitTopic(
        topic,
        description ->
            !description.partitions().isEmpty()
                && description.partitions().stream()
                    .allMatch(it -> hasLeader(it) && it.isr().size() == it.replicas().size()));
  }

  private static boolean hasLeader(PartitionDescription partition) {
    return partition.leader() != PartitionDescription.NO_LEADER;
  }

  /**
   * Returns the ID of the node that leads a partition, waiting for a leader if necessary.
   * Partitions are numbered from 0.
   */
  public int leader(String topic, int partition) {
    return awaitTopic(
            topic,
            description ->
                description.partitions().size() > partition
                    && hasLeader(description.partitions().get(partition)))
        .partitions()
        .get(partition)
        .leader();
  }

  /**
   * Returns the ID of the node that runs a state machine's commands, waiting for a leader if
   * necessary.
   */
  public int leader(MachineType<?, ?> type, String id) {
    int partitions =
        awaitTopic(type.topic(), description -> !description.partitions().isEmpty())
            .partitions()
            .size();
    return leader(type.topic(), MachineCall.partitionOf(id, partitions));
  }

  /**
   * Waits for a partition to fail over, and returns the ID of its new leader.
   *
   * @param formerLeader the ID of the former leader
   */
  public int awaitOtherLeader(String topic, int partition, int formerLeader) {
    return awaitTopic(
            topic,
            description -> {
              PartitionDescription state = description.partitions().get(partition);
              return hasLeader(state) && state.leader() != formerLeader;
            })
        .partitions()
        .get(partition)
        .leader();
  }

  /** Returns the ID, or throws if the cluster has no such node. */
  final int checkNodeId(int id) {
    if (!ids().contains(id)) {
      throw new IllegalArgumentException("node " + id + "; there are " + ids());
    }
    return id;
  }

  private TopicDescription awaitTopic(String topic, Predicate<TopicDescription> condition) {
    return awaitResponse("topic " + topic, () -> client().describeTopic(topic), condition);
  }

  /**
   * Repeats a request until its response meets the condition, and returns that response. A request
   * that fails or takes more than five seconds is retried, too.
   *
   * @param conditionName names the awaited condition in the error message after a timeout
   */
  final <T> T awaitResponse(
      String conditionName, Supplier<CompletionStage<T>> request, Predicate<T> condition) {
    return ConditionPoller.pollUntil(
            conditionName,
            () -> {
              checkNodes();
              return request
                  .get()
                  .thenApply(Optional::of)
                  .toCompletableFuture()
                  .completeOnTimeout(Optional.empty(), 5, TimeUnit.SECONDS)
                  .exceptionally(failure -> Optional.empty())
                  .join();
            },
            response -> response.filter(condition).isPresent())
        .orElseThrow();
  }

  /** Throws if a node has failed unexpectedly, so that a wait fails early instead of timing out. */
  abstract void checkNodes();

  final void checkDistinctNodes(int firstId, int secondId) {
    if (checkNodeId(firstId) == checkNodeId(secondId)) {
      throw new IllegalArgumentException("node " + firstId + " cannot be disconnected from itself");
    }
  }
}
