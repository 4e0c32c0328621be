package io.tidemark.internal.cli.demo;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorSystem;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.ReplicaDescription;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.Acks;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.internal.cli.local.ReplicaContentComparison;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.faults.NodeFaults;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Drives {@code tidemark demo --diverge}: it makes the logs of three real nodes diverge, and waits
 * until truncation has repaired them. The demo is divided into steps, such as killing the leader or
 * restarting it, which {@link Step} lists.
 *
 * <p>In production, a leader must crash within milliseconds of a write to leave such logs behind.
 * Here the test kit's fault injection holds back the leader's traffic to one follower after the
 * other, so that the offsets are the same in every run.
 *
 * <p>Invariant: each step ends when the nodes report its outcome, and that outcome lasts until the
 * next step begins (or the controller's heartbeat timeout, which the demo raises to five minutes,
 * expires). So neither a busy host nor a slow observer changes the result.
 */
public final class DivergenceTimeline {
  public static final String TOPIC = "demo";

  private static final List<Integer> NODES = List.of(1, 2, 3);

  /**
   * With the default timeouts, the cluster would react to the lag within seconds, by shrinking the
   * ISR or fencing a node. The failover needs no timeout, because nodes notice a killed process by
   * its refused connections.
   */
  private static final String SETTINGS =
      """
      tidemark.replication { slow-follower-time-max = 1h, replica-lag-time-max = 1h }
      tidemark.replication.flush-time-max = 1h
      tidemark.controller { session-timeout = 5m, leader-balance-interval = 1h }
      akka.cluster.failure-detector.acceptable-heartbeat-pause = 5m
      """;

  /** The steps, in their order. */
  public enum Step {
    REPLICATED(
        "Node 1 leads epoch 1, which began at offset 1000, and all records up to 1008 are committed."),
    LAGGING(
        "Node 1 appends 1009 and 1010, but node 3 receives only the first, and node 2 neither."),
    FAILED_OVER(
        "Node 1 is killed, node 2 takes over in epoch 2, and node 3 truncates its log to 1009."),
    OVERWRITTEN(
        "Node 2 commits three new records from offset 1009, where node 1 still has the old ones."),
    REJOINED(
        "Node 1 restarts, learns that epoch 1 ended at 1009, truncates two records and catches up.");

    private final String sentence;

    Step(String sentence) {
      this.sentence = sentence;
    }

    public String sentence() {
      return sentence;
    }
  }

  /** Looks at the cluster after each step. The timeline continues when the observer returns. */
  public interface Observer {
    /**
     * Receives the partition's state after a step has completed.
     *
     * @param state the leader, leader epoch and ISR
     * @param replicas what the running nodes report, in the order of their IDs
     */
    void onStepCompleted(Step step, PartitionDescription state, List<ReplicaDescription> replicas)
        throws Exception;
  }

  private final DemoEnvironment environment;
  private final NodeProcesses nodes;
  private final List<NodeFaults> faults = new ArrayList<>();

  /** The actions that end the blocks of node 1's traffic. */
  private final List<Runnable> unblockActions = new ArrayList<>();

  /** The state that each running node's replica last reported, by node ID. */
  private final Map<Integer, ReplicaDescription> replicas = new TreeMap<>();

  private final DivergenceLedger ledger = new DivergenceLedger();
  private @Nullable ProcessCluster cluster;

  private @Nullable TopicDescription topic;
  private int sentCount;

  /**
   * Prepares three nodes with fault injection, without starting them.
   *
   * @param mainClass the class that starts a node
   */
  public DivergenceTimeline(DemoEnvironment environment, Class<?> mainClass) throws IOException {
    this.environment = environment;
    this.nodes =
        environment.prepareNodes(
            NODES.size(), new NodeProcesses.Launch(mainClass, this::jvmOptionsOf));
    nodes.withSettings(SETTINGS);
    nodes.withHttp();
    for (int nodeId : NODES) {
      faults.add(new NodeFaults(nodes.directoryOf(nodeId).resolve("agent")).withNetworkFaults());
    }
  }

  private List<String> jvmOptionsOf(int nodeId) {
    List<String> options = DemoEnvironment.jvmOptions(nodeId == 3);
    options.addAll(faultsOf(nodeId).jvmOptions());
    return options;
  }

  /** Returns the nodes, each of which has a management port. */
  public NodeProcesses nodes() {
    return nodes;
  }

