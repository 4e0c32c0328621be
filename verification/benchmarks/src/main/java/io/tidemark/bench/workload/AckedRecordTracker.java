package io.tidemark.bench.workload;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.client.PartitionReader;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.util.BitSet;

/**
 * An {@link AckRecorder} for benchmarks that inject failures. It also remembers the numbers passed
 * to {@link #acknowledged}, so that {@link #readBack} can compare them with the sequence numbers in
 * the records' keys to find lost records. An {@link AckGapTracker} measures how long
 * acknowledgements were interrupted.
 */
public final class AckedRecordTracker extends AckRecorder {
  private final BitSet numbers = new BitSet();
  private final AckGapTracker gaps;

  public AckedRecordTracker(int partitions, long now) {
    super(partitions);
    this.gaps = new AckGapTracker(partitions, now);
  }

  @Override
  public void acknowledged(long number, long since, long now) {
    super.acknowledged(number, since, now);
    gaps.acknowledged((int) (number % partitions()), now);
    synchronized (numbers) {
      numbers.set(Math.toIntExact(number));
    }
  }

  public AckGapTracker gaps() {
    return gaps;
  }

  /** Reads everything: each acknowledged record must be there, once. */
  public RecordCountCheck readBack(BenchCluster cluster, String topic) throws Exception {
    BitSet seen = new BitSet();
    long duplicates = 0;
    for (int partition = 0; partition < partitions(); partition++) {
      cluster.progress().show("reading back", partition, partitions());
      PartitionReader reader = await(cluster.client().reader(topic, partition));
      long end = await(reader.latest());
      for (long next = 0; next < end; ) {
        PartitionReader.Batches response = await(reader.fetch(next));
        for (RecordBatch batch : RecordBatches.parse(response.records().duplicate())) {
          batch.validate();
          for (Record record : batch.records()) {
            duplicates += see(seen, record);
          }
          next = batch.nextOffset();
        }
      }
      reader.stop();
    }
    return new RecordCountCheck(missing(seen), duplicates);
  }

  /** Returns 1 for a record that was there before. */
  private static int see(BitSet seen, Record record) {
    int number = Math.toIntExact(record.key().getLong(record.key().position()));
    boolean again = seen.get(number);
    seen.set(number);
    return again ? 1 : 0;
  }

  /** Returns the number of acknowledged records that were not read back. */
  long missing(BitSet seen) {
    synchronized (numbers) {
      BitSet missing = (BitSet) numbers.clone();
      missing.andNot(seen);
      return missing.cardinality();
    }
  }
}
