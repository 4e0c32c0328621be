package io.tidemark.bench.budget;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.stream.javadsl.Sink;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.serialization.Deserializer;

/**
 * The workload {@code backlog} of the performance regression check {@code bench budget}, which
 * counts the cost of consuming a record from the log files. It fills one partition and reads it
 * several times, each time with a new consumer.
 */
final class BacklogReadWorkload implements BudgetWorkload {
  private static final int PASSES = 4;

  private ProcessCluster cluster;
  private long records;

  @Override
  public String name() {
    return "backlog";
  }

  @Override
  public void prepare(ProcessCluster started) throws Exception {
    cluster = started;
    ProduceWorkload writes = ProduceWorkload.batches(name());
    writes.prepare(cluster);
    records = writes.run();
  }

  @Override
  public long run() throws Exception {
    var settings =
        ConsumerSettings.create(
            cluster.client(), Deserializer.byteBuffer(), Deserializer.byteBuffer());
    for (int pass = 0; pass < PASSES; pass++) {
      await(
          Consumer.plainSource(
                  settings, Subscriptions.assignmentFromEarliest(new TopicPartition(name(), 0)))
              .take(records)
              .runWith(Sink.ignore(), cluster.system()));
    }
    return PASSES * records;
  }
}
