package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import akka.Done;
import akka.NotUsed;
import akka.japi.Pair;
import akka.stream.KillSwitches;
import akka.stream.OverflowStrategy;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerSettings.OffsetReset;
import io.tidemark.client.PartitionReader.ReadPosition;
import io.tidemark.client.internal.consumer.FetchMemoryLimiter;
import io.tidemark.client.internal.consumer.OffsetGapDetector;
import io.tidemark.client.internal.consumer.SkippedRecords;
import io.tidemark.client.internal.consumer.StartTimeFilter;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.replica.FetchResponse;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the records of one partition for a consumer, as a stream source with one element per
 * fetch. {@link DeserializeStage} later emits the individual records. The feed finds the start
 * offset, and applies the {@code offset-reset} policy when an offset is out of range. As an
 * exception to that policy, a group member that commits offsets and has {@code offset-reset =
 * latest} moves to the nearest offset that the log has. If retention has deleted its position, it
 * thus continues at the log's start, because jumping to the end would skip more records with every
 * restart. A position from another cluster still moves to the end. A feed that starts at a position
 * which the application has given is never moved, and fails instead.
 *
 * <p>Invariant: after {@link #stop}, no further record is emitted, and {@link #finalPosition} is
 * the position after the last one. When a partition is revoked, the consumer therefore knows which
 * commit to wait for before another member takes over.
 */
final class PartitionFeed {
  private static final ReadPosition NOTHING_EMITTED = new ReadPosition(-1, -1);
  private static final ReadPosition STOPPED = new ReadPosition(-2, -1);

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
      AtomicLong expectedOffset) {
    static Materialization of(FetchMemoryLimiter.Share memoryShare) {
      OffsetGapDetector gapDetector = new OffsetGapDetector();
      return new Materialization(
          memoryShare, gapDetector, new SkippedRecords(gapDetector), new AtomicLong(-1));
    }
  }

  /**
   * What all feeds of one consumer share.
   *
   * @param consumer commits offsets, or is null for a feed that belongs to no consumer stream
   * @param isManuallyAssigned whether the consumer's partitions were assigned manually rather than
   *     by a group
   * @param commitsOffsets whether the consumer commits offsets
   */
  record ConsumerContext(
      ConsumerSettings<?, ?> settings,
      @Nullable ConsumerHandle consumer,
      InitialGroupOffsets initialOffsets,
      boolean isManuallyAssigned,
      boolean commitsOffsets) {}

  private final TopicPartition partition;
  private final TidemarkClient client;
  private final ConsumerSettings<?, ?> settings;
  private final @Nullable ConsumerHandle consumer;
  private final InitialGroupOffsets initialOffsets;
  private final boolean commitsInGroup;

  private final boolean commitsOffsets;

  /**
   * Whether the consumer is a group member that commits offsets and has {@code offset-reset =
   * latest}.
   */
  private final boolean usesInitialGroupOffsets;

  private final OffsetReset offsetReset;

  /** The group at whose offset the consumer starts again after a failure, or empty. */
  private final String groupOfPosition;

  /**
   * Whether the feed fails if the topic is deleted and created again, because its positions are
   * stored with the old topic's ID, or because it must not skip records.
   */
  private final boolean failsIfTopicRecreated;

  /**
   * The ID of the topic that the group has assigned, or null for a manually assigned partition. The
   * feed never reads a new topic of the same name, but waits for the group to revoke the partition.
   */
  private final @Nullable UUID assignedTopicId;

  private final int fetchMaxBytes;
  private final SharedKillSwitch killSwitch;

  /** The skipped records of the latest run of {@link #source}; null before the first run. */
  private volatile @Nullable SkippedRecords skippedRecords;

  private volatile StartTimeFilter startTimeFilter = StartTimeFilter.NONE;

  /**
   * Whether the feed was asked for the oldest available records, and has not fetched yet. If
   * retention deletes them just then, no position is lost.
   */
  private volatile boolean followsLogStart;

  /** Where the next run of {@link #source} begins. */
  private volatile StartPosition startPosition;

  /** The partition with its topic's ID; null until the ID is known. */
  private volatile @Nullable PartitionId partitionId;

  /** The position after the last emitted record, or {@link #STOPPED}. */
  private final AtomicReference<ReadPosition> emittedPosition =
      new AtomicReference<>(NOTHING_EMITTED);

  private volatile ReadPosition finalPosition = NOTHING_EMITTED;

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
    UUID storedTopicId =
        startPosition instanceof StartPosition.At position ? position.topicId() : null;
    UUID knownTopicId = topicId == null ? storedTopicId : topicId;
    this.partitionId =
        knownTopicId == null ? null : new PartitionId(knownTopicId, partition.partition());
    this.assignedTopicId = context.isManuallyAssigned() ? null : topicId;
    this.startPosition = startPosition;
    this.settings = context.settings();
    this.client = settings.client();
    this.fetchMaxBytes = settings.fetchMaxBytes();
    this.consumer = context.consumer();
    this.initialOffsets = context.initialOffsets();
    this.commitsOffsets = context.commitsOffsets();
    this.commitsInGroup = context.commitsOffsets() && assignedTopicId != null;
    boolean resumesAtGivenPosition =
        context.isManuallyAssigned() && startPosition instanceof StartPosition.At;
    this.offsetReset = resumesAtGivenPosition ? OffsetReset.FAIL : settings.offsetReset();
    boolean startsAtGroupOffset =
        !context.isManuallyAssigned()
            || (commitsOffsets && startPosition instanceof StartPosition.Uncommitted);
    this.groupOfPosition = startsAtGroupOffset ? settings.validated().groupId() : "";
    this.usesInitialGroupOffsets = commitsInGroup && offsetReset == OffsetReset.LATEST;
    this.failsIfTopicRecreated =
        context.isManuallyAssigned() && (context.commitsOffsets() || failsAtLostPosition());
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

  private boolean failsAtLostPosition() {
    return offsetReset == OffsetReset.FAIL || offsetReset == OffsetReset.EARLIEST_THEN_FAIL;
  }

  TopicPartition partition() {
    return partition;
  }

  /**
   * Records that the application has processed everything before this position, so that the source
   * resumes there if it is run again.
   */
  synchronized void markProcessed(CommittedOffset next) {
    if (!(startPosition instanceof StartPosition.At position)
        || next.isBeyond(
            new CommittedOffset(next.partition(), position.offset(), position.lastEpoch()))) {
      startPosition = new StartPosition.At(next.offset(), next.leaderEpoch());
    }
  }

  @Nullable PartitionId partitionId() {
    return partitionId;
  }

  /**
   * Returns the position after the last emitted record, or null if no record was emitted. Call this
   * method only after {@link #stop}.
   */
  @Nullable CommittedOffset finalPosition() {
    ReadPosition last = finalPosition;
    return last == NOTHING_EMITTED
        ? null
        : new CommittedOffset(requirePartitionId(), last.offset(), last.lastEpoch());
  }

  private PartitionId requirePartitionId() {
    PartitionId knownId = partitionId;
    if (knownId == null) {
      throw new IllegalStateException("the topic ID is known before the first record is emitted");
    }
    return knownId;
  }

  /** Stops the feed: it emits no further records. */
  void stop() {
    ReadPosition last = emittedPosition.getAndSet(STOPPED);
    if (last != STOPPED) {
      finalPosition = last;
    }
    killSwitch.shutdown();
  }

  boolean isStopped() {
    return emittedPosition.get() == STOPPED;
  }

  /**
   * Advances the emitted position past a record, unless the feed has been stopped. Call this method
   * directly before emitting or skipping the record.
   *
   * @return false when the record must not be emitted, because another consumer may already have
   *     the partition
   */
  boolean tryMarkEmitted(ConsumerRecord<?, ?> record) {
    return tryAdvanceTo(new ReadPosition(record.nextOffset(), record.leaderEpoch()));
  }

  private boolean tryAdvanceTo(ReadPosition next) {
    // Update atomically, so that only a stop rejects the record, and not a concurrent update by a
    // cancelled run that is still emitting.
    return emittedPosition.accumulateAndGet(next, (old, updated) -> old == STOPPED ? old : updated)
        != STOPPED;
  }

  /** Lets the consumer commit past a bad record, for which {@link #tryMarkEmitted} was called. */
  void markSkipped(ConsumerRecord<?, ?> record, Materialization materialization) {
    markSkipped(new ReadPosition(record.nextOffset(), record.leaderEpoch()), materialization);
  }

  private void markSkipped(ReadPosition next, Materialization materialization) {
    if (commitsOffsets) {
      materialization
          .skippedRecords()
          .add(new CommittedOffset(requirePartitionId(), next.offset(), next.lastEpoch()));
    }
  }

  /**
   * Lets the consumer commit past the markers and aborted records at the end of a fetch whose
   * records have all been emitted. If the group's offset stayed before them, their deletion would
   * look like a lost position.
   */
  void markFinished(Fetched fetched) {
    if (commitsOffsets
        && requireNonNull(emittedPosition.get()).offset() < fetched.end().offset()
        && tryAdvanceTo(fetched.end())) {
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
        new CommittedOffset(requirePartitionId(), record.nextOffset(), record.leaderEpoch()),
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
    return source(reader -> CompletableFuture.completedFuture(Long.MAX_VALUE));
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
            client
                .retryingReader(
                    partition,
                    assignedTopicId,
                    settings.validated().rack(),
                    settings.validated().isolation())
                .thenApply(reader -> fetchSource(reader, findEnd.apply(reader))))
        .mapMaterializedValue(ignored -> notUsed());
  }

  private Source<Fetched, NotUsed> fetchSource(PartitionReader reader, CompletionStage<Long> end) {
    Materialization materialization = Materialization.of(client.fetchMemory().openShare());
    skippedRecords = materialization.skippedRecords();
    return Source.completionStage(resolveStartPosition(reader, startPosition))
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
      startPosition =
          new StartPosition.At(from.offset(), from.lastEpoch(), requirePartitionId().topicId());
      return CompletableFuture.completedFuture(Optional.empty());
    }
    // Only a fetch shows whether a given position is valid, even if it equals the end offset.
    boolean isGiven = startPosition instanceof StartPosition.At position && position.offset() > 0;
    return from.offset() == endOffset && !isGiven
        ? CompletableFuture.completedFuture(Optional.empty())
        : fetchNext(reader, from, materialization).thenApply(Optional::of);
  }

  /**
   * Resolves a start position, such as a timestamp or the log's end, to the first offset to fetch.
   */
  private CompletionStage<ReadPosition> resolveStartPosition(
      PartitionReader reader, StartPosition startPosition) {
    return switch (startPosition) {
      case StartPosition.At at ->
          CompletableFuture.completedFuture(new ReadPosition(at.offset(), at.lastEpoch()));
      case StartPosition.Since since -> startAtTime(reader, since.time());
      case StartPosition.Earliest _ -> startAtLogStart(reader);
      case StartPosition.Latest _ -> startAtEnd(reader);
      case StartPosition.Uncommitted _ -> startAtGroupOffset(reader);
    };
  }

  private CompletionStage<ReadPosition> startAtLogStart(PartitionReader reader) {
    followsLogStart = true;
    return reader.earliest().thenApply(offset -> new ReadPosition(offset, -1));
  }

  private CompletionStage<ReadPosition> startAtTime(PartitionReader reader, Instant time) {
    followsLogStart = true;
    // Read the end offset before searching. Otherwise a record that arrives between the two
    // requests would be skipped.
    return reader
        .latest()
        .thenCompose(last -> reader.firstSince(time).thenApply(found -> found.orElse(last)))
        .thenCompose(
            offset ->
                fetchHighWatermark()
                    .thenApply(
                        highWatermark -> {
                          startTimeFilter = new StartTimeFilter(time.toEpochMilli(), highWatermark);
                          return new ReadPosition(offset, -1);
                        }));
  }

  private CompletionStage<Long> fetchHighWatermark() {
    return client
        .reader(partition.topic(), partition.partition(), IsolationLevel.READ_UNCOMMITTED)
        .thenCompose(reader -> reader.latest().whenComplete((offset, failure) -> reader.stop()));
  }

  /**
   * Starts at the log's end. If the feed has to wait for its partition to be created, none of the
   * records is older than the feed, so it starts at the first one.
   */
  private CompletionStage<ReadPosition> startAtEnd(PartitionReader reader) {
    CompletionStage<Boolean> isMissing =
        assignedTopicId != null
            ? CompletableFuture.completedFuture(false)
            : client
                .metadata()
                .fetchMetadata(partition.topic())
                .handle(
                    (topic, failure) ->
                        failure == null && topic.partitions().size() <= partition.partition());
    return findCurrentEnd(reader)
        .thenCompose(
            end ->
                isMissing.thenCompose(
                    it -> it ? reader.earliest() : CompletableFuture.completedFuture(end)))
        .thenApply(this::rememberStartOffset);
  }

  /**
   * Returns the log's end even while a restore pauses the feed's reader, because producers write
   * meanwhile. The feed's reader is asked too, so that the search ends when that reader is stopped.
   */
  private CompletionStage<Long> findCurrentEnd(PartitionReader reader) {
    var config = settings.validated();
    return client
        .unpausedReader(partition, assignedTopicId, config.rack(), config.isolation())
        .thenCompose(
            unpaused ->
                unpaused
                    .latest()
                    .applyToEither(reader.latest(), Function.identity())
                    .whenComplete((end, failure) -> unpaused.stop()));
  }

  /** Starts where the group is in this partition, although its assignment has named no offset. */
  private CompletionStage<ReadPosition> startAtGroupOffset(PartitionReader reader) {
    if (!commitsOffsets || (commitsInGroup && !usesInitialGroupOffsets)) {
      return startWithoutOffset(reader);
    }
    return findTopicId(reader)
        .thenCompose(topicId -> initialOffsets.resolve(partition.topic(), topicId, this::isStopped))
        .thenCompose(
            offsets -> {
              CommittedOffset committed = offsets.get(partition.partition());
              if (committed != null) {
                return CompletableFuture.completedFuture(
                    new ReadPosition(committed.offset(), committed.leaderEpoch()));
              }
              // With initial offsets, the partition was added after the group first read the topic.
              return usesInitialGroupOffsets ? startAtLogStart(reader) : startWithoutOffset(reader);
            });
  }

  private CompletionStage<UUID> findTopicId(PartitionReader reader) {
    if (assignedTopicId != null) {
      return CompletableFuture.completedFuture(assignedTopicId);
    }
    // Unlike the description, the reader waits for a topic that does not exist yet.
    return reader
        .earliest()
        .thenCompose(earliest -> client.describeTopic(partition.topic()))
        .thenApply(
            topic -> {
              partitionId = new PartitionId(topic.topicId(), partition.partition());
              return topic.topicId();
            });
  }

  private CompletionStage<ReadPosition> startWithoutOffset(PartitionReader reader) {
    return switch (offsetReset) {
      case EARLIEST_THEN_FAIL -> startAtLogStart(reader).thenCompose(this::commitStart);
      case EARLIEST -> startAtLogStart(reader);
      case LATEST -> startAtEnd(reader);
      case FAIL -> CompletableFuture.failedFuture(new NoOffsetForPartitionException(partition));
    };
  }

  /**
   * Commits the position at which the group begins. Without an offset in the partition, the group
   * could not notice later that records were deleted before it read them.
   */
  private CompletionStage<ReadPosition> commitStart(ReadPosition start) {
    if (!commitsOffsets || consumer == null || partitionId == null) {
      return CompletableFuture.completedFuture(start);
    }
    return consumer
        .rewind(
            this::isStopped, new CommittedOffset(partitionId, start.offset(), start.lastEpoch()))
        .thenApply(done -> start);
  }

  /**
   * Remembers the offset to which a start at the log's end was resolved. If a second run of the
   * source looked up the end again, it would skip the records written in between.
   */
  private synchronized ReadPosition rememberStartOffset(long offset) {
    if (startPosition instanceof StartPosition.Latest) {
      startPosition = new StartPosition.At(offset, -1);
    }
    return new ReadPosition(offset, -1);
  }

  /**
   * Returns the valid offset closest to one that is out of range. A forward jump is not committed,
   * so jumping to the log's end would skip more records with every restart.
   */
  private CompletionStage<Long> nearestValidOffset(PartitionReader reader, long outOfRangeOffset) {
    return reader
        .earliest()
        .thenCompose(
            earliest ->
                outOfRangeOffset < earliest
                    ? CompletableFuture.completedFuture(earliest)
                    : reader.latest());
  }

  /**
   * Fetches once, as soon as the memory limit allows it. Returns the next position, which may
   * result from an offset reset, and the fetched records, if any.
   */
  private CompletionStage<Pair<ReadPosition, Optional<Fetched>>> fetchNext(
      PartitionReader reader, ReadPosition from, Materialization materialization) {
    return materialization
        .memoryShare()
        .whenFetchAllowed()
        .thenCompose(
            permitted ->
                reader.fetch(
                    from.offset(),
                    from.lastEpoch(),
                    materialization
                        .memoryShare()
                        .nextFetchBytes(fetchMaxBytes, settings.validated().prefetch() + 1)))
        .handle(
            (fetchResult, failure) -> {
              if (failure != null) {
                Throwable cause = FailureCauses.unwrap(failure);
                boolean hasForeignEpoch =
                    cause instanceof OffsetOutOfRangeException it && it.hasForeignEpoch();
                return recoverPosition(reader, from, cause)
                    .thenCompose(position -> rewindGroupIfNeeded(from, position, hasForeignEpoch))
                    .thenApply(position -> Pair.create(position, Optional.<Fetched>empty()));
              }
              if (partitionId == null) {
                partitionId = new PartitionId(fetchResult.topicId(), partition.partition());
              } else if (failsIfTopicRecreated
                  && !partitionId.topicId().equals(fetchResult.topicId())) {
                throw topicRecreatedException();
              }
              followsLogStart = false;
              return CompletableFuture.completedFuture(
                  handleFetchResult(fetchResult, from, materialization));
            })
        .thenCompose(result -> result);
  }

  private ReadException topicRecreatedException() {
    return new ReadException(
        ErrorCode.UNKNOWN_TOPIC_ID,
        partition.topic(),
        partition.partition(),
        "the topic was deleted and created again, so the position belongs to another topic; restart the consumer, and clear a position that you have stored");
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
                next.offset())
            .withGapHeaders(materialization.expectedOffset())
            .startingAt(startTimeFilter);
    materialization.memoryShare().addResponse(next.offset() - 1, response.records().remaining());
    return Pair.create(next, Optional.of(new Fetched(this, records, next, materialization)));
  }

  /**
   * Chooses where to continue after a log truncation or an out-of-range offset, and notifies the
   * application's listener. Other failures are passed on, as are these two if {@code offset-reset}
   * says so.
   */
  private CompletionStage<ReadPosition> recoverPosition(
      PartitionReader reader, ReadPosition from, Throwable failure) {
    return switch (failure) {
      case LogTruncationException truncated when !failsAtLostPosition() ->
          notifyListener(
              new ConsumerEvent.Truncated(partition, from.offset(), truncated.divergesAt()),
              new ReadPosition(truncated.divergesAt(), truncated.lastEpoch()));
      case LogTruncationException truncated when offsetReset == OffsetReset.EARLIEST_THEN_FAIL ->
          CompletableFuture.failedFuture(
              LostPositions.explain(truncated, partition, groupOfPosition));
      case OffsetOutOfRangeException outOfRange when !failsAtLostPosition() ->
          resetOffset(reader, outOfRange)
              .thenCompose(
                  next ->
                      notifyListener(
                          new ConsumerEvent.OutOfRange(partition, from.offset(), next),
                          new ReadPosition(next, -1)));
      case OffsetOutOfRangeException outOfRange
          when followsLogStart || offsetReset == OffsetReset.EARLIEST_THEN_FAIL ->
          reader.earliest().thenCompose(logStart -> followLogStartOrFail(outOfRange, logStart));
      default -> CompletableFuture.failedFuture(failure);
    };
  }

  private CompletionStage<Long> resetOffset(
      PartitionReader reader, OffsetOutOfRangeException outOfRange) {
    if (usesInitialGroupOffsets && !outOfRange.hasForeignEpoch()) {
      return nearestValidOffset(reader, outOfRange.offset());
    }
    return offsetReset == OffsetReset.LATEST ? reader.latest() : reader.earliest();
  }

  private CompletionStage<ReadPosition> followLogStartOrFail(
      OffsetOutOfRangeException outOfRange, long logStart) {
    if (followsLogStart && logStart > outOfRange.offset()) {
      return commitStart(new ReadPosition(logStart, -1));
    }
    if (offsetReset == OffsetReset.FAIL) {
      return CompletableFuture.failedFuture(outOfRange);
    }
    return client
        .describeTopic(partition.topic())
        .handle(
            (topic, failure) -> {
              boolean isRecreated =
                  failure == null
                      && partitionId != null
                      && !partitionId.topicId().equals(topic.topicId());
              throw isRecreated
                  ? topicRecreatedException()
                  : LostPositions.explain(outOfRange, partition, logStart, groupOfPosition);
            });
  }

  /**
   * Commits the new position after an offset reset, if no record has been emitted yet and the
   * group's old offset lay beyond that position or came from another cluster. An offset beyond the
   * log's end would make each restart skip the new records. The higher leader epoch of an offset
   * from another cluster would make all later commits look outdated.
   */
  private synchronized CompletionStage<ReadPosition> rewindGroupIfNeeded(
      ReadPosition from, ReadPosition to, boolean hasForeignEpoch) {
    boolean mustReplaceOffset = hasForeignEpoch || (commitsInGroup && to.offset() < from.offset());
    // Do not commit once records have been emitted, because they may not be processed yet.
    if (emittedPosition.get() != NOTHING_EMITTED || !mustReplaceOffset) {
      return CompletableFuture.completedFuture(to);
    }
    startPosition = new StartPosition.At(to.offset(), to.lastEpoch());
    return commitStart(to);
  }

  /**
   * Calls the application's listener on the callback pool, and completes with the given position
   * when the listener has returned.
   */
  private CompletionStage<ReadPosition> notifyListener(ConsumerEvent event, ReadPosition next) {
    return CompletableFuture.runAsync(() -> settings.listener().accept(event), client.pool())
        .thenApply(done -> next);
  }
}
