package io.tidemark.bench;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import io.tidemark.testkit.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A cluster's member without Tidemark, and with default settings. */
public final class PlainAkka {
  private static final String SETTINGS =
      """
      akka.actor.provider = cluster
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = %d }
      akka.remote.artery.bind.bind-timeout = 30 s
      akka.cluster.seed-nodes = ["akka://plain@127.0.0.1:%d"]
      """;

  private PlainAkka() {}

  static NodeProcesses start(Path dir, List<String> jvm) throws IOException {
    var nodes =
        new NodeProcesses(
            dir, BenchCluster.NODES, new NodeProcesses.Launch(PlainAkka.class, id -> jvm));
    for (int id : BenchCluster.IDS) {
      nodes.start(id, List.of(SETTINGS.formatted(nodes.arteryPortOf(id), nodes.arteryPortOf(1))));
    }
    return nodes;
  }

  /** Runs with the settings in its argument, until its standard input ends. */
  public static void main(String[] args) throws IOException {
    ActorSystem.create(
        Behaviors.empty(), "plain", ConfigFactory.load(ConfigFactory.parseString(args[0])));
    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }
}
