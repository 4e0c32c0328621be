package io.tidemark.bench.topics;

import akka.actor.Address;
import akka.actor.Props;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.ClusterSharding;
import akka.cluster.sharding.ClusterShardingSettings;
import akka.cluster.sharding.ShardRegion;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.JoinSeedNodes;
import com.typesafe.config.ConfigFactory;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs an Akka Cluster member with one sharded entity type and without Tidemark, as the baseline
 * against which {@code bench idle --against-plain} compares an idle node's CPU time.
 */
public final class PlainAkkaNode {
  private static final String SETTINGS =
      """
      akka.actor.provider = cluster
      akka.cluster.downing-provider-class = "akka.cluster.sbr.SplitBrainResolverProvider"
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = %s }
      akka.remote.artery.bind.bind-timeout = 30 s
      """;

  private PlainAkkaNode() {}

  static NodeProcesses start(Path dir, List<String> jvm) throws IOException {
    var nodes =
        new NodeProcesses(
            dir, BenchCluster.NODES, new NodeProcesses.Launch(PlainAkkaNode.class, id -> jvm));
    for (int id : BenchCluster.IDS) {
      nodes.start(
          id,
          List.of(
              SETTINGS.formatted(nodes.arteryPortOf(id)), String.valueOf(nodes.arteryPortOf(1))));
    }
    return nodes;
  }

  /** Takes its settings and the first node's port, and runs until its standard input ends. */
  public static void main(String[] args) throws IOException {
    ActorSystem<?> system =
        ActorSystem.create(
            Behaviors.empty(), "plain", ConfigFactory.load(ConfigFactory.parseString(args[0])));
    Address first =
        new Address(
            system.address().protocol(), system.name(), "127.0.0.1", Integer.parseInt(args[1]));
    Cluster.get(system).manager().tell(new JoinSeedNodes(List.of(first)));
    ClusterSharding.get(system)
        .start(
            "idle",
            Props.empty(),
            ClusterShardingSettings.create(system.classicSystem()),
            new ShardRegion.HashCodeMessageExtractor(/* maxNumberOfShards= */ 1) {
              @Override
              public String entityId(Object message) {
                return message.toString();
              }
            });
    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }
}
