package io.tidemark.client;

import io.tidemark.client.PartitionReader.ReadPosition;
import io.tidemark.client.ReaderActor.FetchResult;
import io.tidemark.client.internal.KeyValueSerialization;
import io.tidemark.client.internal.core.consumer.TableRows.Fetch;
import io.tidemark.client.internal.core.consumer.TableRows.Log;
import io.tidemark.client.internal.core.consumer.TableRows.Row;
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
  private final Consumer<SerializationException> onSkipped;
  private final List<CompletionStage<PartitionReader>> recordReaders = new ArrayList<>();

  /**
   * Separate readers for looking up end offsets. A reader handles one request at a time, so a
   * lookup would otherwise queue behind a fetch that waits for new records.
   */
  private final List<CompletionStage<PartitionReader>> endOffsetReaders = new ArrayList<>();

  TableReaders(
      ConsumerSettings<K, V> settings, String topic, Consumer<SerializationException> onSkipped) {
    this.settings = settings;
    this.topic = topic;
    this.onSkipped = onSkipped;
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
        .retryingReader(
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
        .thenCompose(reader -> reader.fetch(from.offset(), from.lastEpoch(), bytes));
  }

  /**
   * Deserializes a fetch response into table rows, omitting records without a key.
   *
   * @throws SerializationException if a record cannot be deserialized, unless the settings skip bad
   *     records
   */
  Fetch<K, V> decode(int partition, FetchResult fetchResult, long fromOffset, long nextOffset) {
    FetchResponse response = fetchResult.response();
    List<Row<K, V>> rows = new ArrayList<>();
    var records =
        new FetchedRecords(
            topic, fetchResult.topicId(), partition, response, fromOffset, nextOffset);
    while (records.hasNext()) {
      var record = records.next();
      K key =
          decode(RecordPart.KEY, rejectingArrays(settings.keyDeserializer()), record, record.key());
      if (key != null) {
        // A bad value deletes its key, because compaction will remove the older value.
        V value = decode(RecordPart.VALUE, settings.valueDeserializer(), record, record.value());
        rows.add(new Row<>(key, value, partition, record.offset(), record.timestamp()));
      }
    }
    var compaction = response.cleaned();
    Log log =
        new Log(response.logStartOffset(), compaction.end(), compaction.tombstonesRemovedBelow());
    return new Fetch<>(partition, rows, nextOffset, log);
  }

  /** Wraps a key deserializer so that it rejects arrays, which a map would compare by identity. */
  private static <T> Deserializer<T> rejectingArrays(Deserializer<T> keyDeserializer) {
    return (topic, data) -> {
      T key = keyDeserializer.deserialize(topic, data);
      if (key != null && key.getClass().isArray()) {
        throw new IllegalArgumentException(
            "a table cannot compare arrays as keys; use Deserializer.byteBuffer()");
      }
      return key;
    };
  }

  /**
   * Deserializes a key or value. Returns null if there is none, or if it is malformed and the
   * settings skip bad records.
   */
  private <T> @Nullable T decode(
      RecordPart part,
      Deserializer<T> deserializer,
      ConsumerRecord<?, ?> record,
      @Nullable ByteBuffer data) {
    // A copy, because a result that refers to the bytes would keep the whole fetch in memory.
    ByteBuffer copy = data == null ? null : ByteBuffer.allocate(data.remaining()).put(data).flip();
    try {
      return KeyValueSerialization.deserialize(
          part, deserializer, topic, record.partition(), record.offset(), copy);
    } catch (SerializationException e) {
      if (settings.badRecords() == ConsumerSettings.BadRecords.STOP) {
        throw e;
      }
      onSkipped.accept(e);
      return null;
    }
  }

  void close() {
    recordReaders.forEach(reader -> reader.thenAccept(PartitionReader::stop));
    endOffsetReaders.forEach(reader -> reader.thenAccept(PartitionReader::stop));
  }
}
