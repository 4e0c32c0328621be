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
  private final List<RecordBatch> all;
  private final List<RecordBatch> visible;

  /** The indexes of the next batch in both lists. */
  private int nextOfAll;

  private int nextVisible;
  private RecordReader reader;
  private int leaderEpoch;

  /** The offset after the current batch. */
  private long batchEnd;

  /** The offset after the hidden batches that follow it. */
  private long hiddenEnd;

  /** Null until {@link #hasNext} has found it. */
  private ConsumerRecord<ByteBuffer, ByteBuffer> next;

  /**
   * Checks the checksums of all batches. Records before {@code from}, and from {@code until} on,
   * are left out.
   */
  FetchedRecords(String topic, int partition, FetchResponse response, long from, long until) {
    this.all = RecordBatches.list(response.records());
    all.forEach(RecordBatch::validate);
    this.topic = topic;
    this.partition = partition;
    this.from = from;
    this.until = Math.min(until, response.highWatermark());
    this.visible = AbortedRecords.drop(all, response.abortedTransactions());
  }

  @Override
  public boolean hasNext() {
    while (next == null) {
      if (reader != null && reader.next()) {
        next = inRange(reader.record());
      } else if (nextVisible < visible.size()) {
        openNextBatch();
      } else {
        return false;
      }
    }
    return true;
  }

  private void openNextBatch() {
    RecordBatch batch = visible.get(nextVisible++);
    RecordBatch following = nextVisible < visible.size() ? visible.get(nextVisible) : null;
    reader = batch.reader();
    leaderEpoch = batch.leaderEpoch();
    batchEnd = batch.nextOffset();
    for (; nextOfAll < all.size() && all.get(nextOfAll) != following; nextOfAll++) {
      // A position is stored with its record's epoch. Beyond that epoch it would look truncated.
      if (all.get(nextOfAll).leaderEpoch() == leaderEpoch) {
        hiddenEnd = Math.min(until, all.get(nextOfAll).nextOffset());
      }
    }
  }

  private ConsumerRecord<ByteBuffer, ByteBuffer> inRange(Record record) {
    long after = record.offset() + 1;
    return record.offset() < from || record.offset() >= until
        ? null
        : new ConsumerRecord<>(
            topic,
            partition,
            record.offset(),
            after == batchEnd ? hiddenEnd : after,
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
