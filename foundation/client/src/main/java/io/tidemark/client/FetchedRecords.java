package io.tidemark.client;

import io.tidemark.common.Header;
import static java.util.Objects.requireNonNull;

import io.tidemark.client.internal.KeyValueSerialization;
import io.tidemark.client.internal.core.consumer.CompactionGapHeader;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.AbortedTransactionFilter;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.RecordPart;
import io.tidemark.serialization.SerializationException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the records of one fetch response, skipping transaction markers and the
 * transactions that the response lists as aborted. Records are decoded on demand, so prefetched
 * data stays in its compact batch format. This class is not thread-safe.
 */
final class FetchedRecords implements Iterator<ConsumerRecord<ByteBuffer, ByteBuffer>> {
  private final String topic;
  private final UUID topicId;
  private final int partition;
  private final long from;
  private final long until;
  private final List<RecordBatch> all;
  private final List<RecordBatch> visible;

  /** The index of the next batch in {@link #all}. */
  private int nextOfAll;

  /** The index of the next batch in {@link #visible}. */
  private int nextVisible;
  private @Nullable RecordReader reader;
  private int leaderEpoch;

  /**
   * The offset at which to resume after the current batch. It skips directly following batches of
   * the same leader epoch that have no visible records.
   */
  private long hiddenEnd;

  /** Whether the reader is positioned at a record that the caller has not consumed yet. */
  private boolean isAtRecord;

  /**
   * The offset that follows the last consumed record, carried over from earlier fetches. Null if
   * compaction gaps are not marked.
   */
  private @Nullable AtomicLong expected;

  /** Creates an iterator over the response's records from offset {@code from} up to, but excluding, {@code until}. It verifies the checksums of all batches first. */
  FetchedRecords(
      String topic, UUID topicId, int partition, FetchResponse response, long from, long until) {
    this.all = RecordBatches.list(response.records());
    all.forEach(RecordBatch::validate);
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
    this.from = from;
    this.until = Math.min(until, response.highWatermark());
    this.visible =
        AbortedTransactionFilter.drop(all, response.abortedTransactions()).stream()
            .filter(batch -> batch.recordCount() > 0)
            .toList();
  }

  /**
   * Enables the {@link CompactionGapHeader} on records next to a gap, if this is a state machine
   * topic.
   */
  FetchedRecords markingGaps(AtomicLong ofReader) {
    expected = TopicName.isOfMachines(topic) ? ofReader : null;
    return this;
  }

  @Override
  public boolean hasNext() {
    while (!isAtRecord) {
      if (reader != null && reader.next()) {
        isAtRecord = reader.offset() >= from && reader.offset() < until;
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
    for (; nextOfAll < all.size() && all.get(nextOfAll) != following; nextOfAll++) {
      // Do not skip into a later leader epoch. That offset, combined with this record's epoch,
      // would look like a log truncation.
      if (all.get(nextOfAll).leaderEpoch() == leaderEpoch) {
        hiddenEnd = Math.min(until, all.get(nextOfAll).nextOffset());
      }
    }
  }

  /**
   * Deserializes the record that {@link #hasNext} has found, without consuming it. Call {@link #skip} to move on.
   *
   * @throws SerializationException when a deserializer fails
   */
  <K, V> ConsumerRecord<K, V> peek(Deserializer<K> keys, Deserializer<V> values) {
    RecordReader current = currentReader();
    long offset = current.offset();
    long next = nextOffset(current);
    return new ConsumerRecord<>(
        topic,
        partition,
        offset,
        next,
        leaderEpoch,
        current.timestamp(),
        KeyValueSerialization.deserialize(
            RecordPart.KEY, keys, topic, partition, offset, current.key()),
        KeyValueSerialization.deserialize(
            RecordPart.VALUE, values, topic, partition, offset, current.value()),
        headersOf(current, next), topicId); }

/** Returns the current record's headers, plus a gap header if compaction has removed adjacent records and gaps are being marked. */
private List<Header> headersOf(RecordReader current, long nextOffset) {
if (expected != null && nextOffset - expected.get() > 1) { return CompactionGapHeader.addTo(current.headers(), partition, expected.get(), nextOffset); }
return current.headers(); }

  private RecordReader currentReader() { if (reader == null) { throw new IllegalStateException("hasNext must find a record before it is read"); } return reader; }

private long nextOffset(RecordReader current) {
    return current.isAtLast() ? hiddenEnd : current.offset() + 1;
  }

  /** Consumes the record that {@link #hasNext} has found. */
  void skip() {
    if (expected != null) {
      expected.set(nextOffset(currentReader()));
    }
    isAtRecord = false;
  }

  @Override
  public ConsumerRecord<ByteBuffer, ByteBuffer> next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    var record = peek(Deserializer.byteBuffer(), Deserializer.byteBuffer());
    skip();
    return record;
  }
}
