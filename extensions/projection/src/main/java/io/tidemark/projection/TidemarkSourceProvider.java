package io.tidemark.projection;

import akka.NotUsed;
import akka.annotation.ApiMayChange;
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
import io.tidemark.internal.dispatch.ForeignStages;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import scala.Function0;
import scala.Option;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Feeds one partition of a topic to an Akka Projection, starting after the projection's stored
 * offset, or at the earliest record if there is none. It works with the Java API and the Scala API.
 *
 * <pre>{@code
 * TopicPartition partition = new TopicPartition("payments", 0);
 * ProjectionId id = ProjectionId.of("balances", partition.toString());
 * var provider = TidemarkSourceProvider.create(consumerSettings, partition);
 * }</pre>
 *
 * <p>To process a whole topic, run one projection per partition, for example with {@code
 * ShardedDaemonProcess}. A provider is limited to one partition because a grouped projection stores
 * only the offset of its last record, and would reread the other partitions after a restart. No
 * consumer group is involved, so the partition is never revoked.
 *
 * <p>The stored offset is keyed by the partition's name. It contains the last processed record's
 * offset and leader epoch, and the topic's ID, as in {@code 41@3/TOPIC_ID}. If transaction markers
 * directly follow that record, the offset can be that of the last marker instead.
 *
 * <p>The setting {@code offset-reset} is ignored, because skipping or repeating records would
 * silently corrupt the read model. Instead, the stream fails with {@link
 * io.tidemark.client.OffsetOutOfRangeException} if retention has deleted the next record, with
 * {@link io.tidemark.client.LogTruncationException} if an unclean leader election has replaced
 * processed records, and with {@link io.tidemark.client.ReadException} if the topic was recreated.
 * To continue elsewhere, pass the result of {@link #offset(TopicPartition, long, int)} to {@code
 * ProjectionManagement.updateOffset}.
 */
@ApiMayChange
public final class TidemarkSourceProvider<K, V>
    extends SourceProvider<MergeableOffset<String>, ConsumerRecord<K, V>>
    implements akka.projection.scaladsl.SourceProvider<
        MergeableOffset<String>, ConsumerRecord<K, V>> {
  private final ConsumerSettings<K, V> settings;
  private final TopicPartition partition;

  private TidemarkSourceProvider(ConsumerSettings<K, V> settings, TopicPartition partition) {
    this.settings = settings;
    this.partition = partition;
  }

  /**
   * Creates a provider for one partition. The group ID and the offset reset policy of the settings
   * are ignored.
   */
  public static <K, V> TidemarkSourceProvider<K, V> create(
      ConsumerSettings<K, V> settings, TopicPartition partition) {
    return new TidemarkSourceProvider<>(settings.withOffsetReset(OffsetReset.FAIL), partition);
  }

  /**
   * Returns the offset to store so that a projection continues after a given record.
   *
   * @param offset the record's offset, at least 0
   * @param leaderEpoch the record's leader epoch, or -1 if it is unknown, in which case log
   *     truncation cannot be detected
   * @throws IllegalArgumentException if the offset is negative or the epoch is below -1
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
      Supplier<CompletionStage<Optional<MergeableOffset<String>>>> storedOffset) {
    return ForeignStages.detach(storedOffset.get())
        .thenApply(
            offset ->
                Consumer.plainSource(
                        settings,
                        new Subscription.Assignment(Map.of(partition, startPositionAfter(offset))))
                    .mapMaterializedValue(control -> NotUsed.getInstance()));
  }

  /**
   * Returns the partition's records after the stored offset, for the Scala API of Akka Projections.
   */
  @Override
  public Future<akka.stream.scaladsl.Source<ConsumerRecord<K, V>, NotUsed>> source(
      Function0<Future<Option<MergeableOffset<String>>>> storedOffset) {
    CompletionStage<Source<ConsumerRecord<K, V>, NotUsed>> records =
        source(
            () ->
                ForeignStages.detach(FutureConverters.asJava(storedOffset.apply()))
                    .thenApply(offset -> OptionConverters.toJava(offset)));
    return FutureConverters.asScala(ForeignStages.detach(records).thenApply(Source::asScala));
  }

  /** Returns the partition that this provider reads. */
  public TopicPartition partition() {
    return partition;
  }

  private StartPosition startPositionAfter(Optional<MergeableOffset<String>> storedOffset) {
    return storedOffset
        .map(offsets -> offsets.entries().get(partition.toString()))
        .filter(Option::isDefined)
        .map(Option::get)
        .<StartPosition>map(text -> StoredPosition.parse(partition, text).resumePosition())
        .orElseGet(StartPosition.Earliest::new);
  }

  @Override
  public MergeableOffset<String> extractOffset(ConsumerRecord<K, V> record) {
    return offset(
        new TopicPartition(record.topic(), record.partition()),
        new StoredPosition(record.nextOffset() - 1, record.leaderEpoch(), record.topicId()));
  }

  /** Returns the record's timestamp, in milliseconds since the epoch. */
  @Override
  public long extractCreationTime(ConsumerRecord<K, V> record) {
    return record.timestamp();
  }
}
