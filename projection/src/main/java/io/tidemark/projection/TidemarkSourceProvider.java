package io.tidemark.projection;

import akka.NotUsed;
import akka.projection.MergeableOffset;
import akka.projection.javadsl.SourceProvider;
import akka.stream.javadsl.Source;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.ConsumerSettings.OffsetReset;
import io.tidemark.client.StartPosition;
import io.tidemark.client.Subscription;
import io.tidemark.client.TopicPartition;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import scala.Option;

/**
 * A source for Akka Projections that reads one partition in order. It starts at the offset that the
 * projection stored last.
 *
 * <p>For a whole topic, start one instance for each partition. {@code ShardedDaemonProcess} spreads
 * them over the nodes. They share the projection's name, and the partition is the key: {@code
 * ProjectionId.of("balances", partition.toString())}.
 *
 * <p>Each instance reads one partition only. A projection that handles records in groups stores the
 * offset of the last record alone. With several partitions, it would read the records of the others
 * again after a restart. It does not use a consumer group, so no other member can take its
 * partition away.
 *
 * <p>The stored value is the offset and leader epoch of the last record, for example {@code 41@3},
 * and the topic's ID. The offset also covers the transaction markers that directly follow the
 * record. The value's key is the partition's name. The epoch shows after a restart whether an
 * unclean leader election has replaced records that the projection had processed (KIP-320).
 *
 * <p>A projection without a stored offset starts at the earliest record. {@code offset-reset} has
 * no effect: a read model with a gap, or with records counted twice, would not be noticed later.
 * Instead, the stream fails with
 *
 * <ul>
 *   <li>{@link io.tidemark.client.OffsetOutOfRangeException} when retention has deleted the next
 *       record
 *   <li>{@link io.tidemark.client.LogTruncationException} when records were replaced
 *   <li>{@link io.tidemark.client.ReadException} when the topic was deleted and created again
 * </ul>
 *
 * Then call {@code ProjectionManagement.updateOffset} with {@link #offset} to continue elsewhere.
 */
public final class TidemarkSourceProvider<K, V>
    extends SourceProvider<MergeableOffset<String>, ConsumerRecord<K, V>> {
  private final ConsumerSettings<K, V> settings;
  private final TopicPartition partition;

  private TidemarkSourceProvider(ConsumerSettings<K, V> settings, TopicPartition partition) {
    this.settings = settings;
    this.partition = partition;
  }

  /**
   * @param settings whose group, if any, is not used
   */
  public static <K, V> TidemarkSourceProvider<K, V> create(
      ConsumerSettings<K, V> settings, TopicPartition partition) {
    return new TidemarkSourceProvider<>(settings.withOffsetReset(OffsetReset.FAIL), partition);
  }

  /**
   * The offset to store for a projection that continues after a record.
   *
   * @param offset of that record, from 0
   * @param leaderEpoch of that record, −1 when it is not known: then a replaced record is not
   *     noticed
   * @throws IllegalArgumentException when the offset or the epoch is lower
   */
  public static MergeableOffset<String> offset(
      TopicPartition partition, long offset, int leaderEpoch) {
    return offset(partition, new StoredPosition(offset, leaderEpoch, null));
  }

  private static MergeableOffset<String> offset(TopicPartition partition, StoredPosition position) {
    return new MergeableOffset<>(
        new scala.collection.immutable.Map.Map1<>(partition.toString(), position.toString()));
  }

  @Override
  public CompletionStage<Source<ConsumerRecord<K, V>, NotUsed>> source(
      Supplier<CompletionStage<Optional<MergeableOffset<String>>>> stored) {
    return stored
        .get()
        .thenApply(
            found ->
                Consumer.plainSource(
                        settings, new Subscription.Assignment(Map.of(partition, start(found))))
                    .mapMaterializedValue(control -> NotUsed.getInstance()));
  }

  private StartPosition start(Optional<MergeableOffset<String>> stored) {
    return stored
        .map(offsets -> offsets.entries().get(partition.toString()))
        .filter(Option::isDefined)
        .map(Option::get)
        .<StartPosition>map(text -> StoredPosition.parse(partition, text).next())
        .orElseGet(StartPosition.Earliest::new);
  }

  @Override
  public MergeableOffset<String> extractOffset(ConsumerRecord<K, V> record) {
    return offset(
        new TopicPartition(record.topic(), record.partition()),
        new StoredPosition(record.nextOffset() - 1, record.leaderEpoch(), record.topicId()));
  }

  /** The record's timestamp, in milliseconds since the epoch. */
  @Override
  public long extractCreationTime(ConsumerRecord<K, V> record) {
    return record.timestamp();
  }
}
