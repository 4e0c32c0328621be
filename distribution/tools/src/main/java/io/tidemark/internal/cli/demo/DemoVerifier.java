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
      long endOffset = await(reader.latest());
      compareWithLedger(partition, reader, endOffset);
      reader.stop();
      compareReplicas(partition, endOffset);
    }
  }

  /**
   * Reads a partition, and counts the records that are lost, duplicated, reordered or were never
   * sent.
   */
  private void compareWithLedger(int partition, PartitionReader reader, long endOffset)
      throws Exception {
    BitSet expected = ledger.acknowledgedIn(partition);
    BitSet seen = new BitSet();
    long lastSequenceNr = -1;
    for (long nextOffset = 0; nextOffset < endOffset; ) {
      PartitionReader.Batches response = await(reader.fetch(nextOffset));
      for (RecordBatch batch : RecordBatches.parse(response.records().duplicate())) {
        batch.validate();
        for (Record record : batch.records()) {
          long sequenceNr =
              record.key() == null ? -1 : record.key().getLong(record.key().position());
          byte[] value = new byte[record.requireValue().remaining()];
          record.requireValue().duplicate().get(value);
          if (!ledger.wasSent(sequenceNr, partition, value)) {
            neverSent++;
          } else if (seen.get((int) sequenceNr)) {
            duplicated++;
          } else {
            read++;
            seen.set((int) sequenceNr);
            if (sequenceNr < lastSequenceNr) {
              reordered++;
            }
            lastSequenceNr = sequenceNr;
          }
        }
        nextOffset = batch.nextOffset();
      }
    }
    expected.andNot(seen);
    lost += expected.cardinality();
  }

  /**
   * Checks that a partition's replicas are identical, and adds up the records that they have
   * truncated.
   */
  private void compareReplicas(int partition, long endOffset) throws Exception {
    for (int broker : topic.partitions().get(partition).replicas()) {
      ReplicaDescription replica = await(client.admin().describeReplica(topic, partition, broker));
      truncated += replica.truncatedRecords();
    }
    identical &= ReplicaContentComparison.isIdentical(client, topic, partition, endOffset);
  }

  static ByteBuffer keyOf(int sequenceNr) {
    return ByteBuffer.allocate(Long.BYTES).putLong(0, sequenceNr);
  }

  long readCount() {
    return read;
  }

  /** Returns the number of acknowledged records that are missing from the topic. */
  long lostCount() {
    return lost;
  }

  long duplicatedCount() {
    return duplicated;
  }

  long reorderedCount() {
    return reordered;
  }

  /** Returns the number of records that were read but match no record that was sent. */
  long neverSentCount() {
    return neverSent;
  }

  long truncatedCount() {
    return truncated;
  }

  boolean replicasIdentical() {
    return identical;
  }
}
