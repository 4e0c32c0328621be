package io.tidemark.bench.harness;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.bench.harness.NodeCounters.Counts;
import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Provides the cluster for one benchmark run: three node processes with temporary directories, and
 * a client in the current process. Benchmarks use it to create topics and to read the nodes'
 * counters. The processes and directories are removed when the run ends, even after a failure or
 * Ctrl-C.
 */
public final class BenchCluster {
  /** One run against a new cluster. */
  public interface Benchmark {
    RunResults run(BenchCluster cluster) throws Exception;
  }

  public static final int NODES = 3;
  public static final List<Integer> IDS = List.of(1, 2, 3);

  private static final long RESPONSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long LOOK_MILLIS = 50;
  private static final int TAIL_LINES = 15;

  /** The options of each node's JVM. */
  public interface NodeOptions {
    List<String> of(NodeProcesses nodes, int id);

    /** Returns the nodes' main class, which by default is that of the command line. */
    default Class<?> mainClass(Class<?> commandLine) {
      return commandLine;
    }

    /** Returns the IP address or DNS name for which the nodes' TLS certificate is valid. */
    default String certifiedHosts() {
      return ClusterSecurity.LOOPBACK;
    }

    /** Runs before the first node starts. */
    default void prepare(NodeProcesses nodes) throws IOException {}
  }

  private final Path dir;
  private final ProgressBar progress;
  private final NodeProcesses nodes;
  private final ClusterSecurity security;
  private final Thread cleaner = new Thread(this::cleanUp, "bench-clean-up");
  private final AtomicBoolean cleaned = new AtomicBoolean();
  private ProcessCluster cluster;
  private int requestCount;

  private BenchCluster(
      ClusterOptions options, ClusterSecurity.Mode mode, NodeOptions settings, ProgressBar progress)
      throws IOException, GeneralSecurityException {
    this.progress = progress;
    this.dir = Files.createTempDirectory(options.parent(), "tidemark-bench");
    this.security = new ClusterSecurity(mode, dir, settings.certifiedHosts());
    this.nodes =
        new NodeProcesses(
            dir,
            NODES,
            new NodeProcesses.Launch(
                settings.mainClass(options.main()), id -> jvmOptions(options, settings, id)));

    settings.prepare(nodes);
  }

  /**
   * Starts a cluster, runs the benchmark against it, and removes the cluster.
   *
   * @param settings provides the nodes' JVM options
   */
  public static RunResults run(
      ClusterOptions options, NodeOptions settings, ProgressBar progress, Benchmark benchmark)
      throws Exception {
    return run(
        new BenchCluster(options, options.security(), settings, progress), progress, benchmark);
  }

  /** Runs a benchmark on nodes whose management HTTP port, and thus all metrics, are enabled. */
  public static RunResults runWithHttp(
      ClusterOptions options, List<String> settings, ProgressBar progress, Benchmark benchmark)
      throws Exception {
    BenchCluster bench =
        new BenchCluster(options, options.security(), (nodes, id) -> settings, progress);
    bench.nodes.withHttp();
    return run(bench, progress, benchmark);
  }

  /** Runs a benchmark on a cluster with TLS, regardless of the option {@code --security}. */
  public static RunResults runWithTls(
      ClusterOptions options, List<String> settings, ProgressBar progress, Benchmark benchmark)
      throws Exception {
    return run(
        new BenchCluster(options, ClusterSecurity.Mode.TLS, (nodes, id) -> settings, progress),
        progress,
        benchmark);
  }

  /**
   * Runs a benchmark on a second cluster, whose nodes have the includes for entities with fast
   * failover.
   */
  public RunResults runBesideWithFastFailover(
      ClusterOptions options, NodeOptions settings, Benchmark benchmark) throws Exception {
    BenchCluster second = new BenchCluster(options, options.security(), settings, progress);
    second.nodes.withSettings(
        """
        include required(classpath("tidemark-journal.conf"))
        include required(classpath("tidemark-failover.conf"))
        """);
    return run(second, progress, benchmark);
  }

  private static RunResults run(BenchCluster bench, ProgressBar progress, Benchmark benchmark)
      throws Exception {
    Runtime.getRuntime().addShutdownHook(bench.cleaner);
    try {
      bench.cluster =
          new ProcessCluster(bench.nodes, progress, bench.security.ofClient(ClusterSecurity.ADMIN));
      bench.cluster.awaitNodes();
      return benchmark.run(bench);
    } catch (Exception e) {
      if (bench.cleaned.get()) {
        // The shutdown hook has killed the nodes, for example after Ctrl-C. Wait for the JVM to
        // exit instead of reporting the resulting failure.
        new CountDownLatch(1).await();
      }
      bench.showLogs();
      throw e;
    } finally {
      bench.close();
    }
  }

  private List<String> jvmOptions(ClusterOptions options, NodeOptions settings, int id) {
    List<String> all = new ArrayList<>(List.of("-Xms1g", "-Xmx1g"));
    all.add("-Dtidemark.replication.flush=" + options.flush());
    all.add("-Dtidemark.storage.metrics=" + NodeCounters.class.getName());
    all.add("-D" + NodeCounters.FILE + "=" + countersOf(id));
    all.addAll(security.nodeOptions());
    all.addAll(settings.of(nodes, id));
    all.addAll(options.nodeOptions());
    return all;
  }

