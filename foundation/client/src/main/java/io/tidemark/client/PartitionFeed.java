package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import akka.Done;
import akka.NotUsed;
import akka.japi.Pair;
import akka.stream.KillSwitches;
import akka.stream.OverflowStrategy;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Source;
import io.tidemark.client.PartitionReader.ReadPosition;
import io.tidemark.client.internal.consumer.FetchMemoryLimiter;
import io.tidemark.client.internal.consumer.OffsetGapDetector;
import io.tidemark.client.internal.consumer.SkippedRecords;
import io.tidemark.client.internal.core.consumer.FetchWait;
import io.tidemark.client.internal.metrics.ConsumerCounters;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.replica.FetchResponse;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the records of one partition for a consumer, as a stream source with one element per
 * fetch. {@link DeserializeStage} later emits the individual records. A {@link PositionResolver}
 * tells the feed where to begin, and where to continue if an offset is not in the log.
 *
 * <p>Invariant: after {@link #stop}, no further record is emitted, and {@link #finalPosition} is
 * the position after the last one. When a partition is revoked, the consumer therefore knows which
 * commit to wait for before another member takes over.
 */
final class PartitionFeed {
  /**
   * The records of one fetch.
   *
   * @param end the position after the last fetched offset, which may be that of a marker or an
   *     aborted record
   */
  record Fetched(
      PartitionFeed feed,
      FetchedRecords records,
      ReadPosition end,
      Materialization materialization) {}

  /**
   * The state of one materialization of {@link #source}. It is not shared, because a cancelled
   * stream may still emit records after the next one has started.
   *
   * @param memoryShare accounts for the memory of the fetched records
   * @param expectedOffset the offset that should come next, from which {@link
   *     FetchedRecords#withGapHeaders} detects compaction gaps; −1 before the first fetch
   */
  record Materialization(
      FetchMemoryLimiter.Share memoryShare,
      OffsetGapDetector gapDetector,
      SkippedRecords skippedRecords,
      AtomicLong expectedOffset,
      ConsumerCounters counters) {
    static Materialization of(FetchMemoryLimiter.Share memoryShare, ConsumerCounters counters) {
      OffsetGapDetector gapDetector = new OffsetGapDetector();
      return new Materialization(
          memoryShare, gapDetector, new SkippedRecords(gapDetector), new AtomicLong(-1), counters);
    }
  }

  private final TopicPartition partition;
  private final TidemarkClient client;
  private final ConsumerSettings<?, ?> settings;
  private final @Nullable ConsumerHandle consumer;
  private final boolean commitsOffsets;
  private final int fetchMaxBytes;
  private final SharedKillSwitch killSwitch;

  /** The skipped records of the latest run of {@link #source}; null before the first run. */
  private volatile @Nullable SkippedRecords skippedRecords;

  /** The offset from which the records of a fetch are dropped. */
  private volatile long offsetLimit = Long.MAX_VALUE;

  private final EmittedPosition emitted = new EmittedPosition();
  private final PositionResolver positions;

  /**
   * Creates a feed, which fetches nothing until its {@link #source} is run.
   *
   * @param topicId the topic ID from the group's assignment, or null for a manually assigned
   *     partition
   */
  PartitionFeed(
      TopicPartition partition,
      @Nullable UUID topicId,
      StartPosition startPosition,
      ConsumerContext context) {
    this.partition = partition;
    this.settings = context.settings();
    this.client = settings.client();
    this.fetchMaxBytes = settings.fetchMaxBytes();
    this.consumer = context.consumer();
    this.commitsOffsets = context.commitsOffsets();
    this.positions = new PositionResolver(partition, topicId, startPosition, context, emitted);
    this.killSwitch = KillSwitches.shared(partition.toString());
  }

  /** Creates a feed that needs no consumer's actor, because it has no group and commits nothing. */
  static PartitionFeed withoutGroup(
      ConsumerSettings<?, ?> settings, TopicPartition partition, StartPosition start) {
    var context =
        new ConsumerContext(
            settings,
            /* consumer= */ null,
            new InitialGroupOffsets(settings, /* topics= */ List.of()),
            /* isManuallyAssigned= */ true,
            /* commitsOffsets= */ false);
    return new PartitionFeed(partition, /* topicId= */ null, start, context);
  }

  TopicPartition partition() {
    return partition;
  }

  /**
   * Records that the application has processed everything before this position, so that the source
   * resumes there if it is run again.
   */
  void markProcessed(CommittedOffset next) {
    positions.markProcessed(next);
  }

  @Nullable PartitionId partitionId() {
    return positions.partitionId();
  }

  /**
   * Returns the position after the last emitted record, or null if no record was emitted. Call this
   * method only after {@link #stop}.
   */
  @Nullable CommittedOffset finalPosition() {
    ReadPosition last = emitted.finalPosition();
    return last == null
        ? null
        : new CommittedOffset(positions.requirePartitionId(), last.offset(), last.lastEpoch());
  }

  /** Stops the feed: it emits no further records. */
  void stop() {
    emitted.stop();
    killSwitch.shutdown();
  }

  boolean isStopped() {
    return emitted.isStopped();
  }

  /**
   * Advances the emitted position past a record, unless the feed has been stopped. Call this method
   * directly before emitting or skipping the record.
   *
   * @return false when the record must not be emitted, because another consumer may already have
   *     the partition
   */
  boolean tryMarkEmitted(ConsumerRecord<?, ?> record) {
    return emitted.tryAdvanceTo(new ReadPosition(record.nextOffset(), record.leaderEpoch()));
  }

  /** Lets the consumer commit past a bad record, for which {@link #tryMarkEmitted} was called. */
  void markSkipped(ConsumerRecord<?, ?> record, Materialization materialization) {
    markSkipped(new ReadPosition(record.nextOffset(), record.leaderEpoch()), materialization);
  }

  private void markSkipped(ReadPosition next, Materialization materialization) {
    if (commitsOffsets) {
      materialization
          .skippedRecords()
          .add(
              new CommittedOffset(positions.requirePartitionId(), next.offset(), next.lastEpoch()));
    }
  }

  /**
   * Lets the consumer commit past the markers and aborted records at the end of a fetch whose
   * records have all been emitted. If the group's offset stayed before them, their deletion would
   * look like a lost position.
   */
  void markFinished(Fetched fetched) {
    if (commitsOffsets && emitted.isBefore(fetched.end()) && emitted.tryAdvanceTo(fetched.end())) {
      markSkipped(fetched.end(), fetched.materialization());
    }
  }

  /** See {@link SkippedRecords#poll}. */
  @Nullable CommittedOffset pollSkippedPosition(CompletionStage<Done> commit) {
    SkippedRecords skipped = skippedRecords;
    return skipped == null ? null : skipped.poll(commit);
  }

  CommittableOffset committableOffsetOf(
      ConsumerRecord<?, ?> record, OffsetGapDetector gapDetector) {
    return new CommittableOffset(
        partition,
        record.offset(),
        new CommittedOffset(
            positions.requirePartitionId(), record.nextOffset(), record.leaderEpoch()),
        requireNonNull(consumer, "only the offsets of a consumer stream are committed"),
        gapDetector);
  }

  PartitionOffset transactionalOffsetOf(
      ConsumerRecord<?, ?> record, Materialization materialization) {
    return new PartitionOffset(
        committableOffsetOf(record, materialization.gapDetector()),
        materialization.skippedRecords());
  }

  /**
   * Returns a source of this partition's fetch responses, which completes when the feed is stopped.
   * Each materialization opens a reader of its own.
   */
  Source<Fetched, NotUsed> source() {
    return sourceBefore(Long.MAX_VALUE);
  }

  /** Like {@link #source()}, but has only the records before this offset, and then completes. */
  Source<Fetched, NotUsed> sourceBefore(long endOffset) {
    offsetLimit = endOffset;
    return source(reader -> CompletableFuture.completedFuture(endOffset));
  }

  /**
   * Like {@link #source()}, but completes after the records that are committed when it starts. The
   * next run of a source continues after them.
   */
  Source<Fetched, NotUsed> sourceUpToEnd() {
    return source(PartitionReader::latest);
  }

  private Source<Fetched, NotUsed> source(
      Function<PartitionReader, CompletionStage<Long>> findEnd) {
    return Source.lazySource(() -> openReader(findEnd))
        .via(killSwitch.flow())
        .mapMaterializedValue(ignored -> notUsed());
  }

  private static NotUsed notUsed() {
    return NotUsed.getInstance();
  }

  private Source<Fetched, NotUsed> openReader(
      Function<PartitionReader, CompletionStage<Long>> findEnd) {
    if (isStopped()) {
      return Source.empty();
    }
    return Source.completionStageSource(
            positions.openReader().thenApply(reader -> fetchSource(reader, findEnd.apply(reader))))
        .mapMaterializedValue(ignored -> notUsed());
  }

  private Source<Fetched, NotUsed> fetchSource(PartitionReader reader, CompletionStage<Long> end) {
    var metrics = settings.openCounters(partition.topic());
    Materialization materialization =
        Materialization.of(client.fetchMemory().openShare(), metrics.counters());
    skippedRecords = materialization.skippedRecords();
    return Source.completionStage(positions.resolveStart(reader))
        .flatMapConcat(
            position ->
                Source.unfoldAsync(
                    position,
                    from -> end.thenCompose(it -> fetchUntil(it, reader, from, materialization))))
        .filter(Optional::isPresent)
        .map(Optional::get)
        .buffer(settings.validated().prefetch(), OverflowStrategy.backpressure())
        .watchTermination(
            (ignored, done) -> {
              ForeignStages.detach(done)
                  .whenComplete(
                      (ok, failure) -> {
                        materialization.memoryShare().close();
                        metrics.close();
                        reader.stop();
                      });
              return notUsed();
            });
  }

  /** Fetches once, or returns nothing if the position has reached the end offset. */
  private CompletionStage<Optional<Pair<ReadPosition, Optional<Fetched>>>> fetchUntil(
      long endOffset, PartitionReader reader, ReadPosition from, Materialization materialization) {
    boolean hasFetched = materialization.expectedOffset().get() >= 0;
    if (hasFetched && from.offset() >= endOffset) {
      positions.resumeAt(from);
      return CompletableFuture.completedFuture(Optional.empty());
    }
    // Only a fetch shows whether a given position is valid, even if it equals the end offset.
    if (from.offset() == endOffset && !positions.startsAtGivenOffset()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    FetchWait waiting = from.offset() >= endOffset ? FetchWait.NONE : FetchWait.PARK_IF_IDLE;
    return fetchNext(reader, from, waiting, materialization).thenApply(Optional::of);
  }

  /**
   * Fetches once, as soon as the memory limit allows it. Returns the next position, which may
   * result from an offset reset, and the fetched records, if any.
   */
  private CompletionStage<Pair<ReadPosition, Optional<Fetched>>> fetchNext(
      PartitionReader reader,
      ReadPosition from,
      FetchWait waiting,
      Materialization materialization) {
    return materialization
        .memoryShare()
        .whenFetchAllowed()
        .thenCompose(
            permitted ->
                reader.fetch(
                    from,
                    materialization
                        .memoryShare()
                        .nextFetchBytes(fetchMaxBytes, settings.validated().prefetch() + 1),
                    waiting))
        .handle(
            (fetchResult, failure) -> {
              if (failure != null) {
                return positions
                    .recover(reader, from, FailureCauses.unwrap(failure))
                    .thenApply(position -> Pair.create(position, Optional.<Fetched>empty()));
              }
              positions.handleFetched(fetchResult.topicId());
              return CompletableFuture.completedFuture(
                  handleFetchResult(fetchResult, from, materialization));
            })
        .thenCompose(result -> result);
  }

  /**
   * Charges a fetch response to the buffer memory, and returns the next position together with the
   * response's records, if it has any.
   */
  private Pair<ReadPosition, Optional<Fetched>> handleFetchResult(
      ReaderActor.FetchResult fetchResult, ReadPosition from, Materialization materialization) {
    FetchResponse response = fetchResult.response();
    materialization.expectedOffset().compareAndSet(-1, from.offset());
    ReadPosition next = from.after(response);
    if (next.offset() <= from.offset()) {
      return Pair.create(next, Optional.empty());
    }
    var records =
        new FetchedRecords(
                partition.topic(),
                fetchResult.topicId(),
                partition.partition(),
                response,
                from.offset(),
                Math.min(next.offset(), offsetLimit))
            .withGapHeaders(materialization.expectedOffset())
            .startingAt(positions.startTimeFilter());
    materialization.counters().bytes().add(response.records().remaining());
    materialization.memoryShare().addResponse(next.offset() - 1, response.records().remaining());
    return Pair.create(next, Optional.of(new Fetched(this, records, next, materialization)));
  }
}
