package io.tidemark.chaos.workload;

import static io.tidemark.chaos.workload.CheckedTopic.PARTITIONS;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.stream.javadsl.Sink;
import io.tidemark.bench.workload.RepeatingTask;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.internal.cli.local.ProcessCluster;
import java.time.Duration;
import java.util.stream.IntStream;

/**
 * The chaos test's workload for Tidemark's own idempotent producer and consumer. The consumer is
 * never restarted, so it must receive every record exactly once and in order. The reported latency
 * is the time until a record is acknowledged.
 *
 * <p>The workload {@code retention} does the same with larger records that expire, so that a long
 * run shows whether retention keeps freeing disk space during faults.
 */
final class NativeClientWorkload implements ChaosWorkload {
  private final String name;
  private final boolean isExpiring;
  private CheckedTopic topic;
  private Producer<String, String> producer;
  private RepeatingTask writer;
  private Consumer.DrainingControl<?> reader;

  NativeClientWorkload(String name, boolean isExpiring) {
    this.name = name;
    this.isExpiring = isExpiring;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public boolean needsOnlyCore() {
    return true;
  }

  @Override
  public void start(ProcessCluster cluster, OperationTimeline timeline) throws Exception {
    topic = new CheckedTopic(cluster, name, isExpiring);
    producer = Producer.create(CheckedTopic.producerSettings(cluster));
    writer = new RepeatingTask(name(), Duration.ofMillis(40), () -> write(timeline));
    TopicPartition[] partitions =
        IntStream.range(0, PARTITIONS)
            .mapToObj(it -> new TopicPartition(name(), it))
            .toArray(TopicPartition[]::new);
    reader =
        Consumer.plainSource(
                CheckedTopic.consumerSettings(cluster),
                Subscriptions.assignmentFromEarliest(partitions))
            .toMat(Sink.foreach(topic::recordOrderedDelivery), Consumer::createDrainingControl)
            .run(cluster.system());
  }

  private synchronized void write(OperationTimeline timeline) {
    IntStream.range(0, PARTITIONS)
        .forEach(
            it ->
                topic.sendNext(
                    producer, it, timeline, sentAt -> timeline.recordSuccess(it, sentAt)));
  }

  /**
   * Fakes the acknowledgement of an unwritten record, writes one record twice and swaps two, so
   * that the check must report a loss, a duplicate and a reordering.
   */
  @Override
  public synchronized void plantViolations() throws Exception {
    topic.history(0).recordAcknowledgement(topic.history(0).nextSequenceNumber(), 0);
    int first = topic.history(1).nextSequenceNumber();
    int second = topic.history(1).nextSequenceNumber();
    for (int sequenceNumber : new int[] {second, first, first}) {
      await(producer.send(topic.newRecord(1, sequenceNumber)));
    }
  }

  @Override
  public void stopAndCheck(ViolationLog violations) throws Exception {
    writer.stop();
    await(producer.close());
    topic.check(violations);
    await(reader.drainAndShutdown());
  }
}
