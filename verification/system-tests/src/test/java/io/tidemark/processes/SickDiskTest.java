package io.tidemark.processes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.cli.local.BlockingRequests;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.faults.NodeFaults;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Three processes with the default settings, whose disks hang, are slow or are full. The tests
 * print how long writes have waited. Those times depend on the machine, so only {@code
 * -Dtidemark.sick-disk.measure=true} compares them with their bounds, and counts changes of the
 * ISR.
 */
@Tag("long")
@Tag("disk-faults")
class SickDiskTest {
  private static final String MEASURE = "tidemark.sick-disk.measure";
  private static final int PARTITIONS = 3;

  private static ForkedCluster cluster;

  private final String topic = "t-" + UUID.randomUUID();
  private final List<Writer> writers = new ArrayList<>();
  private Producer<ByteBuffer, ByteBuffer> producer;

  enum Fault {
    HANGS(NodeFaults::hangDisk, "hangs"),
    SLOW(it -> it.slowDisk(Duration.ofMillis(500)), "is slow"),
    FULL(NodeFaults::fillDisk, "is full");

    final Function<NodeFaults, Runnable> begin;
    final String logged;

    Fault(Function<NodeFaults, Runnable> begin, String logged) {
      this.begin = begin;
      this.logged = logged;
    }
  }

  /** Sends the next record when the last one is acknowledged. */
  private final class Writer {
    final int partition;
    final AtomicLong written = new AtomicLong();
    final AtomicLong longestNanos = new AtomicLong();
    final CompletableFuture<Void> ended = new CompletableFuture<>();
    volatile long countsFrom = System.nanoTime();
    volatile boolean stops;

    Writer(int partition) {
      this.partition = partition;
      send();
    }

    private void send() {
      long began = System.nanoTime();
      producer
          .send(new ProducerRecord<>(topic, partition, null, ByteBuffer.allocate(100)))
          .whenCompleteAsync(
              (done, failure) -> {
                longestNanos.accumulateAndGet(
                    System.nanoTime() - Math.max(began, countsFrom), Math::max);
                written.incrementAndGet();
                if (failure != null) {
                  ended.completeExceptionally(failure);
                } else if (stops) {
                  ended.complete(null);
                } else {
                  send();
                }
              },
              CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS));
    }

