package io.tidemark.client;

import io.tidemark.protocol.AbortedRecords;
import io.tidemark.protocol.FetchResponse;
import io.tidemark.record.Record;
import io.tidemark.record.RecordBatch;
import io.tidemark.record.RecordBatches;
import io.tidemark.record.RecordReader;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * The records of one fetch, without markers and aborted records. They are decoded on demand, which
 * saves memory while they wait. For one thread at a time.
 */
final class FetchedRecords implements Iterator<ConsumerRecord<ByteBuffer, ByteBuffer>> {
  private final String topic;
  private final int partition;
  private final long from;
  private final long until;
  private final Iterator<RecordBatch> batches;
  private RecordReader reader;
  private int leaderEpoch;

  /** Null until {@link #hasNext} has found it. */
  private ConsumerRecord<ByteBuffer, ByteBuffer> next;

  /**
   * Checks the checksums of all batches. Records before {@code from}, and from {@code until} on,
   * are left out.
   */
  FetchedRecords(String topic, int partition, FetchResponse response, long from, long until) {
    List<RecordBatch> all = RecordBatches.list(response.records());
    all.forEach(RecordBatch::validate);
    this.topic = topic;
    this.partition = partition;
    this.from = from;
    this.until = Math.min(until, response.highWatermark());
    this.batches = AbortedRecords.drop(all, response.abortedTransactions()).iterator();
  }

  @Override
  public boolean hasNext() {
    while (next == null) {
      if (reader != null && reader.next()) {
        next = visible(reader.record());
      } else if (batches.hasNext()) {
        RecordBatch batch = batches.next();
        reader = batch.reader();
        leaderEpoch = batch.leaderEpoch();
      } else {
        return false;
      }
    }
    return true;
  }

  private ConsumerRecord<ByteBuffer, ByteBuffer> visible(Record record) {
    return record.offset() < from || record.offset() >= until
        ? null
        : new ConsumerRecord<>(
            topic,
            partition,
            record.offset(),
            leaderEpoch,
            record.timestamp(),
            record.key(),
            record.value(),
            record.headers());
  }

  @Override
  public ConsumerRecord<ByteBuffer, ByteBuffer> next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    ConsumerRecord<ByteBuffer, ByteBuffer> taken = next;
    next = null;
    return taken;
  }
}
