package io.tidemark.bench.overload;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.DurationOptions;
import io.tidemark.bench.harness.LeaderPlacement;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.workload.InFlightLimit;
import io.tidemark.bench.workload.RecordCountCheck;
import io.tidemark.bench.workload.RecordWriter;
import io.tidemark.bench.workload.SendSchedule;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.Acks;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Offers a topic more records than it can store while one follower is frozen, for {@code bench
 * overload --target topics}. One node leads all partitions, so that everything which waits for the
 * frozen follower has to fit into that node's small heap.
 */
final class TopicOverload {
  /** The nodes' JVM options. Retention runs often, because a minute's records could fill a disk. */
  static final List<String> SETTINGS =
      Stream.concat(
              LeaderPlacement.SETTINGS.stream(),
              Stream.of(
                  "-Xms512m", "-Xmx512m", "-Dtidemark.replication.retention-check-interval=1s"))
          .toList();

  private static final String TOPIC = "overload";
  private static final int PARTITIONS = 12;
  private static final int PRODUCERS = 8;
  private static final long BYTES_IN_FLIGHT_PER_PRODUCER = 24 << 20;
  private static final long MAX_RECOVERY_MS = 5_000;

  /** Large records let a client that shares the nodes' CPUs offer ten times the capacity. */
  private static final int RECORD_BYTES = 60_000;

  private final BenchCluster bench;
  private final DurationOptions time;
  private final AckRecorder tally = new AckRecorder(PARTITIONS);

  TopicOverload(BenchCluster bench, DurationOptions time) {
    this.bench = bench;
    this.time = time;
  }

  /** Measures the capacity, and then offers each of these multiples of it. */
  RunResults measure(List<Integer> factors) throws Exception {
    bench.createTopic(TOPIC, PARTITIONS, Map.of("retention-bytes", String.valueOf(16 << 20)));
    double capacity = measureCapacity();
    RunResults figures =
        new RunResults().add("capacity", "capacity, MB/s", capacity * RECORD_BYTES / 1e6, 0);
    for (int factor : factors) {
      overload(factor, capacity, figures);
    }
    RecordCountCheck.of(bench, TOPIC, tally).addTo(figures, Acks.ALL, tally);
    return figures;
  }

  /** Returns the records a second in a closed loop, after the warmup. */
  private double measureCapacity() throws Exception {
    List<RecordWriter> writers = startWriters(connectProducers(), SendSchedule::closedLoop);
    pause(time.warmup());
    long before = tally.acknowledged();
    int seconds = Math.max(1, time.warmup() / 2);
    pause(seconds);
    double capacity = (double) (tally.acknowledged() - before) / seconds;
    awaitWhileNodesRun(stop(writers));
    if (capacity == 0) {
      throw new IllegalStateException(
          "no record was acknowledged without overload; raise --warmup");
    }
    return capacity;
  }

  private void overload(int factor, double capacity, RunResults figures) throws Exception {
    TopicDescription topic = new LeaderPlacement(bench, TOPIC).arrange(LeaderPlacement::other);
    int leader = topic.partitions().getFirst().leader();
    int follower =
        BenchCluster.IDS.stream()
            .filter(it -> it != leader && it != topic.controllerId())
            .findFirst()
            .orElseThrow();
    bench
        .progress()
        .printMessage("%s times the capacity, with node %s frozen".formatted(factor, follower));
    List<Producer<ByteBuffer, ByteBuffer>> producers = connectProducers();
    bench.nodes().pause(follower);
    LongAdder offered = new LongAdder();
    long before = tally.acknowledged();
    List<RecordWriter> writers =
        startWriters(
            producers,
            inFlight -> droppingExcess(inFlight, factor * capacity / PRODUCERS, offered));
    pause(time.seconds());
    double percent = 100 * (tally.acknowledged() - before) / (capacity * time.seconds());
    double offeredFactor = offered.sum() / (capacity * time.seconds());

    CompletableFuture<Void> drained = stop(writers);
    long endedNanos = System.nanoTime();
    // A new producer's records compete with those that the load has left behind.
    Producer<ByteBuffer, ByteBuffer> latecomer = newProducer();
    writeToEachPartition(latecomer);
    double recoveryMs = (System.nanoTime() - endedNanos) / 1e6;
    await(latecomer.close());
    awaitWhileNodesRun(drained);
    bench.nodes().resume(follower);
    bench.processes().awaitInSync("follower in sync", TOPIC);

    String key = "topics" + factor;
    String where = "at %s times the capacity: ".formatted(factor);
    figures
        .add(key + "Offered", "offered, times the capacity", offeredFactor, 1)
        .add(key + "Written", "  acknowledged, % of capacity", percent, 0)
        .add(key + "RecoveryMs", "  new writes acknowledged after, ms", recoveryMs, 0)
        .faultIf(offeredFactor < 0.9 * factor, where + "the client is too slow")
        .faultIf(recoveryMs > MAX_RECOVERY_MS, where + "writes do not flow 5 s after the load");
  }

