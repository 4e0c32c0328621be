package io.tidemark.benchmark.kafka;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/**
 * Reads a prefilled topic from beginning to end, repeatedly, with one Kafka consumer. It provides
 * Kafka's side of the read throughput comparison with Tidemark.
 */
final class KafkaBacklogReader {
  /** Faster with small records than the default of 500. */
  private static final int POLLED_RECORDS = 10_000;

  /** The same pause as Tidemark's committer makes. */
  private static final long BETWEEN_COMMITS_NANOS = Duration.ofMillis(20).toNanos();

  private final KafkaConsumer<ByteBuffer, ByteBuffer> consumer;
  private final List<TopicPartition> partitions;
  private final boolean commits;
  private boolean isCommitting;
  private int committed;
  private int failed;
  private long lastCommit = System.nanoTime();

  /**
   * @param commits whether it commits its position, with one commit in flight at a time
   */
  KafkaBacklogReader(String servers, List<TopicPartition> partitions, boolean commits) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", servers);
    settings.put("enable.auto.commit", false);
    settings.put("max.poll.records", POLLED_RECORDS);
    if (commits) {
      settings.put("group.id", "read");
    }
    this.consumer =
        new KafkaConsumer<>(settings, new ByteBufferDeserializer(), new ByteBufferDeserializer());
    this.partitions = partitions;
    this.commits = commits;
  }

  /** Reads until the thread is interrupted, and then closes the consumer. */
  void read(long records, Runnable read) {
    try (consumer) {
      consumer.assign(partitions);
      while (!Thread.currentThread().isInterrupted()) {
        readOnce(records, read);
      }
      // Clear the interrupt flag, or the consumer cannot close its connections gracefully.
      Thread.interrupted();
    }
    if (commits) {
      System.err.printf("Kafka's consumer: %s commits succeeded, %s failed%n", committed, failed);
    }
    if (commits && committed <= failed) {
      throw new IllegalStateException("too few of Kafka's commits succeeded; the run is invalid");
    }
  }

  private void readOnce(long records, Runnable read) {
    consumer.seekToBeginning(partitions);
    try {
      for (long left = records; left > 0; ) {
        ConsumerRecords<ByteBuffer, ByteBuffer> polled = consumer.poll(Duration.ofSeconds(1));
        polled.forEach(record -> read.run());
        left -= polled.count();
        commitIfDue();
      }
    } catch (InterruptException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void commitIfDue() {
    if (commits && !isCommitting && System.nanoTime() - lastCommit >= BETWEEN_COMMITS_NANOS) {
      isCommitting = true;
      lastCommit = System.nanoTime();
      consumer.commitAsync(this::commitEnded);
    }
  }

  /** The first commits may fail, because the brokers still create their topic for offsets. */
  private void commitEnded(Map<TopicPartition, OffsetAndMetadata> offsets, Exception failure) {
    isCommitting = false;
    if (failure == null) {
      committed++;
    } else {
      failed++;
    }
  }
}