  /**
   * Starts the nodes and runs all steps. Call it within {@link DemoEnvironment#run}.
   *
   * @throws IllegalStateException if the nodes do not reach a step's outcome
   */
  public DivergenceResult run(Observer observer) throws Exception {
    cluster = environment.startNodes();

    // The producers get their own actor system, so that they can be stopped before the failover.
    // Otherwise, they would send the uncommitted records again to the new leader.
    ActorSystem<Void> producerSystem =
        ProcessCluster.newClientSystem(
            ConfigFactory.parseString(
                "akka.coordinated-shutdown.run-by-actor-system-terminate = off"));
    try {
      TidemarkClient producerClient =
          TidemarkClient.connect(producerSystem, nodes.clientAddresses());
      Producer<String, String> first = createProducer(producerClient);
      Producer<String, String> second = createProducer(producerClient);
      writeInitialRecords(first, second);
      completeStep(Step.REPLICATED, observer);
      letFollowersLag(first, second);
      completeStep(Step.LAGGING, observer);
    } finally {
      producerSystem.terminate();
    }
    await(producerSystem.getWhenTerminated());
    failOver();
    completeStep(Step.FAILED_OVER, observer);
    await(send(createProducer(client()), 3));
    awaitCommitted(List.of(2, 3), 1012);
    completeStep(Step.OVERWRITTEN, observer);
    rejoin();
    completeStep(Step.REJOINED, observer);
    List<String> log = readFrom(0);
    return ledger.compareWith(
        log, ReplicaContentComparison.isIdentical(client(), topic(), 0, log.size()));
  }

  /**
   * Writes records under node 2 in epoch 0, and then under node 1 in epoch 1. Reordering the
   * replicas makes node 1 the preferred leader, and node 2 its successor.
   */
  private void writeInitialRecords(Producer<String, String> first, Producer<String, String> second)
      throws Exception {
    await(client().admin().createTopic(NewTopic.assigned(TOPIC, List.of(List.of(2, 1, 3)))));
    topic = cluster().awaitInSync("topic ready", TOPIC);
    await(send(first, 1000));
    await(client().admin().reassignPartition(TOPIC, 0, NODES));
    await(client().admin().electPreferredLeader(TOPIC, 0));
    for (int nodeId : NODES) {
      awaitReplica(nodeId, "enter leader epoch 1", it -> it.leaderEpoch() == 1);
    }
    // Both producers get their IDs and find the leader before the network faults begin.
    await(send(first, 5));
    await(send(second, 4));
    awaitCommitted(NODES, 1009);
  }

  /**
   * Leaves each replica with a different log end. This needs two producers, because one would hold
   * back its second record while the first is unacknowledged.
   */
  private void letFollowersLag(Producer<String, String> first, Producer<String, String> second) {
    holdTrafficTo(2);
    send(first, 1);
    awaitReplica(3, "append offset 1009", it -> it.endOffset() == 1010);
    holdTrafficTo(3);
    send(second, 1);
    awaitReplica(1, "append offset 1010", it -> it.endOffset() == 1011);
    awaitReplica(3, "stay at log end offset 1010", it -> it.endOffset() == 1010);
    awaitCommitted(List.of(2), 1009);
  }

  /** Kills node 1, and waits until node 2 leads and node 3 has truncated its log. */
  private void failOver() throws InterruptedException {
    nodes.kill(1);
    replicas.remove(1);
    // The followers must see that node 1's connections have closed, but not the held-back records.
    List.of(2, 3).forEach(it -> faultsOf(it).discardTrafficFrom(replicationPortsOf(1)));
    unblockActions.forEach(Runnable::run);
    awaitReplica(2, "lead epoch 2", it -> it.leader() && it.leaderEpoch() == 2);
    awaitReplica(3, "truncate its log to 1009", it -> it.endOffset() == 1009);
    // Heal only now. Before the new epoch, the followers could still have accepted the records that
    // were held back.
    faults.forEach(NodeFaults::heal);
  }

  /** Restarts node 1, and waits until it has truncated its log and caught up. */
  private void rejoin() throws Exception {
    nodes.start(1);
    cluster().awaitNodes();
    awaitReplica(1, "truncate two records", it -> it.truncatedRecords() == 2);
    awaitCommitted(NODES, 1012);
  }

  /** Holds back what node 1 sends to a follower, and returns when both nodes apply the fault. */
  private void holdTrafficTo(int follower) {
    unblockActions.add(
        faultsOf(1)
            .blockTrafficTo(
                replicationPortsOf(1), faultsOf(follower), replicationPortsOf(follower)));
    for (int nodeId : List.of(1, follower)) {
      ConditionPoller.pollUntil(
          "node " + nodeId + " to apply the network fault",
          faultsOf(nodeId).requestReadiness(),
          Optional::isPresent);
    }
  }