  /** Offers records at a fixed rate, and drops those for which the producer has no room. */
  private static SendSchedule droppingExcess(
      InFlightLimit inFlight, double perSecond, LongAdder offered) {
    SendSchedule schedule = SendSchedule.atRate(inFlight, perSecond, System.nanoTime());
    AtomicLong next = new AtomicLong();
    return number -> {
      long since;
      do {
        since = schedule.await(next.getAndIncrement());
        offered.increment();
      } while (since == SendSchedule.SKIPPED);
      return since;
    };
  }

  /** Lets each producer find the leaders, because until then it may use little of its buffer. */
  private List<Producer<ByteBuffer, ByteBuffer>> connectProducers() throws Exception {
    var producers = Stream.generate(this::newProducer).limit(PRODUCERS).toList();
    for (var producer : producers) {
      writeToEachPartition(producer);
    }
    return producers;
  }

  private List<RecordWriter> startWriters(
      List<Producer<ByteBuffer, ByteBuffer>> producers,
      Function<InFlightLimit, SendSchedule> scheduleOf) {
    List<RecordWriter> writers = new ArrayList<>();
    for (var producer : producers) {
      var inFlight = new InFlightLimit(BYTES_IN_FLIGHT_PER_PRODUCER, RECORD_BYTES);
      var target = new RecordWriter.Target(producer, TOPIC, RECORD_BYTES, /* commitNanos= */ 0);
      writers.add(
          new RecordWriter(
              target, tally, inFlight, scheduleOf.apply(inFlight), RecordWriter.Key.NONE));
    }
    return writers;
  }

  private Producer<ByteBuffer, ByteBuffer> newProducer() {
    // The load never changes a buffer that it has sent.
    Serializer<ByteBuffer> shared = (topic, data) -> data;
    return Producer.create(
        ProducerSettings.create(bench.client(), shared, shared)
            .withBufferMemory(4 * BYTES_IN_FLIGHT_PER_PRODUCER));
  }

  private static CompletableFuture<Void> stop(List<RecordWriter> writers) {
    return CompletableFuture.allOf(
        writers.stream().map(RecordWriter::stop).toArray(CompletableFuture<?>[]::new));
  }

  private void writeToEachPartition(Producer<ByteBuffer, ByteBuffer> producer) throws Exception {
    long sinceNanos = System.nanoTime();
    var writes =
        IntStream.range(0, PARTITIONS)
            .mapToObj(
                partition ->
                    producer
                        .send(new ProducerRecord<>(TOPIC, partition, null, ByteBuffer.allocate(1)))
                        .thenRun(() -> tally.acknowledged(partition, sinceNanos, System.nanoTime()))
                        .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    awaitWhileNodesRun(CompletableFuture.allOf(writes));
  }

  /** Waits for writes, which the producer's delivery timeout ends. Fails if a node exits. */
  private void awaitWhileNodesRun(CompletableFuture<Void> writes) throws Exception {
    while (!writes.isDone()) {
      bench.pauseUntil(System.nanoTime() + MILLISECONDS.toNanos(10));
    }
    await(writes);
  }

  private void pause(int seconds) throws InterruptedException {
    bench.pauseUntil(System.nanoTime() + SECONDS.toNanos(seconds));
  }
}
