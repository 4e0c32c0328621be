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
 * <p>A record's key is its sequence number within the partition, and its value is the send time.
 */
final class CheckedTopic {
  /** The number of partitions, which lets each node lead one. */
  static final int PARTITIONS = 3;

  /** How long the final check waits for the consumer, which is longer than a group takes to replace a member. */
  private static final long DELIVERY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final ProcessCluster cluster;
  private final String name;
  private final ViolationLog found = new ViolationLog();
  private final List<PartitionHistory> histories;

  CheckedTopic(ProcessCluster cluster, String name) throws Exception {
    this.cluster = cluster;
    this.name = name;
    this.histories =
        IntStream.range(0, PARTITIONS)
            .mapToObj(it -> new PartitionHistory(name + "-" + it, found))
            .toList();
    create(cluster, name, Map.of());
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

  ProducerRecord<String, String> record(int partition, int number) {
    return new ProducerRecord<>(
        name, partition, String.valueOf(number), String.valueOf(System.nanoTime()));
  }

  /**
   * Sends a partition's next record, and records its outcome in the partition's history.
   *
   * @param onAcknowledged receives the time at which the record was sent, from {@link System#nanoTime}
   */
  void sendNext(
      Producer<String, String> producer,
      int partition,
      OperationTimeline timeline,
      LongConsumer onAcknowledged) {
    long sentAt = System.nanoTime();
    int number = history(partition).next();
    producer
        .send(record(partition, number))
        .whenComplete(
            (written, failure) -> {
              if (failure == null) {
                history(partition).acknowledged(number, written.offset());
                onAcknowledged.accept(sentAt);
              } else {
                timeline.failed(failure);
                if (isDefinite(failure)) {
                  history(partition).aborted(number);
                }
              }
            });
  }

  private static boolean isDefinite(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof ProducerException it && !it.mayBeWritten();
  }

  void delivered(ConsumerRecord<String, String> record) {
    history(record.partition()).delivered(Integer.parseInt(record.key()), record.offset());
  }

  /** Records a delivery to a consumer that is never restarted, and must therefore receive each record once and in order. */
  void deliveredOnce(ConsumerRecord<String, String> record) {
    history(record.partition()).deliveredOnce(Integer.parseInt(record.key()), record.offset());
  }

  /** Reads the whole topic, and reports lost, duplicated, reordered and undelivered records, as well as replicas that differ. Call it after the producer has closed, while the consumer still runs. */
  void check(ViolationLog findings) throws Exception {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      readBack(partition);
    }
    long until = System.nanoTime() + DELIVERY_NANOS;
    while (!histories.stream().allMatch(PartitionHistory::isDelivered)
        && System.nanoTime() - until < 0) {
      TimeUnit.MILLISECONDS.sleep(50);
    }
    histories.forEach(PartitionHistory::check);
    findings.addAll(found);
    compareReplicas(cluster, name, findings);
  }

  private void readBack(int partition) throws Exception {
    PartitionReader reader =
        await(cluster.client().reader(name, partition, IsolationLevel.READ_COMMITTED));
    await(
        reader
            .source(0, endOf(cluster, name, partition))
            .runWith(
                Sink.foreach(
                    it -> {
                      String key = StandardCharsets.UTF_8.decode(it.key().duplicate()).toString();
                      history(partition).stored(Integer.parseInt(key), it.offset());
                    }),
                cluster.system()));
    reader.stop();
  }

  /** Returns the sequence numbers that are stored in some partitions but not in all, which reveals a transaction that was not atomic. Call {@link #check} first. */
  BitSet storedInOnlySome() {
    BitSet some = new BitSet();
    for (PartitionHistory one : histories) {
      for (PartitionHistory other : histories) {
        some.or(PartitionHistory.without(one.storedNumbers(), other.storedNumbers()));
      }
    }
    return some;
  }

  static void compareReplicas(ProcessCluster cluster, String name, ViolationLog findings)
      throws Exception {
    TopicDescription topic = cluster.awaitInSync("checking " + name, name);
    for (int i = 0; i < PARTITIONS; i++) {
      boolean same =
          ReplicaContentComparison.isIdentical(cluster.client(), topic, i, endOf(cluster, name, i));
      findings.add(ViolationKind.DIVERGED, same ? 0 : 1, name + "-" + i);
    }
  }

  private static long endOf(ProcessCluster cluster, String name, int partition) throws Exception {
    PartitionReader reader = await(cluster.client().reader(name, partition));
    long end = await(reader.latest());
    reader.stop();
    return end;
  }
}
