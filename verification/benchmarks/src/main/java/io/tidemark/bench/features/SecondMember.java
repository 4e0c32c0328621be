package io.tidemark.bench.features;

import static io.tidemark.bench.features.fixture.Checks.expectEqual;
import static io.tidemark.bench.features.fixture.Checks.take;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.stream.javadsl.Sink;
import io.tidemark.bench.features.fixture.EmbeddedNodes;
import io.tidemark.bench.features.fixture.Records;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerEvent;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * A second member joins a consumer group, gets half of the partitions, and leaves again. One
 * operation is one of these two rebalances, until the partitions have their new owner.
 */
final class SecondMember implements Feature {
  private final EmbeddedNodes nodes;
  private final String topic;
  private final int half;
  private final BlockingQueue<TopicPartition> assignedToFirst = new LinkedBlockingQueue<>();
  private final Consumer.Control first;

  SecondMember(EmbeddedNodes nodes, int partitions) throws Exception {
    this.nodes = nodes;
    // With an odd number, either member could get the larger share.
    this.half = partitions / 2;
    this.topic = nodes.createTopic(2 * half);
    this.first = join(assignedToFirst);
    takeDistinct(assignedToFirst, 2 * half);
  }

  @Override
  public double measure(Metric metric) throws Exception {
    return metric.per(
        2,
        () -> {
          BlockingQueue<TopicPartition> assignedToSecond = new LinkedBlockingQueue<>();
          Consumer.Control second = join(assignedToSecond);
          Set<TopicPartition> moved = takeDistinct(assignedToSecond, half);
          await(second.shutdown());
          expectEqual("the returned partitions", moved, takeDistinct(assignedToFirst, half));
        });
  }

  private Consumer.Control join(BlockingQueue<TopicPartition> assigned) {
    var settings =
        Records.consumerSettings(nodes.first())
            .withGroupId(topic)
            .withListener(
                event -> {
                  if (event instanceof ConsumerEvent.Assigned) {
                    assigned.add(event.partition());
                  }
                });
    return Consumer.plainSource(settings, Subscriptions.topics(topic))
        .to(Sink.ignore())
        .run(nodes.first());
  }

  private static Set<TopicPartition> takeDistinct(BlockingQueue<TopicPartition> assigned, int count)
      throws InterruptedException {
    Set<TopicPartition> partitions = new HashSet<>();
    while (partitions.size() < count) {
      partitions.add(take("an assigned partition", assigned));
    }
    return partitions;
  }

  @Override
  public void cleanUp() throws Exception {
    await(first.shutdown());
    nodes.deleteTopic(topic);
  }
}
