package io.tidemark.bench.features;

import static io.tidemark.bench.features.fixture.Checks.expect;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.features.fixture.EmbeddedNodes;
import io.tidemark.bench.features.fixture.ReadingActor;
import io.tidemark.bench.features.fixture.Records;
import io.tidemark.client.StartPosition;
import io.tidemark.client.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Actors wait for records on a partition each. One operation is a second, from whose cost that of
 * the same cluster without the actors is subtracted. Afterwards, each actor must get a new record.
 */
final class IdleActors implements Feature {
  private static final int MAX_PARTITIONS_OF_TOPIC = 1_000;
  private static final Duration SETTLING = Duration.ofSeconds(2);
  private static final int BACKGROUND_SECONDS = 3;
  private static final int IDLE_SECONDS = 10;

  private final EmbeddedNodes nodes;
  private final int actors;

  IdleActors(EmbeddedNodes nodes, int actors) {
    this.nodes = nodes;
    this.actors = actors;
  }

  @Override
  public double measure(Metric metric) throws Exception {
    int partitions = Math.min(actors, MAX_PARTITIONS_OF_TOPIC);
    // Followers would triple the time to create the topic, and consumers do not involve them.
    String topic = nodes.createTopic(partitions, /* replicas= */ 1);
    Records.sendToEachPartition(nodes.producer(), topic, partitions, 0);
    double before = perSecond(metric, BACKGROUND_SECONDS);

    List<ReadingActor> readers = new ArrayList<>();
    for (int i = 0; i < actors; i++) {
      var partition = new TopicPartition(topic, i % partitions);
      ReadingActor reader = new ReadingActor(partition, StartPosition.BEGINNING, 2);
      nodes.spawn(reader.behaviorOn(nodes.first()));
      readers.add(reader);
    }
    for (ReadingActor reader : readers) {
      expect("the offset at CaughtUp", 1, await(reader.caughtUp()));
    }
    double idle = perSecond(metric, IDLE_SECONDS);

    Records.sendToEachPartition(nodes.producer(), topic, partitions, 1);
    for (ReadingActor reader : readers) {
      await(reader.finished());
    }
    double after = perSecond(metric, BACKGROUND_SECONDS);
    nodes.deleteTopic(topic);
    return Math.max(0, idle - (before + after) / 2);
  }

  private static double perSecond(Metric metric, int seconds) throws Exception {
    Thread.sleep(SETTLING);
    return metric.per(seconds, () -> Thread.sleep(Duration.ofSeconds(seconds)));
  }
}
