package io.tidemark.client;

import io.tidemark.client.PartitionReader.ReadPosition;
import io.tidemark.client.ReaderActor.FetchResult;
import io.tidemark.client.internal.KeyValueSerialization;
import io.tidemark.client.internal.core.consumer.FetchWait;
import io.tidemark.client.internal.core.consumer.TableRows.Fetch;
import io.tidemark.client.internal.core.consumer.TableRows.Log;
import io.tidemark.client.internal.core.consumer.TableRows.Row;
import io.tidemark.client.internal.core.producer.Partitioner;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.RecordPart;
import io.tidemark.serialization.SerializationException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fetches and deserializes the records of all partitions for a {@code Table}, the in-memory map of
 * a topic's latest values. When the table must reload the topic, its actor replaces this object and
 * ignores late responses to the old one. This class is not thread-safe.
 */
final class TableReaders<K, V> {
  private static final int MIN_FETCH_BYTES = 1_024;

  private final ConsumerSettings<K, V> settings;
  private final String topic;
  private final Consumer<UnreadableRecord> onUnreadable;
  private final List<CompletionStage<PartitionReader>> recordReaders = new ArrayList<>();

  /**
   * Separate readers for looking up end offsets. A reader handles one request at a time, so a
   * lookup would otherwise queue behind a fetch that waits for new records.
   */
  private final List<CompletionStage<PartitionReader>> endOffsetReaders = new ArrayList<>();

  TableReaders(
      ConsumerSettings<K, V> settings, String topic, Consumer<UnreadableRecord> onUnreadable) {
    this.settings = settings;
    this.topic = topic;
    this.onUnreadable = onUnreadable;
  }

  /**
   * Opens the readers of a partition, and returns its earliest offset. Partitions must be opened in
   * order, starting at 0.
   */
  CompletionStage<Long> open(UUID topicId, int partition) {
    recordReaders.add(openReader(topicId, partition));
    endOffsetReaders.add(openReader(topicId, partition));
    return recordReaders.get(partition).thenCompose(PartitionReader::earliest);
  }

  private CompletionStage<PartitionReader> openReader(UUID topicId, int partition) {
    return settings
        .client()
        .unpausedReader(
            new TopicPartition(topic, partition),
            topicId,
            settings.validated().rack(),
            IsolationLevel.READ_COMMITTED);
  }

  /**
   * Looks up the last stable offset of every open partition, and returns the offsets in partition
   * order.
   */
  CompletionStage<List<Long>> fetchEndOffsets() {
    List<CompletableFuture<Long>> endOffsets =
        endOffsetReaders.stream()
            .map(reader -> reader.thenCompose(PartitionReader::latest).toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(endOffsets.toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> endOffsets.stream().map(CompletableFuture::join).toList());
  }

  /**
   * Fetches a partition's next records. The fetch size is limited to an equal share of the buffer
   * memory, because all partitions fetch concurrently.
   */
  CompletionStage<FetchResult> fetch(int partition, ReadPosition from) {
    long share =
        Math.max(
            MIN_FETCH_BYTES, settings.client().fetchMemory().limitBytes() / recordReaders.size());
    int bytes = (int) Math.min(share, settings.fetchMaxBytes());
    return recordReaders
        .get(partition)
        .thenCompose(reader -> reader.fetch(from, bytes, FetchWait.PARK_IF_IDLE));
  }

  /**
   * Deserializes a fetch response into table rows, omitting records without a key. A row has an
   * {@link UnreadableRecord} in place of a value, and an {@link UnreadableRecord.Key} in place of a
   * key, that cannot be deserialized.
   *
   * @throws IllegalStateException if a deserializer cannot work for any record
   */
  Fetch<Object, Object> decode(
      int partition, FetchResult fetchResult, long fromOffset, long nextOffset) {
    FetchResponse response = fetchResult.response();
    List<Row<Object, Object>> rows = new ArrayList<>();
    var records =
        new FetchedRecords(
            topic, fetchResult.topicId(), partition, response, fromOffset, nextOffset);
    while (records.hasNext()) {
      Row<Object, Object> row = toRow(records.next());
      if (row != null) {
        rows.add(row);
      }
    }
    var compaction = response.cleaned();
    Log log =
        new Log(response.logStartOffset(), compaction.end(), compaction.tombstonesRemovedBelow());
    return new Fetch<>(partition, rows, nextOffset, log);
  }

  /** Returns null for a record that changes no key. */
  private @Nullable Row<Object, Object> toRow(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    ByteBuffer keyBytes = record.key();
    if (keyBytes == null) {
      return null;
    }
    Object key = decode(RecordPart.KEY, settings.keyDeserializer(), record, keyBytes);
    if (key == null) {
      return null;
    }
    if (key.getClass().isArray()) {
      throw new IllegalStateException(
          "a table cannot compare arrays as keys; use Deserializer.byteBuffer()");
    }
    Object value;
    if (key instanceof UnreadableRecord unreadable) {
      key = new UnreadableRecord.Key(copyOf(keyBytes));
      value = record.value() == null ? null : unreadable;
    } else {
      value = decode(RecordPart.VALUE, settings.valueDeserializer(), record, record.value());
    }
    if (value instanceof UnreadableRecord unreadable) {
      onUnreadable.accept(unreadable);
      if (settings.badRecords() != ConsumerSettings.BadRecords.STOP) {
        // A skipped value deletes its key, because compaction will remove the older value.
        value = null;
      }
    }
    return new Row<>(
        key,
        Partitioner.murmur2(keyBytes),
        value,
        record.partition(),
        record.offset(),
        record.timestamp());
  }

  /** Returns a deserialized key or value, null if there is none, or an {@link UnreadableRecord}. */
  private @Nullable Object decode(
      RecordPart part,
      Deserializer<?> deserializer,
      ConsumerRecord<?, ?> record,
      @Nullable ByteBuffer data) {
    if (data == null) {
      return null;
    }
    Throwable failure;
    try {
      return KeyValueSerialization.deserialize(
          part, deserializer, topic, record.partition(), record.offset(), copyOf(data));
    } catch (SerializationException e) {
      failure = e.unredactedCause();
    } catch (IllegalStateException e) {
      // Of all errors, only this one is caused by a single record, which is nested too deeply.
      if (!(e.getCause() instanceof StackOverflowError overflow)) {
        throw e;
      }
      failure = overflow;
    }
    return new UnreadableRecord(
        part, record.partition(), record.offset(), failure.getClass().getName());
  }

  /** Copies bytes, because a result that refers to them would keep the whole fetch in memory. */
  private static ByteBuffer copyOf(ByteBuffer data) {
    return ByteBuffer.allocate(data.remaining()).put(data.duplicate()).flip();
  }

  void close() {
    recordReaders.forEach(reader -> reader.thenAccept(PartitionReader::stop));
    endOffsetReaders.forEach(reader -> reader.thenAccept(PartitionReader::stop));
  }
}
