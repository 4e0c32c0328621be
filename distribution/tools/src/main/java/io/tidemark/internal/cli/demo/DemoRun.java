package io.tidemark.internal.cli.demo;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.dispatch.FailureCauses;
import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static io.tidemark.internal.cli.local.BlockingRequests.awaitQuietly;

import akka.Done;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerException;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs the default scenario of {@code tidemark demo}. It starts the node processes, writes each
 * input line as a record, and kills a node when half of the records are acknowledged. It then
 * restarts the node, waits until all replicas are in sync, and has {@link DemoVerifier} read
 * everything back.
 */
final class DemoRun {
  private static final String TOPIC = "demo";
  private static final int REPLICAS = 3;
  private static final int MAX_RECORD_BYTES = 1 << 20;
  private static final int MAX_WAITING_BYTES = 32 << 20;
  private static final long POLL_MILLIS = 50;

  /** Selects the nodes that are killed halfway through. */
  enum Fault {
    NONE,
    /** Kills the node that leads the most partitions. */
    BUSIEST,
    /** Kills the active controller's node, which usually also hosts the shard coordinator. */
    CONTROLLER,
    /** Kills all nodes together. */
    ALL
  }

  /**
   * The arguments of the demo.
   *
   * @param main the class that starts a node
   */
  record Plan(
      List<Path> files,
      int nodes,
      int partitions,
      Acks acks,
      Fault fault,
      boolean watch,
      Class<?> main) {}

  private final Plan plan;
  private final DemoEnvironment environment;
  private final ProgressBar progress;
  /** Completes after the fault with the killed node's ID, with -1 if none was killed, or with 0 if all were. */
  private final CompletableFuture<Integer> killed = new CompletableFuture<>();
  private final AtomicBoolean faultStarted = new AtomicBoolean();
private final NodeProcesses nodes;
private final ProcessCluster cluster;
private final TidemarkClient client;
private final DemoLedger ledger;
private long rejected;

/** Slows the demo down for {@code --watch}. It is null without that option, and until the topic is ready. */
private @Nullable DemoWatchMode watchMode;

private DemoRun(Plan plan, DemoEnvironment environment, ProcessCluster cluster, DemoLedger ledger) {
this.plan = plan; this.environment = environment; this.progress = environment.progress();
this.nodes = cluster.nodes(); this.cluster = cluster; this.client = cluster.client(); this.ledger = ledger;
}

/** Starts the nodes and runs the scenario. Call it within {@link DemoEnvironment#run}, which stops the nodes afterwards. */
static DemoResult startAndRun(Plan plan, DemoEnvironment environment) throws Exception {
int records = countRecords(plan.files());
DemoLedger ledger = new DemoLedger(records, plan.partitions());
NodeProcesses nodes = environment.prepareNodes(plan.nodes(), new NodeProcesses.Launch(plan.main(), DemoRun::jvmOptionsOf));
if (plan.watch()) { nodes.withHttp(); }
return new DemoRun(plan, environment, environment.startNodes(), ledger).run(records);
}

private DemoResult run(int records) throws Exception {
    await(
        client.createTopic(TOPIC, plan.partitions(), REPLICAS, Map.of("min-insync-replicas", "2")));
    TopicDescription before = cluster.awaitInSync("topic ready", TOPIC);
    if (plan.watch()) {
      int survivor = victim() == 2 ? 3 : 2;
watchMode = new DemoWatchMode(nodes.httpOf(survivor), /* fragment= */ "", progress);
    }
    send(records);
    int killedBroker = killed.get(1, TimeUnit.MINUTES);
    if (killedBroker > 0) {
      nodes.start(killedBroker);
    }
    boolean restored = true;
    TopicDescription after;
    try {
      after = cluster.awaitInSync("replicas in sync", TOPIC);
    } catch (IllegalStateException e) {
      progress.report(String.valueOf(e.getMessage()));
      restored = false;
      after = await(client.describeTopic(TOPIC));
    }
    DemoVerifier verifier = new DemoVerifier(client, after, ledger);
    verifier.run(progress);
    progress.end();
    if (watchMode != null) { watchMode.linger();
    }
    return result(before, after, verifier, killedBroker, restored);
  }

  /**
   * Returns the options for a node's JVM. Node 1 gets a shorter election timeout, so that it tends to host the controller as well as the
   * shard coordinator.
   */
  private static List<String> jvmOptionsOf(int id) {
    return DemoEnvironment.jvmOptions(id == 1);
  }

  /** Decides whether the demo has passed, and collects its figures. If it has failed, the nodes' console output is kept. */
  private DemoResult result(
      TopicDescription before,
      TopicDescription after,
      DemoVerifier verifier,
      int killedBroker,
      boolean restored)
      throws IOException {
    boolean ok =
        verifier.lost() == 0
            && verifier.duplicated() == 0
            && verifier.reordered() == 0
            && verifier.neverSent() == 0
            && ledger.failures() == 0
            && ledger.acked() == ledger.sent()
            && restored
            && verifier.replicasIdentical();
    if (!ok) {
      environment.keepLogs();
    }
    return new DemoResult(
        new DemoResult.Figures(
            plan.nodes(),
            plan.partitions(),
            ledger.sent() + rejected,
            ledger.acked(),
            verifier.read(),
            verifier.lost(),
            verifier.duplicated(),
            verifier.reordered(),
            rejected,
            killedBroker,
            ledger.longestStallMillis(),
            restored,
            verifier.replicasIdentical(),
            ledger.recordsPerSecond(),
            ok),
        before.partitions(),
        after.partitions(),
        verifier.truncated(),
        verifier.neverSent(),
        ledger.longestStall(),
        ledger.firstFailure());
  }

