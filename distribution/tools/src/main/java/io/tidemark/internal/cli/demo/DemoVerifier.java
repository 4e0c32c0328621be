package io.tidemark.internal.cli.demo;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.client.PartitionReader;
import io.tidemark.client.ReplicaDescription;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.cli.local.ReplicaContentComparison;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.BitSet;

/**
 * Performs the final check of {@code tidemark demo}. It reads the whole topic, and compares it with
 * the sent records in {@link DemoLedger} to count lost, duplicated and reordered records. It also
 * checks that the replicas of each partition are identical.
 */
final class DemoVerifier {
  private final TidemarkClient client;
  private final TopicDescription topic;
  private final DemoLedger ledger;
  private long read;
  private long lost;
  private long duplicated;
  private long reordered;
  private long neverSent;
  private long truncated;
  private boolean identical = true;

  DemoVerifier(TidemarkClient client, TopicDescription topic, DemoLedger ledger) {
    this.client = client;
    this.topic = topic;
    this.ledger = ledger;
  }

  /** Verifies every partition. The other methods then return the findings. */
  void run(ProgressBar progress) throws Exception {
    for (int partition = 0; partition < topic.partitions().size(); partition++) {
      progress.show("reading back", partition, topic.partitions().size());
      PartitionReader reader = await(client.reader(topic.topic(), partition));
      long end = await(reader.latest());
      compare(partition, reader, end);
      reader.stop();
      compareReplicas(partition, end);
    }
  }

  /** Reads a partition, and counts the records that are lost, duplicated, reordered or were never sent. */
  private void compare(int partition, PartitionReader reader, long end) throws Exception {
    BitSet expected = ledger.acknowledgedOf(partition);
    BitSet seen = new BitSet();
    long last = -1;
    for (long next = 0; next < end; ) {
      PartitionReader.Batches response = await(reader.fetch(next));
      for (RecordBatch batch : RecordBatches.list(response.records().duplicate())) {
        batch.validate();
        for (Record record : batch.records()) {
          long number = record.key() == null ? -1 : record.key().getLong(record.key().position());
          byte[] value = new byte[record.requireValue().remaining()];
          record.requireValue().duplicate().get(value);
          if (!ledger.isRecord(number, partition, value)) {
            neverSent++;
          } else if (seen.get((int) number)) {
            duplicated++;
          } else {
            read++;
            seen.set((int) number);
            if (number < last) { reordered++; }
            last = number;
          }
        }
        next = batch.nextOffset();
      }
    }
    expected.andNot(seen);
    lost += expected.cardinality();
  }

  /** Checks that a partition's replicas are identical, and adds up the records that they have truncated. */
  private void compareReplicas(int partition, long end) throws Exception {
    for (int broker : topic.partitions().get(partition).replicas()) {
      ReplicaDescription replica = await(client.admin().describeReplica(topic, partition, broker));
      truncated += replica.truncatedRecords();
    }
    identical &= ReplicaContentComparison.isIdentical(client, topic, partition, end);
  }

  static ByteBuffer keyOf(int record) {
    return ByteBuffer.allocate(Long.BYTES).putLong(0, record);
  }

  long read() {
    return read;
  }

  /** Returns the number of acknowledged records that are missing from the topic. */
  long lost() {
    return lost;
  }

  long duplicated() {
    return duplicated;
  }

  long reordered() {
    return reordered;
  }

  /** Returns the number of records that were read but match no record that was sent. */
  long neverSent() {
    return neverSent;
  }

  long truncated() {
    return truncated;
  }

  boolean replicasIdentical() {
    return identical;
  }
}