  private Path countersOf(int id) {
    return dir.resolve("counters-" + id);
  }

  public TidemarkClient client() {
    return cluster.client();
  }

  public ProcessCluster processes() {
    return cluster;
  }

  public NodeProcesses nodes() {
    return nodes;
  }

  public ClusterSecurity security() {
    return security;
  }

  public ProgressBar progress() {
    return progress;
  }

  /** Creates a topic with a replica on each node, and waits until all replicas are in sync. */
  public TopicDescription createTopic(String name, int partitions) throws Exception {
    return createTopic(name, partitions, "delete");
  }

  public TopicDescription createTopic(String name, int partitions, String cleanupPolicy)
      throws Exception {
    return createTopic(name, partitions, Map.of("cleanup-policy", cleanupPolicy));
  }

  public TopicDescription createTopic(String name, int partitions, Map<String, String> settings)
      throws Exception {
    Map<String, String> configs = new HashMap<>(settings);
    configs.put("min-insync-replicas", "2");
    await(client().createTopic(name, partitions, NODES, configs));
    return cluster.awaitInSync("topic ready", name);
  }

  /** Sleeps until the given time, but fails if a node exits unexpectedly in the meantime. */
  public void pauseUntil(long nanoTime) throws InterruptedException {
    for (long left; (left = nanoTime - System.nanoTime()) > 0; ) {
      cluster.checkNodes();
      TimeUnit.NANOSECONDS.sleep(Math.min(left, TimeUnit.MILLISECONDS.toNanos(LOOK_MILLIS)));
    }
  }

  /**
   * Returns a node's storage counters since its start.
   *
   * @param collect whether the node runs a garbage collection first
   */
  public Counts countsOf(int id, boolean collect) throws Exception {
    return Counts.parse(ask(id, collect).get(1));
  }

  /** Returns a node's JVM counters, optionally after a garbage collection. */
  public JvmCounters processCountsOf(int id, boolean collect) throws Exception {
    return JvmCounters.parse(ask(id, collect).get(2));
  }

  private List<String> ask(int id, boolean collect) throws Exception {
    String request = (collect ? NodeCounters.COLLECT : "ask") + " " + ++requestCount;
    nodes.process(id).getOutputStream().write((request + "\n").getBytes(UTF_8));
    nodes.process(id).getOutputStream().flush();
    long until = System.nanoTime() + RESPONSE_TIMEOUT_NANOS;
    while (System.nanoTime() < until) {
      cluster.checkNodes();
      List<String> response =
          Files.exists(countersOf(id)) ? Files.readAllLines(countersOf(id)) : List.of("");
      if (response.get(0).equals(request)) {
        return response;
      }
      TimeUnit.MILLISECONDS.sleep(1);
    }
    throw new IllegalStateException(
        String.format(
            Locale.ROOT,
            "node %d does not report its counters; %,d MB are free below %s",
            id,
            Files.getFileStore(dir).getUsableSpace() / 1_000_000,
            dir.getParent()));
  }

  /** The size of a node's files that have this text in their paths. */
  public long diskBytesOf(int id, String text) {
    return sizeOf(nodes.dataDirectoryOf(id).toFile(), text);
  }

  /** A file that was just deleted counts as empty. */
  private static long sizeOf(File file, String text) {
    File[] children = file.listFiles();
    if (children == null) {
      return file.getPath().contains(text) ? file.length() : 0;
    }
    return List.of(children).stream().mapToLong(it -> sizeOf(it, text)).sum();
  }

  /** The metrics of a node with a management port, in the format of Prometheus. */
  public String metricsOf(int id) throws IOException {
    try (InputStream in =
        URI.create("http://" + nodes.httpAddressOf(id) + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  /** Prints the end of the nodes' logs, which are about to be deleted with their directories. */
  private void showLogs() {
    OptionalInt ended = nodes.exitedNode();
    if (ended.isPresent()) {
      showLog(ended.getAsInt(), " exited unexpectedly; its last output:");
    } else {
      IDS.forEach(id -> showLog(id, " last printed:"));
    }
  }

  private void showLog(int id, String what) {
    progress.printMessage("node " + id + what);
    try {
      List<String> lines = Files.readAllLines(nodes.logFileOf(id));
      lines
          .subList(Math.max(0, lines.size() - TAIL_LINES), lines.size())
          .forEach(line -> progress.printMessage("  " + line));
    } catch (IOException e) {
      progress.printMessage("  its log cannot be read: " + e);
    }
  }

  private void close() {
    cleanUp();
    try {
      Runtime.getRuntime().removeShutdownHook(cleaner);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down, so the hook can no longer be removed.
      return;
    }
  }

  private void cleanUp() {
    if (!cleaned.compareAndSet(false, true)) {
      return;
    }
    if (cluster != null) {
      cluster.system().terminate();
    }
    nodes.killAllAndClose();
    try {
      TemporaryDirectories.delete(dir);
    } catch (IOException e) {
      progress.printMessage("cannot remove " + dir + ": " + e);
    }
  }
}
