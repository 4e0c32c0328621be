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
  private static final int LEAST_FETCH_BYTES = 1_024;

  private final ConsumerSettings<K, V> settings;
  private final String topic;
  private final Consumer<SerializationException> skipped;
  private final List<CompletionStage<PartitionReader>> forRecords = new ArrayList<>();

  /**
   * Separate readers for looking up end offsets. A reader handles one request at a time, so a
   * lookup would otherwise queue behind a fetch that waits for new records.
   */
  private final List<CompletionStage<PartitionReader>> forEnds = new ArrayList<>();

  TableReaders(
      ConsumerSettings<K, V> settings, String topic, Consumer<SerializationException> skipped) {
    this.settings = settings;
    this.topic = topic;
    this.skipped = skipped;
  }

  /** Opens the readers of a partition, and returns its earliest offset. Partitions must be opened in order, starting at 0. */
  CompletionStage<Long> open(UUID topicId, int partition) {
    forRecords.add(reader(topicId, partition));
    forEnds.add(reader(topicId, partition));
    return forRecords.get(partition).thenCompose(PartitionReader::earliest);
  }

  private CompletionStage<PartitionReader> reader(UUID topicId, int partition) {
    return settings
        .client()
        .retryingReader(
            new TopicPartition(topic, partition),
            topicId,
            settings.rack(),
            IsolationLevel.READ_COMMITTED);
  }

  /** Looks up the last stable offset of every open partition, and returns the offsets in partition order. */
  CompletionStage<List<Long>> ends() {
    List<CompletableFuture<Long>> ends =
        forEnds.stream()
            .map(reader -> reader.thenCompose(PartitionReader::latest).toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(ends.toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> ends.stream().map(CompletableFuture::join).toList());
  }

  /** Fetches a partition's next records. The fetch size is limited to an equal share of the buffer memory, because all partitions fetch concurrently. */
  CompletionStage<FetchResult> fetch(int partition, ReadPosition from) {
    long share = Math.max(LEAST_FETCH_BYTES, settings.bufferMemory() / forRecords.size());
    int bytes = (int) Math.min(share, settings.fetchMaxBytes());
    return forRecords
        .get(partition)
        .thenCompose(reader -> reader.fetch(from.offset(), from.lastEpoch(), bytes));
  }

  /**
   * Deserializes a fetch response into table rows, omitting records without a key.
   *
   * @throws SerializationException if a record cannot be deserialized, unless the settings skip bad records
   */
  Fetch<K, V> decode(int partition, FetchResult served, long from, long next) {
    FetchResponse response = served.response();
    List<Row<K, V>> rows = new ArrayList<>();
    var records = new FetchedRecords(topic, served.topicId(), partition, response, from, next);
    while (records.hasNext()) {
      var record = records.next();
      K key = decode(RecordPart.KEY, withoutArrays(settings.keys()), record, record.key());
      if (key != null) {
        // A bad value deletes its key, because compaction will remove the older value.
        V value = decode(RecordPart.VALUE, settings.values(), record, record.value());
        rows.add(new Row<>(key, value, partition, record.offset(), record.timestamp()));
      }
    }
    var cleaned = response.cleaned();
    Log log = new Log(response.logStartOffset(), cleaned.end(), cleaned.tombstonesRemovedBelow());
    return new Fetch<>(partition, rows, next, log);
  }

  /** Wraps a key deserializer so that it rejects arrays, which a map would compare by identity. */
  private static <T> Deserializer<T> withoutArrays(Deserializer<T> keys) {
    return (topic, data) -> {
      T key = keys.deserialize(topic, data);
      if (key != null && key.getClass().isArray()) {
        throw new IllegalArgumentException(
            "a table cannot compare arrays as keys; use Deserializer.byteBuffer()");
      }
      return key;
    };
  }

  /** Deserializes a key or value. Returns null if there is none, or if it is malformed and the settings skip bad records. */
  private <T> @Nullable T decode(
      RecordPart part, Deserializer<T> with, ConsumerRecord<?, ?> of, @Nullable ByteBuffer data) {
    // A copy, because a result that refers to the bytes would keep the whole fetch in memory.
    ByteBuffer own = data == null ? null : ByteBuffer.allocate(data.remaining()).put(data).flip();
    try {
      return KeyValueSerialization.deserialize(part, with, topic, of.partition(), of.offset(), own);
    } catch (SerializationException e) {
      if (settings.badRecords() == ConsumerSettings.BadRecords.STOP) {
        throw e;
      }
      skipped.accept(e);
      return null;
    }
  }

  void close() {
    forRecords.forEach(reader -> reader.thenAccept(PartitionReader::stop));
    forEnds.forEach(reader -> reader.thenAccept(PartitionReader::stop));
  }
}
