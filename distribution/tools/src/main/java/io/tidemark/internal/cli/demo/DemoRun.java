package io.tidemark.internal.cli.demo;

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
import io.tidemark.internal.dispatch.FailureCauses;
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
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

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
  private static final int MAX_OUTSTANDING_BYTES = 32 << 20;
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
   * @param mainClass the class that starts a node
   */
  record Plan(
      List<Path> files,
      int nodes,
      int partitions,
      Acks acks,
      Fault fault,
      boolean watch,
      Class<?> mainClass) {}

  private final Plan plan;
  private final DemoEnvironment environment;
  private final ProgressBar progress;

  /**
   * Completes after the fault with the killed node's ID, with -1 if none was killed, or with 0 if
   * all were.
   */
  private final CompletableFuture<Integer> killedNode = new CompletableFuture<>();

  private final AtomicBoolean faultStarted = new AtomicBoolean();
  private final NodeProcesses nodes;
  private final ProcessCluster cluster;
  private final TidemarkClient client;
  private final DemoLedger ledger;
  private long rejectedLines;

  /**
   * Slows the demo down for {@code --watch}. It is null without that option, and until the topic is
   * ready.
   */
  private @Nullable DemoWatchMode watchMode;

  private DemoRun(
      Plan plan, DemoEnvironment environment, ProcessCluster cluster, DemoLedger ledger) {
    this.plan = plan;
    this.environment = environment;
    this.progress = environment.progress();
    this.nodes = cluster.nodes();
    this.cluster = cluster;
    this.client = cluster.client();
    this.ledger = ledger;
  }

  /**
   * Starts the nodes and runs the scenario. Call it within {@link DemoEnvironment#run}, which stops
   * the nodes afterwards.
   */
  static DemoResult startAndRun(Plan plan, DemoEnvironment environment) throws Exception {
    int recordCount = countRecords(plan.files());
    DemoLedger ledger = new DemoLedger(recordCount, plan.partitions());
    NodeProcesses nodes =
        environment.prepareNodes(
            plan.nodes(), new NodeProcesses.Launch(plan.mainClass(), DemoRun::jvmOptionsOf));
    if (plan.watch()) {
      nodes.withHttp();
    }
    return new DemoRun(plan, environment, environment.startNodes(), ledger).run(recordCount);
  }

  private DemoResult run(int recordCount) throws Exception {
    await(
        client.createTopic(TOPIC, plan.partitions(), REPLICAS, Map.of("min-insync-replicas", "2")));
    TopicDescription before = cluster.awaitInSync("topic ready", TOPIC);
    if (plan.watch()) {
      int survivor = chooseVictim() == 2 ? 3 : 2;
      watchMode = new DemoWatchMode(nodes.httpAddressOf(survivor), /* fragment= */ "", progress);
    }
    sendAll(recordCount);
    int killedBroker = killedNode.get(1, TimeUnit.MINUTES);
    if (killedBroker > 0) {
      nodes.start(killedBroker);
    }
    boolean isrRestored = true;
    TopicDescription after;
    try {
      after = cluster.awaitInSync("replicas in sync", TOPIC);
    } catch (IllegalStateException e) {
      progress.printMessage(String.valueOf(e.getMessage()));
      isrRestored = false;
      after = await(client.describeTopic(TOPIC));
    }
    DemoVerifier verifier = new DemoVerifier(client, after, ledger);
    verifier.run(progress);
    progress.endLine();
    if (watchMode != null) {
      watchMode.pauseBeforeShutdown();
    }
    return buildResult(before, after, verifier, killedBroker, isrRestored);
  }

  /**
   * Returns the options for a node's JVM. Node 1 gets a shorter election timeout, so that it tends
   * to host the controller as well as the shard coordinator.
   */
  private static List<String> jvmOptionsOf(int id) {
    return DemoEnvironment.jvmOptions(id == 1);
  }

  /**
   * Decides whether the demo has passed, and collects its figures. If it has failed, the nodes'
   * console output is kept.
   */
  private DemoResult buildResult(
      TopicDescription before,
      TopicDescription after,
      DemoVerifier verifier,
      int killedBroker,
      boolean isrRestored)
      throws IOException {
    boolean ok =
        verifier.lostCount() == 0
            && verifier.duplicatedCount() == 0
            && verifier.reorderedCount() == 0
            && verifier.neverSentCount() == 0
            && ledger.failedCount() == 0
            && ledger.ackedCount() == ledger.sentCount()
            && isrRestored
            && verifier.replicasIdentical();
    if (!ok) {
      environment.keepConsoleOutput();
    }
    return new DemoResult(
        new DemoResult.Figures(
            plan.nodes(),
            plan.partitions(),
            ledger.sentCount() + rejectedLines,
            ledger.ackedCount(),
            verifier.readCount(),
            verifier.lostCount(),
            verifier.duplicatedCount(),
            verifier.reorderedCount(),
            rejectedLines,
            killedBroker,
            ledger.longestStallMillis(),
            isrRestored,
            verifier.replicasIdentical(),
            ledger.recordsPerSecond(),
            ok),
        before.partitions(),
        after.partitions(),
        verifier.truncatedCount(),
        verifier.neverSentCount(),
        ledger.describeLongestStall(),
        ledger.firstFailure());
  }

  /** Counts the lines that fit into a record. Longer lines are reported later, during sending. */
  private static int countRecords(List<Path> files) throws IOException {
    int count = 0;
    for (Path file : files) {
      try (ByteLineReader lines = new ByteLineReader(file, MAX_RECORD_BYTES)) {
        while (lines.readLine() != null) {
          if (lines.lastLineLength() <= MAX_RECORD_BYTES) {
            count++;
          }
        }
      }
    }
    return count;
  }

  /**
   * Sends each line of the input files as a record, and waits until all are acknowledged or have
   * failed.
   */
  private void sendAll(int recordCount) throws Exception {
    Semaphore freeBytes = new Semaphore(MAX_OUTSTANDING_BYTES);
    Producer<ByteBuffer, byte[]> producer =
        Producer.create(
            ProducerSettings.create(client, Serializer.byteBuffer(), Serializer.bytes())
                .withAcks(plan.acks()));
    if (recordCount < 2) {
      // There is no first half of the records to wait for.
      startFaultOnce();
    }
    for (Path file : plan.files()) {
      try (ByteLineReader lines = new ByteLineReader(file, MAX_RECORD_BYTES)) {
        byte[] value;
        for (long lineNumber = 1; (value = lines.readLine()) != null; lineNumber++) {
          if (lines.lastLineLength() > MAX_RECORD_BYTES) {
            rejectedLines++;
            progress.printMessage(
                String.format(
                    Locale.ROOT,
                    "%s:%d: rejected, a record of %,d bytes is above the maximum of %,d",
                    file,
                    lineNumber,
                    lines.lastLineLength(),
                    MAX_RECORD_BYTES));
          } else {
            sendRecord(producer, value, freeBytes, recordCount);
          }
        }
      }
    }
    CompletableFuture<Done> flushed = producer.flush().toCompletableFuture();
    while (!flushed.isDone()) {
      progress.show("acknowledged", ledger.ackedCount(), recordCount);
      awaitQuietly(flushed, POLL_MILLIS * 4);
    }
    producer.close();
    // If most records have failed, the fault has not started yet.
    startFaultOnce();
    progress.show("acknowledged", ledger.ackedCount(), recordCount);
  }

  /**
   * Sends one record, after waiting until the unacknowledged records leave enough memory for it.
   */
  private void sendRecord(
      Producer<ByteBuffer, byte[]> producer, byte[] value, Semaphore freeBytes, int recordCount)
      throws InterruptedException {
    if (watchMode != null) {
      watchMode.sleepUntilDue(ledger.sentCount(), recordCount);
    }
    int estimatedBytes = Math.min(value.length + 100, MAX_OUTSTANDING_BYTES);
    while (!freeBytes.tryAcquire(estimatedBytes, POLL_MILLIS, TimeUnit.MILLISECONDS)) {
      progress.show("acknowledged", ledger.ackedCount(), recordCount);
    }
    int sequenceNr = ledger.recordSend(value, System.nanoTime());
    if (sequenceNr % 1_000 == 0) {
      progress.show("acknowledged", ledger.ackedCount(), recordCount);
    }
    producer
        .send(
            new ProducerRecord<>(
                TOPIC, ledger.partitionOf(sequenceNr), DemoVerifier.keyOf(sequenceNr), value))
        .whenComplete(
            (written, failure) -> {
              freeBytes.release(estimatedBytes);
              handleSendResult(sequenceNr, failure, recordCount);
            });
  }

  /**
   * Records the outcome of a send, and starts the fault once half of all records are acknowledged.
   */
  private void handleSendResult(int sequenceNr, @Nullable Throwable failure, int recordCount) {
    if (failure == null) {
      ledger.recordAcknowledgement(sequenceNr, System.nanoTime());
      if (ledger.ackedCount() >= recordCount / 2) {
        startFaultOnce();
      }
      return;
    }
    Throwable cause = FailureCauses.unwrap(failure);
    String reason = String.valueOf(cause.getMessage());
    ledger.recordFailure(sequenceNr, reason, System.nanoTime());
    if (cause instanceof ProducerException rejection
        && rejection.error() == ErrorCode.MESSAGE_TOO_LARGE) {
      progress.printMessage(reason);
    }
  }

  /** Injects the fault on a background thread, unless that has already begun. */
  private void startFaultOnce() {
    if (!faultStarted.compareAndSet(false, true)) {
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
        case NONE -> killedNode.complete(-1);
        case ALL -> {
          progress.printMessage("killing all nodes");
          ledger.recordKill(System.nanoTime());
          nodes.killAll();
          nodes.startAll();
          killedNode.complete(0);
        }
        default -> {
          int victim = chooseVictim();
          progress.printMessage("killing node " + victim);
          ledger.recordKill(System.nanoTime());
          nodes.kill(victim);
          killedNode.complete(victim);
        }
      }
    } catch (Exception e) {
      killedNode.completeExceptionally(e);
    }
  }

  /**
   * Returns the ID of the node to kill: the active controller if the plan says so, and otherwise
   * the node that leads the most partitions.
   */
  private int chooseVictim() throws Exception {
    TopicDescription topic = await(client.describeTopic(TOPIC));
    if (plan.fault() == Fault.CONTROLLER) {
      return topic.controllerId();
    }
    Map<Integer, Integer> leaderCounts = new HashMap<>();
    topic
        .partitions()
        .forEach(partition -> leaderCounts.merge(partition.leader(), 1, Integer::sum));
    return leaderCounts.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .orElseThrow()
        .getKey();
  }
}
