package io.tidemark.bench.limits;

import static io.tidemark.bench.harness.BenchCluster.IDS;

import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.HostStatistics;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;

/**
 * Shows that a cluster survives failures when its journal is far larger than its heap and is not in
 * the page cache. Under load, it kills a node, restarts all nodes, and replaces a disk. It fails if
 * an acknowledged write is lost or a recovery fails, and reports the figures of the sizing guide.
 */
final class LargeJournalScenario {
  /** An entity and a key take about 10 kB on each of three nodes. The rest is for compaction. */
  static final double DISK_BYTES_PER_ENTITY = 36_000;

  /** For the write-ahead files, and for the free space that the nodes require. */
  static final double DISK_RESERVE_BYTES = 2e9;

  private static final double MIB = 1 << 20;
  private static final Duration COPY_TIMEOUT = Duration.ofHours(1);

  /** Nodes with the default settings, and the benchmarks' usual heap of 1 GiB. */
  static final class Nodes implements BenchCluster.NodeOptions {
    @Override
    public void prepare(NodeProcesses nodes) throws IOException {
      nodes.withSettings(StoredDataExtension.SETTINGS);
    }

    @Override
    public List<String> of(NodeProcesses nodes, int id) {
      return List.of("-XX:MarkSweepDeadRatio=0");
    }
  }

  private interface Step {
    void run() throws Exception;
  }

  private final BenchCluster bench;
  private final int size;
  private final EntityClient entities;
  private final CheckedMap map;
  private final LargeJournalData data;
  private final RunResults figures = new RunResults();

  LargeJournalScenario(BenchCluster bench, int size) {
    this.bench = bench;
    this.size = size;
    this.entities = new EntityClient(bench);
    this.map = new CheckedMap(bench, LargeJournalData.VALUE_BYTES);
    this.data = new LargeJournalData(bench, entities, map, size);
  }

  RunResults run() throws Exception {
    long seed = new Random().nextLong();
    bench.progress().printMessage("seed " + seed);
    entities.connect(IDS);
    // If the host cannot evict files, fail before the long filling.
    evictFiles();
    reportSpace("empty");
    measure("fillJournal", data::fillJournal);
    reportSpace("withJournal");
    measure("fillMap", data::fillMap);
    awaitInSync();
    reportSpace("withMap");

    try (BackgroundUpdates load = new BackgroundUpdates(data, size, new Random(seed))) {
      injectFault("kill", this::killOneNode, load);
      injectFault("restart", this::restartAllNodes, load);
      injectFault("replace", this::replaceDisk, load);
      report("load", "updates", "entities and keys updated under the faults", load.finish());
    }

    int[] ids = data.idsToCheck(new Random(seed));
    evictFiles();
    measure("checkOldEntities", data::recoverOldEntities);
    measure("checkEntities", () -> data.checkEntities(ids));
    measure("checkKeys", () -> data.checkKeys(ids));
    reportSpace("end");
    long failed = entities.failedRecoveries();
    return figures
        .add(
            "oldEvents",
            "events of old entities",
            data.oldEntities() * LargeJournalData.OLD_EVENTS,
            0)
        .add("checked", "entities checked at the end, and as many keys", ids.length, 0)
        .add("failedRecoveries", "failed recoveries", failed, 0)
        .faultIf(failed > 0, failed + " recoveries failed");
  }

  private void injectFault(String name, Step fault, BackgroundUpdates load) throws Exception {
    evictFiles();
    fault.run();
    report(name, "longestUpdateSeconds", "slowest update, s", load.takeLongestSeconds());
  }

  private void killOneNode() throws Exception {
    int node =
        bench.processes().awaitCluster("controller", it -> it.controllerId() > 0).controllerId();
    kill(node);
    measure("kill.recoverOldEntities", data::recoverOldEntities);
    awaitFenced();
    evictFiles();
    measure(
        "kill.startUntilInSync",
        () -> {
          bench.nodes().start(node);
          entities.connect(List.of(node));
          awaitInSync();
        });
  }