  /** Returns the ports to block, which are all that nodes use among each other. */
  private List<Integer> replicationPortsOf(int nodeId) {
    return List.of(nodes.portOf(nodeId, PortKind.DATA), nodes.arteryPortOf(nodeId));
  }

  /**
   * Reports a completed step to the observer. It first consumes all available records, so that the
   * final check would notice if a consumer could read uncommitted ones.
   */
  private void completeStep(Step step, Observer observer) throws Exception {
    ledger.recordConsumed(readFrom(ledger.consumerOffset()));
    // Poll, because the node that responds may not have the latest metadata yet.
    TopicDescription current =
        cluster()
            .awaitTopic(
                "metadata up to date",
                TOPIC,
                it -> it.partitions().stream().anyMatch(this::isMetadataCurrent));
    environment.progress().endLine();
    observer.onStepCompleted(step, current.partitions().get(0), List.copyOf(replicas.values()));
  }

  /** Returns whether the metadata has the latest leader epoch, and all running nodes in the ISR. */
  private boolean isMetadataCurrent(PartitionDescription state) {
    ReplicaDescription survivor = requireNonNull(replicas.get(2), "node 2 reports in every step");
    return state.leaderEpoch() == survivor.leaderEpoch() && state.isr().size() == replicas.size();
  }

  /**
   * Waits until both the log end offset and the high watermark on these nodes are {@code
   * endOffset}.
   */
  private void awaitCommitted(List<Integer> nodeIds, long endOffset) {
    for (int nodeId : nodeIds) {
      awaitReplica(
          nodeId,
          "have log end offset and high watermark " + endOffset,
          it -> it.endOffset() == endOffset && it.highWatermark() == endOffset);
    }
  }

  /**
   * Waits until a node's replica meets the condition, and remembers its state for the observer.
   *
   * @param goal describes the condition in the error after a timeout
   */
  private void awaitReplica(int nodeId, String goal, Predicate<ReplicaDescription> condition) {
    replicas.put(
        nodeId,
        ConditionPoller.pollUntil(
            "node " + nodeId + " to " + goal,
            () -> describeReplica(nodeId),
            it -> it != null && condition.test(it)));
  }

  /**
   * Requests the state of a node's replica, and returns null if the node does not respond in time.
   */
  private @Nullable ReplicaDescription describeReplica(int nodeId) {
    cluster().checkNodes();
    return client()
        .admin()
        .describeReplica(topic(), 0, nodeId)
        .exceptionally(failure -> null)
        .toCompletableFuture()
        .join();
  }

  private static Producer<String, String> createProducer(TidemarkClient client) {
    return Producer.create(
        ProducerSettings.create(client, Serializer.string(), Serializer.string())
            .withAcks(Acks.ALL));
  }

  /**
   * Sends records with unique values. The result completes when all of the records are
   * acknowledged.
   */
  private CompletionStage<Void> send(Producer<String, String> producer, int count) {
    CompletableFuture<?>[] acknowledgements = new CompletableFuture<?>[count];
    for (int i = 0; i < count; i++) {
      String value = "record " + sentCount++;
      acknowledgements[i] =
          producer
              .send(new ProducerRecord<>(TOPIC, "key", value))
              .thenAccept(written -> ledger.recordAcknowledgement(value, written.offset()))
              .toCompletableFuture();
    }
    return CompletableFuture.allOf(acknowledgements);
  }

  /** Fetches as a consumer until the leader returns no more records. */
  private List<String> readFrom(long offset) throws Exception {
    List<String> values = new ArrayList<>();
    PartitionReader reader = await(client().reader(TOPIC, 0));
    try {
      List<RecordBatch> batches;
      do {
        batches = RecordBatches.parse(await(reader.fetch(offset + values.size())).records());
        batches.stream()
            .flatMap(batch -> batch.records().stream())
            .forEach(it -> values.add(StandardCharsets.UTF_8.decode(it.requireValue()).toString()));
      } while (!batches.isEmpty());
      return values;
    } finally {
      reader.stop();
    }
  }

  private NodeFaults faultsOf(int nodeId) {
    return faults.get(NODES.indexOf(nodeId));
  }

  private ProcessCluster cluster() {
    if (cluster == null) {
      throw new IllegalStateException("the nodes have not been started");
    }
    return cluster;
  }

  private TidemarkClient client() {
    return cluster().client();
  }

  private TopicDescription topic() {
    if (topic == null) {
      throw new IllegalStateException("the topic has not been created");
    }
    return topic;
  }
}
