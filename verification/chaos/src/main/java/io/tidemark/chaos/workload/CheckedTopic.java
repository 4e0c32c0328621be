package io.tidemark.chaos.workload;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.stream.javadsl.Sink;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerException;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.internal.cli.local.ReplicaContentComparison;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * Creates a topic for a chaos test workload, and verifies its content at the end. A {@link
 * PartitionHistory} for each partition records what was acknowledged and consumed. {@link #check}
 * compares those histories with the log, and the replicas with each other.
 *
 * <p>A record's key is its sequence number within the partition, and its value is the send time. If
 * the topic's records expire, the log cannot be read again at the end, so the records that the
 * consumer received count as its content.
 */
final class CheckedTopic {
  /** The number of partitions, which lets each node lead one. */
  static final int PARTITIONS = 3;

  /**
   * How long the final check waits for the consumer, which is longer than a group takes to replace
   * a member.
   */
  private static final long DELIVERY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Far longer than any outage, because a record that expires unread would count as lost. */
  private static final Map<String, String> EXPIRY = Map.of("retention-time", "10 m");

  private static final String EXPIRING_VALUE = "x".repeat(2_048);

  private final ProcessCluster cluster;
  private final String name;
  private final boolean isExpiring;
  private final ViolationLog historyViolations = new ViolationLog();
  private final List<PartitionHistory> histories;

  CheckedTopic(ProcessCluster cluster, String name) throws Exception {
    this(cluster, name, /* isExpiring= */ false);
  }

  CheckedTopic(ProcessCluster cluster, String name, boolean isExpiring) throws Exception {
    this.cluster = cluster;
    this.isExpiring = isExpiring;
    this.name = name;
    this.histories =
        IntStream.range(0, PARTITIONS)
            .mapToObj(it -> new PartitionHistory(name + "-" + it, historyViolations))
            .toList();
    create(cluster, name, isExpiring ? EXPIRY : Map.of());
  }

  static void create(ProcessCluster cluster, String name, Map<String, String> configs)
      throws Exception {
    await(cluster.client().createTopic(name, PARTITIONS, cluster.nodes().count(), configs));
    cluster.awaitInSync("topic " + name, name);
  }

  static ProducerSettings<String, String> producerSettings(ProcessCluster cluster) {
    return ProducerSettings.create(cluster.client(), Serializer.string(), Serializer.string());
  }

  static ConsumerSettings<String, String> consumerSettings(ProcessCluster cluster) {
    return ConsumerSettings.create(cluster.client(), Deserializer.string(), Deserializer.string());
  }

  PartitionHistory history(int partition) {
    return histories.get(partition);
  }

  ProducerRecord<String, String> newRecord(int partition, int sequenceNumber) {
    String value = isExpiring ? EXPIRING_VALUE : String.valueOf(System.nanoTime());
    return new ProducerRecord<>(name, partition, String.valueOf(sequenceNumber), value);
  }

  /**
   * Sends a partition's next record, and records its outcome in the partition's history.
   *
   * @param onAcknowledged receives the time at which the record was sent, from {@link
   *     System#nanoTime}
   */
  void sendNext(
      Producer<String, String> producer,
      int partition,
      OperationTimeline timeline,
      LongConsumer onAcknowledged) {
    long sentAtNanos = System.nanoTime();
    int sequenceNumber = history(partition).nextSequenceNumber();
    producer
        .send(newRecord(partition, sequenceNumber))
        .whenComplete(
            (metadata, failure) -> {
              if (failure == null) {
                history(partition).recordAcknowledgement(sequenceNumber, metadata.offset());
                onAcknowledged.accept(sentAtNanos);
              } else {
                timeline.recordFailure(failure);
                if (isDefinitelyNotWritten(failure)) {
                  history(partition).recordAbort(sequenceNumber);
                }
              }
            });
  }

  private static boolean isDefinitelyNotWritten(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof ProducerException it && !it.mayBeWritten();
  }

  void recordDelivery(ConsumerRecord<String, String> record) {
    history(record.partition()).recordDelivery(Integer.parseInt(record.key()), record.offset());
  }

  /**
   * Records a delivery to a consumer that is never restarted, and must therefore receive each
   * record once and in order.
   */
  void recordOrderedDelivery(ConsumerRecord<String, String> record) {
    int sequenceNumber = Integer.parseInt(record.key());
    history(record.partition()).recordOrderedDelivery(sequenceNumber, record.offset());
    if (isExpiring) {
      history(record.partition()).recordStored(sequenceNumber, record.offset());
    }
  }

  /**
   * Reads the whole topic, and reports lost, duplicated, reordered and undelivered records, as well
   * as replicas that differ. Call it after the producer has closed, while the consumer still runs.
   */
  void check(ViolationLog violations) throws Exception {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      if (!isExpiring) {
        readBack(partition);
      }
    }
    long deadlineNanos = System.nanoTime() + DELIVERY_TIMEOUT_NANOS;
    while (!histories.stream().allMatch(PartitionHistory::hasConsumerCaughtUp)
        && System.nanoTime() - deadlineNanos < 0) {
      TimeUnit.MILLISECONDS.sleep(50);
    }
    histories.forEach(PartitionHistory::check);
    violations.addAll(historyViolations);
    if (!isExpiring) {
      compareReplicas(cluster, name, violations);
    }
  }

  private void readBack(int partition) throws Exception {
    PartitionReader reader =
        await(cluster.client().reader(name, partition, IsolationLevel.READ_COMMITTED));
    await(
        reader
            .source(0, fetchEndOffset(cluster, name, partition))
            .runWith(
                Sink.foreach(
                    it -> {
                      String key = StandardCharsets.UTF_8.decode(it.key().duplicate()).toString();
                      history(partition).recordStored(Integer.parseInt(key), it.offset());
                    }),
                cluster.system()));
    reader.stop();
  }

  /**
   * Returns the sequence numbers that are stored in some partitions but not in all, which reveals a
   * transaction that was not atomic. Call {@link #check} first.
   */
  BitSet partiallyStoredSequenceNumbers() {
    BitSet partial = new BitSet();
    for (PartitionHistory one : histories) {
      for (PartitionHistory other : histories) {
        partial.or(
            PartitionHistory.difference(
                one.storedSequenceNumbers(), other.storedSequenceNumbers()));
      }
    }
    return partial;
  }

  static void compareReplicas(ProcessCluster cluster, String name, ViolationLog violations)
      throws Exception {
    TopicDescription topic = cluster.awaitInSync("checking " + name, name);
    for (int i = 0; i < PARTITIONS; i++) {
      boolean identical =
          ReplicaContentComparison.isIdentical(
              cluster.client(), topic, i, fetchEndOffset(cluster, name, i));
      violations.add(ViolationKind.DIVERGED, identical ? 0 : 1, name + "-" + i);
    }
  }

  private static long fetchEndOffset(ProcessCluster cluster, String name, int partition)
      throws Exception {
    PartitionReader reader =
        await(cluster.client().reader(name, partition, IsolationLevel.READ_UNCOMMITTED));
    long endOffset = await(reader.latest());
    reader.stop();
    return endOffset;
  }
}
