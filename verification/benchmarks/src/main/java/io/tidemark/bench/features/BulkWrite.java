package io.tidemark.bench.features;

import static io.tidemark.bench.features.fixture.Checks.expect;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.stream.javadsl.Source;
import io.tidemark.bench.features.fixture.EmbeddedNodes;
import io.tidemark.bench.features.fixture.Records;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.Producer;

/**
 * A new producer writes many records to one partition, either from a stream or with {@code send}.
 * One operation is one record, including its replication.
 */
final class BulkWrite implements Feature {
  private interface Writer {
    void writeTo(String topic) throws Exception;
  }

  private final EmbeddedNodes nodes;
  private final int records;
  private final Writer writer;
  private final String topic;
  private final PartitionReader reader;

  private BulkWrite(EmbeddedNodes nodes, int records, Writer writer) throws Exception {
    this.nodes = nodes;
    this.records = records;
    this.writer = writer;
    this.topic = nodes.createPartitionLedBySecondNode().topic();
    this.reader = await(nodes.client().reader(topic, 0));
  }

  static Feature withSink(EmbeddedNodes nodes, int records) throws Exception {
    var sink = Producer.plainSink(Records.producerSettings(nodes.first()));
    return new BulkWrite(
        nodes,
        records,
        topic ->
            await(
                Source.range(0, records - 1)
                    .map(offset -> Records.create(topic, 0, offset))
                    .runWith(sink, nodes.first())));
  }

  static Feature withSend(EmbeddedNodes nodes, int records) throws Exception {
    return new BulkWrite(nodes, records, topic -> Records.send(nodes.first(), topic, records));
  }

  @Override
  public double measure(Metric metric) throws Exception {
    long start = await(reader.latest());
    double cost = metric.per(records, () -> writer.writeTo(topic));
    expect("the number of stored records", records, await(reader.latest()) - start);
    return cost;
  }

  @Override
  public void cleanUp() throws Exception {
    await(reader.stop());
    nodes.deleteTopic(topic);
  }
}