  /** Counts the lines that fit into a record. Longer lines are reported later, during sending. */
  private static int countRecords(List<Path> files) throws IOException { int count = 0; for (Path file : files) {
      try (ByteLineReader lines = new ByteLineReader(file, MAX_RECORD_BYTES)) {
        while (lines.next() != null) {
          if (lines.length() <= MAX_RECORD_BYTES) { count++; }
        }
      }
    }
    return count;
  }

  /** Sends each line of the input files as a record, and waits until all are acknowledged or have failed. */
  private void send(int records) throws Exception {
    Semaphore room = new Semaphore(MAX_WAITING_BYTES);
    Producer<ByteBuffer, byte[]> producer =
        Producer.create(
            ProducerSettings.create(client, Serializer.byteBuffer(), Serializer.bytes())
                .withAcks(plan.acks()));
    if (records < 2) {
// There is no first half of the records to wait for.
startFaultOnce(); }
    for (Path file : plan.files()) {
      try (ByteLineReader lines = new ByteLineReader(file, MAX_RECORD_BYTES)) {
        byte[] value;
        for (long number = 1; (value = lines.next()) != null; number++) {
          if (lines.length() > MAX_RECORD_BYTES) {
            rejected++;
            progress.report(
                String.format(
                    Locale.ROOT,
                    "%s:%d: rejected, a record of %,d bytes is above the maximum of %,d",
                    file,
                    number,
                    lines.length(),
                    MAX_RECORD_BYTES));
          } else {
            send(producer, value, room, records);
          }
        }
      }
    }
    CompletableFuture<Done> flushed = producer.flush().toCompletableFuture();
    while (!flushed.isDone()) {
      progress.show("acknowledged", ledger.acked(), records);
      awaitQuietly(flushed, POLL_MILLIS * 4);
    }
    producer.close();
// If most records have failed, the fault has not started yet.
startFaultOnce();
    progress.show("acknowledged", ledger.acked(), records);
  }

  /** Sends one record, after waiting until the unacknowledged records leave enough memory for it. */
  private void send(
      Producer<ByteBuffer, byte[]> producer, byte[] value, Semaphore room, int records)
      throws InterruptedException {
    if (watchMode != null) { watchMode.pace(ledger.sent(), records);
    }
    int cost = Math.min(value.length + 100, MAX_WAITING_BYTES);
    while (!room.tryAcquire(cost, POLL_MILLIS, TimeUnit.MILLISECONDS)) {
      progress.show("acknowledged", ledger.acked(), records);
    }
    int record = ledger.sending(value, System.nanoTime());
    if (record % 1_000 == 0) {
      progress.show("acknowledged", ledger.acked(), records);
    }
    producer
        .send(
            new ProducerRecord<>(
                TOPIC, ledger.partitionOf(record), DemoVerifier.keyOf(record), value))
        .whenComplete(
            (written, failure) -> {
              room.release(cost);
              settled(record, failure, records);
            });
  }

  /** Records the outcome of a send, and starts the fault once half of all records are acknowledged. */
  private void settled(int record, @Nullable Throwable failure, int records) {
    if (failure == null) {
      ledger.acknowledged(record, System.nanoTime());
      if (ledger.acked() >= records / 2) {
        startFaultOnce();
      }
      return;
    }
    Throwable cause = FailureCauses.cause(failure);
String reason = String.valueOf(cause.getMessage());
ledger.failed(record, reason, System.nanoTime());
    if (cause instanceof ProducerException refused
        && refused.error() == ErrorCode.MESSAGE_TOO_LARGE) {
      progress.report(reason);
    }
  }

  /** Injects the fault on a background thread, unless that has already begun. */
  private void startFaultOnce() { if ( !faultStarted.compareAndSet(false, true)) {
      return;
    }
    Thread faultThread = new Thread(this::injectFault, "demo-fault");
    faultThread.setDaemon(true);
    faultThread.start();
  }

  

  /** Kills the nodes that the plan selects. If it kills all nodes, it also restarts them. */
  private void injectFault() {
    try {
      switch (plan.fault()) {
        case NONE -> killed.complete(-1);
        case ALL -> {
          progress.report("killing all nodes");
          ledger.killing(System.nanoTime());
          nodes.killAll();
          nodes.startAll();
          killed.complete(0);
        }
        default -> {
          int victim = victim();
          progress.report("killing node " + victim);
          ledger.killing(System.nanoTime());
          nodes.kill(victim);
          killed.complete(victim);
        }
      }
    } catch (Exception e) {
      killed.completeExceptionally(e);
    }
  }

  /** Returns the ID of the node to kill: the active controller if the plan says so, and otherwise the node that leads the most partitions. */
  private int victim() throws Exception {
    TopicDescription topic = await(client.describeTopic(TOPIC));
    if (plan.fault() == Fault.CONTROLLER) {
      return topic.controllerId();
    }
    Map<Integer, Integer> led = new HashMap<>();
    topic.partitions().forEach(partition -> led.merge(partition.leader(), 1, Integer::sum));
    return led.entrySet().stream().max(Map.Entry.comparingByValue()).orElseThrow().getKey();
  }
}
