package io.tidemark.backups;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.PartitionReader;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.jvm.Mounts;
import io.tidemark.processes.Brokers;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Serializer;
import java.io.File;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A topic five times as large as the disks of three node processes. Where the test may mount file
 * systems, each node has one of that size. Everywhere it also measures the nodes' directories.
 */
@Tag("long")
@Tag("share-backups-and-tiering")
class TieredTopicTest {
  private static final long DISK = (long) Integer.getInteger("tidemark.tiered.disk-mib", 32) << 20;
  private static final String TOPIC = "clicks";
  private static final int PARTITIONS = 2;
  private static final int RECORD = 16 << 10;
  private static final long RECORDS_EACH = 5 * DISK / RECORD / PARTITIONS;
  private static final int IN_FLIGHT_EACH = 64;
  private static final Duration TIMEOUT = Polling.TIMEOUT.plusSeconds(DISK >> 20);

  @TempDir private Path dir;
  private final byte[] random = new byte[1 << 20];
  private final List<Path> mounted = new ArrayList<>();

  @Test
  void native_and_kafka_consumers_read_every_record_of_a_tiered_topic_five_times_the_disk_size()
      throws Exception {
    new Random(1).nextBytes(random);
    List<String> options =
        List.of(
            "-Xmx512m",
            "-Dtidemark.backup.url=" + TestStore.url(dir),
            "-Dtidemark.backup.object-size=" + Math.min(16 << 20, DISK / 32),
            "-Dtidemark.storage.segment.max-size=" + Math.min(64 << 20, DISK / 32),
            "-Dtidemark.storage.write-ahead-size=1MiB",
            "-Dtidemark.replication.retention-check-interval=100ms");
    try (ForkedCluster cluster = new ForkedCluster(options).withKafkaPorts()) {
      try {
        mountDisks(cluster);
        cluster.start();
        cluster.createTopic(
            TOPIC,
            PARTITIONS,
            Map.of("remote.storage.enable", "true", "local.retention.bytes", "" + DISK / 32));

        write(cluster);

        readNatively(cluster);
        readAsKafka(cluster);
        cluster.checkNodes();
      } finally {
        for (Path disk : mounted) {
          Mounts.unmount(disk);
        }
      }
    }
  }

  private void mountDisks(ForkedCluster cluster) throws Exception {
    for (int id : Brokers.IDS) {
      Path disk = Files.createDirectories(cluster.nodes().dataDirectoryOf(id));
      if (Mounts.mount(disk, DISK)) {
        mounted.add(disk);
      }
    }
    System.out.printf("%s disks of %s MiB are mounted%n", mounted.size(), DISK >> 20);
  }

  private ByteBuffer value(int partition, long offset) {
    int at = (int) ((offset * PARTITIONS + partition) * 61 % (random.length - RECORD));
    return ByteBuffer.wrap(random, at, RECORD);
  }

  private void write(ForkedCluster cluster) throws Exception {
    Producer<ByteBuffer, ByteBuffer> producer =
        Producer.create(
            ProducerSettings.create(
                cluster.client(), Serializer.byteBuffer(), Serializer.byteBuffer()));
    for (long first = 0; first < RECORDS_EACH; first += IN_FLIGHT_EACH) {
      // A producer that is faster than the store would fill any disk.
      Polling.await("room on the disks", Polling.TIMEOUT)
          .until(() -> fullest(cluster), it -> it < DISK * 3 / 4);
      List<CompletionStage<?>> sent = new ArrayList<>();
      for (long offset = first; offset < first + IN_FLIGHT_EACH; offset++) {
        for (int i = 0; i < PARTITIONS; i++) {
          sent.add(producer.send(new ProducerRecord<>(TOPIC, i, null, value(i, offset))));
        }
      }
      for (CompletionStage<?> each : sent) {
        await(each);
      }
    }
    await(producer.close());
    assertThat(fullest(cluster)).isLessThan(DISK);
  }

  private static long fullest(ForkedCluster cluster) {
    return Brokers.IDS.stream()
        .mapToLong(id -> sizeOf(cluster.nodes().dataDirectoryOf(id).toFile()))
        .max()
        .orElseThrow();
  }

  /** A file that was just deleted counts as empty. */
  private static long sizeOf(File file) {
    File[] children = file.listFiles();
    return children == null
        ? file.length()
        : Stream.of(children).mapToLong(TieredTopicTest::sizeOf).sum();
  }

  private void check(AtomicLongArray next, int partition, long offset, ByteBuffer value) {
    assertEquals(next.getAndIncrement(partition), offset);
    assertEquals(value(partition, offset), value, () -> "offset " + offset);
  }

  private void readNatively(ForkedCluster cluster) throws Exception {
    AtomicLongArray next = new AtomicLongArray(PARTITIONS);
    for (int i = 0; i < PARTITIONS; i++) {
      PartitionReader reader = await(cluster.client().reader(TOPIC, i));
      reader
          .source(await(reader.earliest()), await(reader.latest()))
          .runForeach(it -> check(next, it.partition(), it.offset(), it.value()), cluster.system())
          .toCompletableFuture()
          .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      reader.stop();
      assertEquals(RECORDS_EACH, next.get(i));
    }
  }

  private void readAsKafka(ForkedCluster cluster) {
    AtomicLongArray next = new AtomicLongArray(PARTITIONS);
    try (KafkaConsumer<ByteBuffer, ByteBuffer> consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", cluster.bootstrap(), "auto.offset.reset", "earliest"),
            new ByteBufferDeserializer(),
            new ByteBufferDeserializer())) {
      consumer.assign(
          IntStream.range(0, PARTITIONS).mapToObj(it -> new TopicPartition(TOPIC, it)).toList());
      Polling.await("Kafka's consumer has read all", TIMEOUT)
          .pollInterval(Duration.ofMillis(1))
          .until(
              () -> {
                consumer
                    .poll(Duration.ofSeconds(1))
                    .forEach(it -> check(next, it.partition(), it.offset(), it.value()));
                return IntStream.range(0, PARTITIONS).allMatch(it -> next.get(it) == RECORDS_EACH);
              });
    }
  }
}
