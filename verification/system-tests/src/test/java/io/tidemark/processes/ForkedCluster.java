package io.tidemark.processes;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.typed.ActorSystem;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.GroupDescription;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.cli.Main;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.cli.local.BlockingRequests;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateInternalTopic;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.testkit.internal.faults.NodeFaults;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;

/**
 * Three nodes in processes of their own, and a client of them in this one. The output of the nodes
 * stays in {@code target/runs}. Each wait for the cluster fails when a node exits by itself.
 */
public final class ForkedCluster implements Brokers {
  private final Path dir;
  private final NodeProcesses nodes;
  private final Map<Integer, NodeFaults> faults = new HashMap<>();
  private boolean kafkaPorts;
  private ProcessCluster running;

  /** Prepares nodes with these JVM options. They run after {@link #start}. */
  public ForkedCluster(List<String> options) throws IOException, InterruptedException {
    this(ForkedJava.production(), options);
  }

  /** The same with another command of {@link ForkedJava}. */
  public ForkedCluster(List<String> java, List<String> options) throws IOException {
    Path runs = Files.createDirectories(Path.of("target", "runs"));
    dir = Files.createTempDirectory(runs, "tidemark-").toAbsolutePath();
    nodes =
        new NodeProcesses(
            dir,
            IDS.size(),
            new NodeProcesses.Launch(java, Main.class, id -> optionsOf(id, options)));
  }

  private List<String> optionsOf(int id, List<String> common) {
    List<String> options = new ArrayList<>(common);
    if (kafkaPorts) {
      options.add("-Dtidemark.kafka.port=" + port(id));
    }
    if (faults.containsKey(id)) {
      options.addAll(faults.get(id).jvmOptions());
    }
    return options;
  }

  public ForkedCluster withKafkaPorts() {
    kafkaPorts = true;
    return this;
  }

  /** Allows {@link #faults}. */
  public ForkedCluster withFaults() {
    IDS.forEach(id -> faults.put(id, new NodeFaults(dir.resolve("faults-" + id))));
    return this;
  }

  public NodeFaults faults(int id) {
    return faults.get(id);
  }

  /** Replaces an application's settings, which are the default, by those of the standalone node. */
  public ForkedCluster withStandaloneTuning() {
    nodes.withStandaloneTuning();
    return this;
  }

  public ForkedCluster withManagementPorts() {
    nodes.withHttp();
    return this;
  }

  /** Starts the nodes, and waits until all have joined. If they do not, it kills them. */
  public ForkedCluster start() throws Exception {
    return start(ConfigFactory.empty());
  }

  /** The same with further settings of the client. */
  public ForkedCluster start(Config clientSettings) throws Exception {
    try {
      running = new ProcessCluster(nodes, ProgressBar.onStandardError(), clientSettings);
      awaitNodes();
      return this;
    } catch (Exception e) {
      close();
      throw e;
    }
  }

  /** For the output of the test's other processes. */
  public Path dir() {
    return dir;
  }

  public NodeProcesses nodes() {
    return nodes;
  }

  public TidemarkClient client() {
    return running.client();
  }

  public ActorSystem<Void> system() {
    return running.system();
  }

  @Override
  public int port(int id) {
    return nodes.kafkaPortOf(id);
  }

  @Override
  public Process process(int id) {
    return nodes.process(id);
  }

  /** Creates a topic with a replica on each node, and waits until all are in sync. */
  public TopicDescription createTopic(String topic, int partitions) throws Exception {
    return createTopic(topic, partitions, Map.of());
  }

  public TopicDescription createTopic(String topic, int partitions, Map<String, String> configs)
      throws Exception {
    BlockingRequests.await(client().createTopic(topic, partitions, IDS.size(), configs));
    return awaitInSync(topic);
  }

  /** Runs a pass of compaction on each replica, and returns the freed bytes. */
  public long compact(String topic) throws Exception {
    return BlockingRequests.await(client().admin().compact(topic)).freedBytes();
  }

  public GroupDescription group(String id) throws Exception {
    return client().admin().describeGroup(id).toCompletableFuture().get();
  }

  /** The sum of a group's offsets. */
  public long committed(String group) throws Exception {
    return group(group).partitions().values().stream()
        .mapToLong(GroupDescription.Progress::committed)
        .sum();
  }

  /** Fails if a node has exited by itself. */
  public void checkNodes() {
    running.checkNodes();
  }

  public void awaitNodes() throws Exception {
    running.awaitNodes();
  }

  public TopicDescription awaitInSync(String topic) throws Exception {
    return running.awaitInSync("replicas of " + topic + " in sync", topic);
  }

  public void awaitThat(String what, BooleanSupplier condition) throws Exception {
    running.awaitCluster(what, any -> condition.getAsBoolean());
  }

  /** Chooses a node from the topic's partitions, again until that node is in service. */
  public int awaitNode(String topic, ToIntFunction<List<PartitionDescription>> choice)
      throws Exception {
    TopicDescription found =
        running.awaitTopic(
            "a leader",
            topic,
            it ->
                !it.partitions().isEmpty()
                    && it.unfenced().contains(choice.applyAsInt(it.partitions())));
    return choice.applyAsInt(found.partitions());
  }

  /** Waits until a page of a node's management port contains the text. */
  public void awaitPage(int node, String path, String expected) {
    URI page = URI.create("http://" + nodes.httpAddressOf(node) + path);
    Polling.untilContains(
        () -> {
          try (InputStream body = page.toURL().openStream()) {
            return new String(body.readAllBytes(), UTF_8);
          }
        },
        expected);
  }

  /**
   * Sends SIGKILL to a partition's leader when all replicas of the topic are in sync.
   *
   * @param partition taken modulo the number of partitions, so a hash will do
   * @return the node
   */
  public int killLeader(String topic, int partition) throws Exception {
    List<PartitionDescription> partitions = awaitInSync(topic).partitions();
    int leader = partitions.get(Math.floorMod(partition, partitions.size())).leader();
    nodes.kill(leader);
    return leader;
  }

  /** The same for the coordinator of a group or a transactional ID. */
  public int killCoordinator(String topic, String id) throws Exception {
    return killLeader(topic, GroupRequestRules.partitionOf(id, CreateInternalTopic.PARTITIONS));
  }

  @Override
  public void close() throws IOException {
    if (running != null) {
      system().terminate();
    }
    nodes.killAllAndClose();
    for (int id : IDS) {
      if (Files.exists(nodes.dataDirectoryOf(id))) {
        TemporaryDirectories.delete(nodes.dataDirectoryOf(id));
      }
    }
  }
}
