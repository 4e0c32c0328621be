package io.tidemark.interop;

import io.tidemark.cli.Main;
import io.tidemark.cli.local.Directories;
import io.tidemark.cli.local.NodeProcesses;
import io.tidemark.cli.local.ProcessCluster;
import io.tidemark.cli.local.Progress;
import io.tidemark.client.GroupDescription;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.protocol.ControllerRequest.CreateInternalTopic;
import io.tidemark.protocol.GroupRequests;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Tidemark's nodes, and a native client of them. */
final class TidemarkBrokers implements Brokers {
  private final List<Integer> ports;
  private final NodeProcesses nodes;
  private final ProcessCluster cluster;

  /**
   * Waits until all have joined.
   *
   * @param settings {@code path=value} each
   */
  TidemarkBrokers(List<String> jvm, String... settings) throws Exception {
    KafkaTools.classPath();
    nodes =
        new NodeProcesses(
            Program.directory("tidemark"),
            IDS.size(),
            new NodeProcesses.Launch(
                Main.class,
                id -> {
                  List<String> options = new ArrayList<>(jvm);
                  options.add("-Dtidemark.kafka.port=" + port(id));
                  Stream.of(settings).forEach(it -> options.add("-D" + it));
                  return options;
                }));
    ports = FreePorts.find(32).stream().filter(port -> !nodes.uses(port)).toList();
    cluster = new ProcessCluster(nodes, new Progress(System.err, false));
    cluster.awaitNodes();
  }

  @Override
  public int port(int id) {
    return ports.get(id - 1);
  }

  @Override
  public Process process(int id) {
    return nodes.process(id);
  }

  ProcessCluster cluster() {
    return cluster;
  }

  TidemarkClient client() {
    return cluster.client();
  }

  void createTopic(String topic, int partitions) throws Exception {
    client().createTopic(topic, partitions, IDS.size(), Map.of()).toCompletableFuture().get();
    cluster.awaitInSync("creating " + topic, topic);
  }

  /** SIGKILL; returns the node. */
  int killLeader(String topic, int partition) throws Exception {
    int leader =
        cluster.awaitInSync("replicating " + topic, topic).partitions().get(partition).leader();
    nodes.kill(leader);
    return leader;
  }

  /** SIGKILL for the coordinator of a group or a transactional ID; returns the node. */
  int killCoordinator(String topic, String id) throws Exception {
    return killLeader(topic, GroupRequests.partitionOf(id, CreateInternalTopic.PARTITIONS));
  }

  /** Writes with kcat. */
  void write(String topic, List<String> values, String options) throws Exception {
    Program.start("kcat -b %s -P -t %s %s", bootstrap(), topic, options).withInput(values).result();
  }

  /** Reads all committed records with kcat. */
  List<String> read(String topic, String options) throws Exception {
    return Program.start("kcat -b %s -C -t %s -e -q %s", bootstrap(), topic, options).result();
  }

  /** The sum of a group's offsets. */
  long committed(String id) throws Exception {
    return group(id).partitions().values().stream()
        .mapToLong(GroupDescription.Progress::committed)
        .sum();
  }

  GroupDescription group(String id) throws Exception {
    return client().admin().describeGroup(id).toCompletableFuture().get();
  }

  @Override
  public void close() throws IOException {
    cluster.system().terminate();
    nodes.discard();
    for (int id : IDS) {
      Directories.delete(nodes.dataOf(id));
    }
  }
}
