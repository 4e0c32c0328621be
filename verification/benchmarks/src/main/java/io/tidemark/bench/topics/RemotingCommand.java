package io.tidemark.bench.topics;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.ConfigUtil;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code bench remoting}, which measures whether embedding Tidemark slows down an
 * application's own remote actor messages. It alternately measures round trips in two Akka
 * clusters, only one of which includes {@code tidemark-node.conf}.
 */
@Command(
    name = "remoting",
    description =
        "Compares an application's own remote messages with and without tidemark-node.conf, in five pairs.")
public final class RemotingCommand implements Callable<Integer> {
  private static final int PAIRS = 5;

  /** Akka would begin to compress headers only after a minute, which is longer than the warmup. */
  private static final String PLAIN =
      """
      akka.actor.provider = cluster
      akka.loglevel = ERROR
      akka.logger-startup-timeout = 60 s
      seed-port = %s
      akka.remote.artery {
        canonical { hostname = "127.0.0.1", port = %s }
        bind.bind-timeout = 30 s
        advanced.compression.actor-refs.advertisement-interval = 5 s
        advanced.compression.manifests.advertisement-interval = 5 s
      }
      """;

  private static final String NODE =
      """
      include required(classpath("tidemark-node.conf"))
      tidemark { controller.voters = ["%s"], broker.id = %s, storage.directory = %s }
      """;

  @Option(
      names = "--warmup",
      description = "Seconds of warm-up for each cluster (default: ${DEFAULT-VALUE}).")
  private int warmup = 30;

  @Option(
      names = "--seconds",
      description = "Duration of each measurement (default: ${DEFAULT-VALUE}).")
  private int seconds = 6;

  private record Result(double roundTrips, int threads) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("tidemark-remoting");
    try (NodeProcesses plain = newCluster(directory.resolve("plain"));
        NodeProcesses embedded = newCluster(directory.resolve("embedded"))) {
      start(plain, false);
      start(embedded, true);
      measure(plain, warmup);
      measure(embedded, warmup);
      double[] ratios = new double[PAIRS];
      for (int pair = 0; pair < PAIRS; pair++) {
        Result without = measure(plain, seconds);
        Result with = measure(embedded, seconds);
        ratios[pair] = with.roundTrips() / without.roundTrips();
        System.out.printf(
            Locale.ROOT,
            "round trips a second: plain %.0f (%d threads), with Tidemark %.0f (%d threads), ratio %.2f%n",
            without.roundTrips(),
            without.threads(),
            with.roundTrips(),
            with.threads(),
            ratios[pair]);
      }
      System.out.printf(Locale.ROOT, "median ratio %.2f%n", MeasurementWindow.median(ratios));
      plain.killAllAndClose();
      embedded.killAllAndClose();
    }
    TemporaryDirectories.delete(directory);
    return 0;
  }

  private static NodeProcesses newCluster(Path directory) {
    return new NodeProcesses(
        directory,
        2,
        new NodeProcesses.Launch(RemotingHost.class, id -> List.of("-Xms512m", "-Xmx512m")));
  }

  private static void start(NodeProcesses nodes, boolean withTidemark) throws IOException {
    int seed = nodes.arteryPortOf(1);
    String voters = String.join("\", \"", nodes.remotingAddresses());
    for (int id = 1; id <= 2; id++) {
      String directory = ConfigUtil.quoteString(nodes.dataDirectoryOf(id).toString());
      String node = withTidemark ? NODE.formatted(voters, id, directory) : "";
      nodes.start(id, List.of(node + PLAIN.formatted(seed, nodes.arteryPortOf(id))));
    }
  }

  private static Result measure(NodeProcesses nodes, int seconds)
      throws IOException, InterruptedException {
    int earlier = results(nodes.logFileOf(2)).size();
    Process sender = nodes.process(2);
    sender.outputWriter(UTF_8).append(seconds + "\n").flush();
    sender.waitFor(seconds, TimeUnit.SECONDS);
    while (results(nodes.logFileOf(2)).size() == earlier) {
      if (sender.waitFor(100, TimeUnit.MILLISECONDS)) {
        throw new IllegalStateException("The sender has exited. See " + nodes.logFileOf(2));
      }
    }
    return results(nodes.logFileOf(2)).get(earlier);
  }

  private static List<Result> results(Path log) throws IOException {
    return Files.readAllLines(log).stream()
        .filter(line -> line.startsWith(RemotingHost.RESULT))
        .map(line -> line.split(" ", -1))
        .map(words -> new Result(Double.parseDouble(words[1]), Integer.parseInt(words[2])))
        .toList();
  }
}