    void resetClock() {
      countsFrom = System.nanoTime();
      longestNanos.set(0);
    }
  }

  @BeforeAll
  static void start() throws Exception {
    cluster =
        new ForkedCluster(
                ForkedJava.fullSpeed(), List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"))
            .withFaults()
            .start();
  }

  @AfterAll
  static void stop() throws Exception {
    cluster.close();
  }

  @AfterEach
  void every_write_succeeds_and_every_replica_returns() throws Exception {
    Brokers.IDS.forEach(id -> cluster.faults(id).heal());
    writers.forEach(it -> it.stops = true);
    for (Writer writer : writers) {
      BlockingRequests.await(writer.ended);
    }
    cluster.awaitInSync(topic);
  }

  private TopicDescription write() throws Exception {
    cluster.createTopic(topic, PARTITIONS);
    producer =
        Producer.create(
            ProducerSettings.create(
                cluster.client(), Serializer.byteBuffer(), Serializer.byteBuffer()));
    for (int i = 0; i < PARTITIONS; i++) {
      writers.add(new Writer(i));
    }
    awaitWrites(50);
    cluster.awaitInSync(topic);
    TopicDescription ready = awaitTopic("a controller", it -> it.controllerId() > 0);
    writers.forEach(Writer::resetClock);
    return ready;
  }

  private void awaitWrites(int more) {
    for (Writer writer : writers) {
      long goal = writer.written.get() + more;
      Polling.await("writes to partition " + writer.partition, Polling.TIMEOUT)
          .failFast("a write has failed", writer.ended::isCompletedExceptionally)
          .until(() -> writer.written.get() >= goal);
    }
  }

  private TopicDescription awaitTopic(String what, Predicate<TopicDescription> condition) {
    return Polling.until(
        what, () -> BlockingRequests.await(cluster.client().describeTopic(topic)), condition);
  }

  private void checkLongestWait(String who, Predicate<Writer> which, long boundMs) {
    long ms =
        writers.stream().filter(which).mapToLong(it -> it.longestNanos.get()).max().orElse(0)
            / 1_000_000;
    System.out.printf("longest wait, %s: %s ms%n", who, ms);
    if (Boolean.getBoolean(MEASURE)) {
      assertThat(ms).as("%s, in ms", who).isLessThanOrEqualTo(boundMs);
    }
  }

  private void assertWritesContinueDespite(Fault fault, boolean controller) throws Exception {
    TopicDescription before = write();
    int sick = controller ? before.controllerId() : before.controllerId() % 3 + 1;
    Predicate<Writer> led = it -> before.partitions().get(it.partition).leader() == sick;

    fault.begin.apply(cluster.faults(sick));

    awaitTopic(
        "node " + sick + " is in no ISR, and is not fenced",
        it ->
            it.partitions().stream().noneMatch(partition -> partition.isr().contains(sick))
                && it.unfenced().size() == 3);
    awaitWrites(20);
    Polling.untilContains(
        () -> Files.readString(cluster.nodes().logFileOf(sick)),
        "Disk of broker %s %s".formatted(sick, fault.logged));
    String role = fault + (controller ? ", controller and " : ", ");
    checkLongestWait(role + "follower", led.negate(), controller ? 6_000 : 1_000);
    checkLongestWait(role + "leader", led, 6_000);
  }

  @ParameterizedTest
  @EnumSource
  void a_node_with_a_hung_slow_or_full_disk_leaves_the_isr_and_writes_continue(Fault fault)
      throws Exception {
    assertWritesContinueDespite(fault, false);
  }

  @Test
  void a_controller_node_with_a_hung_disk_leaves_the_isr_and_writes_continue() throws Exception {
    assertWritesContinueDespite(Fault.HANGS, true);
  }

  @ParameterizedTest
  @EnumSource(names = {"SLOW", "FULL"})
  @EnabledIfSystemProperty(named = MEASURE, matches = "true")
  void a_controller_node_with_a_slow_or_full_disk_leaves_the_isr_and_writes_continue(Fault fault)
      throws Exception {
    assertWritesContinueDespite(fault, true);
  }

  @Test
  @EnabledIfSystemProperty(named = MEASURE, matches = "true")
  void writes_resume_within_3_s_after_space_is_freed_on_all_full_disks() throws Exception {
    write();
    Brokers.IDS.forEach(id -> cluster.faults(id).fillDisk());
    Thread.sleep(10_000);

    Brokers.IDS.forEach(id -> cluster.faults(id).heal());
    writers.forEach(Writer::resetClock);

    awaitWrites(20);
    checkLongestWait("after all disks were full", it -> true, 3_000);
  }

  @Test
  @EnabledIfSystemProperty(named = MEASURE, matches = "true")
  void the_isr_does_not_change_when_all_disks_are_equally_slow() throws Exception {
    TopicDescription before = write();
    Brokers.IDS.forEach(id -> cluster.faults(id).slowDisk(Duration.ofMillis(500)));
    Thread.sleep(15_000);
    assertMaxIsrChanges(0, "all flushes take 500 ms", before);
  }

  @Test
  @EnabledIfSystemProperty(named = MEASURE, matches = "true")
  void short_process_pauses_never_change_the_isr_and_longer_pauses_rarely_do() throws Exception {
    TopicDescription before = write();
    for (int i = 0; i < 30; i++) {
      pause(i % 3 + 1, /* millis= */ 400, /* thenRunsMillis= */ 250);
    }
    assertMaxIsrChanges(0, "30 pauses of 400 ms", before);
    for (int i = 0; i < 15; i++) {
      pause(1, /* millis= */ 900, /* thenRunsMillis= */ 600);
    }
    assertMaxIsrChanges(PARTITIONS, "15 more of 900 ms", before);
  }

  /** Stops all threads of a node, as its collector does. */
  private static void pause(int id, int millis, int thenRunsMillis) throws Exception {
    String script =
        String.format(
            Locale.ROOT,
            "kill -STOP %1$d; sleep 0.%2$03d; kill -CONT %1$d",
            cluster.process(id).pid(),
            millis);
    assertEquals(0, new ProcessBuilder("sh", "-c", script).start().waitFor());
    Thread.sleep(thenRunsMillis);
  }

  private void assertMaxIsrChanges(int most, String load, TopicDescription before) {
    int changes = epochs(awaitTopic("the topic", it -> true)) - epochs(before);
    long written = writers.stream().mapToLong(it -> it.written.get()).sum();
    System.out.printf("ISR changes, %s: %s in %s writes%n", load, changes, written);
    assertThat(changes).as(load + ": " + changes + " changes").isLessThanOrEqualTo(most);
  }

  private static int epochs(TopicDescription topic) {
    return topic.partitions().stream().mapToInt(PartitionDescription::partitionEpoch).sum();
  }
}