  private void restartAllNodes() throws Exception {
    entities.disconnect(IDS);
    long start = System.nanoTime();
    for (Process node : IDS.stream().map(bench.nodes()::beginStop).toList()) {
      figures.faultIf(
          !node.waitFor(RetryingRequestRunner.PATIENCE_SECONDS, TimeUnit.SECONDS),
          "a node did not stop gracefully");
      node.destroyForcibly().waitFor();
    }
    report("restart.stop", "seconds", "time, s", (System.nanoTime() - start) / 1e9);
    evictFiles();
    measure(
        "restart.startUntilInSync",
        () -> {
          bench.nodes().startAll();
          entities.connect(IDS);
          awaitInSync();
        });
    measure("restart.recoverOldEntities", data::recoverOldEntities);
    reportSpace("restarted");
  }

  private void replaceDisk() throws Exception {
    int node = BenchCluster.NODES;
    kill(node);
    TemporaryDirectories.delete(bench.nodes().dataDirectoryOf(node));
    awaitFenced();
    measure(
        "replace.startUntilInSync",
        () -> {
          bench.nodes().start(node);
          bench.processes().awaitNodes();
          measure("replace.recoverOldEntities", data::recoverOldEntities);
          awaitInSync();
          entities.connect(List.of(node));
        });
  }

  private void kill(int node) throws InterruptedException {
    bench.progress().printMessage("killing node " + node);
    entities.disconnect(List.of(node));
    bench.nodes().kill(node);
  }

  /** Until the controller has noticed a kill, the node's replicas still appear to be in sync. */
  private void awaitFenced() throws Exception {
    bench.processes().awaitCluster("node fenced", it -> it.unfenced().size() < IDS.size());
  }

  private void awaitInSync() throws Exception {
    bench.processes().awaitInSync("journal in sync", TopicName.JOURNAL, COPY_TIMEOUT);
    bench.processes().awaitInSync("map in sync", map.topic(), COPY_TIMEOUT);
  }

  private void evictFiles() throws Exception {
    bench.progress().printMessage("evicting the nodes' files from the page cache");
    for (int id : IDS) {
      PageCache.evict(bench.nodes().dataDirectoryOf(id).toFile());
    }
  }

  private void measure(String phase, Step step) throws Exception {
    Map<Long, Long> read = countByProcess(HostStatistics::bytesRead);
    Map<Long, Long> fromDisk = countByProcess(HostStatistics::bytesReadFromDisk);
    long start = System.nanoTime();
    step.run();
    report(phase, "seconds", "time, s", (System.nanoTime() - start) / 1e9);
    report(
        phase, "readMiB", "read by all nodes, MiB", since(read, HostStatistics::bytesRead) / MIB);
    report(
        phase,
        "diskReadMiB",
        "fetched from disk, MiB",
        since(fromDisk, HostStatistics::bytesReadFromDisk) / MIB);
  }

  private Map<Long, Long> countByProcess(LongUnaryOperator counter) {
    Map<Long, Long> counts = new HashMap<>();
    for (int id : IDS) {
      Process node = bench.nodes().process(id);
      if (node != null) {
        counts.put(node.pid(), counter.applyAsLong(node.pid()));
      }
    }
    return counts;
  }

  private long since(Map<Long, Long> before, LongUnaryOperator counter) {
    return countByProcess(counter).entrySet().stream()
        .mapToLong(it -> it.getValue() - before.getOrDefault(it.getKey(), 0L))
        .sum();
  }

  private void reportSpace(String phase) throws Exception {
    long heap = 0;
    for (int id : IDS) {
      heap = Math.max(heap, bench.processCountsOf(id, true).heapBytes());
    }
    long disk = IDS.stream().mapToLong(id -> bench.diskBytesOf(id, "")).max().orElseThrow();
    report(phase, "heapMiB", "largest live heap, MiB", heap / MIB);
    report(phase, "diskMiB", "largest data directory, MiB", disk / MIB);
  }

  /** Also prints the figure at once, so that it is not lost if a later step fails. */
  private void report(String phase, String name, String label, double value) {
    figures.add(phase + "." + name, phase + ": " + label, value, 1);
    bench.progress().printMessage(String.format(Locale.ROOT, "%s: %s: %,.1f", phase, label, value));
  }
}
