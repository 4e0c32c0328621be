package io.tidemark.client;

import io.tidemark.client.internal.KeyValueSerialization;
import io.tidemark.client.internal.consumer.FetchMemoryLimiter;
import io.tidemark.client.internal.consumer.StartTimeFilter;
import io.tidemark.client.internal.core.consumer.CompactionGapHeader;
import io.tidemark.common.Compression;
import io.tidemark.common.Header;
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
  private final long fromOffset;
  private final long untilOffset;
  private final List<RecordBatch> batches;
  private final List<RecordBatch> visibleBatches;

  /** The index of the next batch in {@link #batches}. */
  private int nextBatchIndex;

  /** The index of the next batch in {@link #visibleBatches}. */
  private int nextVisibleIndex;

  private @Nullable RecordReader reader;
  private int leaderEpoch;

  /** How many records of the current batch follow those of {@link #reader}, which has a part. */
  private int countAfterReader;

  /** Accounts for the decompressed batch; null if its size is not limited. */
  private FetchMemoryLimiter.@Nullable OpenedBatch openedBatch;

  private StartTimeFilter startTimeFilter = StartTimeFilter.NONE;

  /**
   * The offset at which to resume after the current batch. It skips directly following batches of
   * the same leader epoch that have no visible records.
   */
  private long offsetAfterBatch;

  /** Whether the reader is positioned at a record that the caller has not consumed yet. */
  private boolean isAtRecord;

  /**
   * The offset that follows the last consumed record, carried over from earlier fetches. Null if
   * compaction gaps are not marked.
   */
  private @Nullable AtomicLong expectedOffset;

  /**
   * Creates an iterator over the response's records from offset {@code fromOffset} up to, but
   * excluding, {@code untilOffset}. It verifies the checksums of all batches first.
   */
  FetchedRecords(
      String topic,
      UUID topicId,
      int partition,
      FetchResponse response,
      long fromOffset,
      long untilOffset) {
    this.batches = RecordBatches.parse(response.records());
    batches.forEach(RecordBatch::validate);
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
    this.fromOffset = fromOffset;
    this.untilOffset = Math.min(untilOffset, response.highWatermark());
    this.visibleBatches =
        AbortedTransactionFilter.dropAborted(batches, response.abortedTransactions()).stream()
            .filter(batch -> batch.recordCount() > 0)
            .toList();
  }

  /**
   * Enables the {@link CompactionGapHeader} on records next to a gap, if this is a state machine
   * topic.
   */
  FetchedRecords withGapHeaders(AtomicLong sharedExpectedOffset) {
    expectedOffset = TopicName.isStateMachineTopic(topic) ? sharedExpectedOffset : null;
    return this;
  }

  /** Omits the records that precede a replay from a time. */
  FetchedRecords startingAt(StartTimeFilter filter) {
    startTimeFilter = filter;
    return this;
  }

  /** Keeps only as much of each decompressed batch as this account allows. */
  void chargeTo(FetchMemoryLimiter.OpenedBatch account) {
    openedBatch = account;
  }

  @Override
  public boolean hasNext() {
    while (!isAtRecord) {
      if (reader != null && reader.next()) {
        isAtRecord = reader.offset() >= fromOffset && reader.offset() < untilOffset;
        if (isAtRecord && startTimeFilter.drops(reader.offset(), reader.timestamp())) {
          skip();
        }
      } else if (countAfterReader > 0) {
        openRecords(visibleBatches.get(nextVisibleIndex - 1), countAfterReader);
      } else if (nextVisibleIndex < visibleBatches.size()) {
        openNextBatch();
      } else {
        return false;
      }
    }
    return true;
  }

  private void openNextBatch() {
    RecordBatch batch = visibleBatches.get(nextVisibleIndex++);
    RecordBatch following =
        nextVisibleIndex < visibleBatches.size() ? visibleBatches.get(nextVisibleIndex) : null;
    openRecords(batch, batch.recordCount());
    leaderEpoch = batch.leaderEpoch();
    for (;
        nextBatchIndex < batches.size() && batches.get(nextBatchIndex) != following;
        nextBatchIndex++) {
      // Do not skip into a later leader epoch. That offset, combined with this record's epoch,
      // would look like a log truncation.
      if (batches.get(nextBatchIndex).leaderEpoch() == leaderEpoch) {
        offsetAfterBatch = Math.min(untilOffset, batches.get(nextBatchIndex).nextOffset());
      }
    }
  }

  /** Opens the last {@code count} records of a batch, or as many of them as fit into memory. */
  private void openRecords(RecordBatch batch, int count) {
    RecordReader whole = batch.reader();
    while (whole.remainingCount() > count) {
      whole.next();
    }
    reader = whole;
    countAfterReader = 0;
    if (openedBatch == null || batch.compression() == Compression.NONE) {
      return;
    }
    int allowedBytes = openedBatch.charge(whole.retainedBytes());
    if (allowedBytes < whole.retainedBytes()) {
      reader = whole.copyNext(allowedBytes);
      countAfterReader = whole.remainingCount();
      openedBatch.correct(reader.retainedBytes());
    }
  }

  /** Returns the uncompressed size of the record that {@link #hasNext} has found. */
  int nextRecordBytes() {
    return currentReader().bodyBytes();
  }

  /**
   * Deserializes the record that {@link #hasNext} has found, without consuming it. Call {@link
   * #skip} to move on.
   *
   * @throws SerializationException when a deserializer fails
   */
  <K, V> ConsumerRecord<K, V> peek(
      Deserializer<K> keyDeserializer, Deserializer<V> valueDeserializer) {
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
            RecordPart.KEY, keyDeserializer, topic, partition, offset, current.key()),
        KeyValueSerialization.deserialize(
            RecordPart.VALUE, valueDeserializer, topic, partition, offset, current.value()),
        headersOf(current, next),
        topicId);
  }

  /**
   * Returns the current record's headers, plus a gap header if compaction has removed adjacent
   * records and gaps are being marked.
   */
  private List<Header> headersOf(RecordReader current, long nextOffset) {
    if (expectedOffset != null && nextOffset - expectedOffset.get() > 1) {
      return CompactionGapHeader.addTo(
          current.headers(), partition, expectedOffset.get(), nextOffset);
    }
    return current.headers();
  }

  private RecordReader currentReader() {
    if (reader == null) {
      throw new IllegalStateException("hasNext must find a record before it is read");
    }
    return reader;
  }

  private long nextOffset(RecordReader current) {
    boolean endsBatch = current.isAtLast() && countAfterReader == 0;
    return endsBatch ? offsetAfterBatch : current.offset() + 1;
  }

  /** Consumes the record that {@link #hasNext} has found. */
  void skip() {
    if (expectedOffset != null) {
      expectedOffset.set(nextOffset(currentReader()));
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
