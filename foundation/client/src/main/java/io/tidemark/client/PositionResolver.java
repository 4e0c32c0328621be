package io.tidemark.client;

import io.tidemark.client.ConsumerSettings.OffsetReset;
import io.tidemark.client.PartitionReader.ReadPosition;
import io.tidemark.client.internal.consumer.StartTimeFilter;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides at which offset a {@link PartitionFeed} begins to read, and where it continues when that
 * offset is not in the log. This class is thread-safe.
 *
 * <p>It applies the {@code offset-reset} policy when an offset is out of range. As an exception to
 * that policy, a group member that commits offsets and has {@code offset-reset = latest} moves to
 * the nearest offset that the log has. If retention has deleted its position, it thus continues at
 * the log's start, because jumping to the end would skip more records with every restart. A
 * position from another cluster still moves to the end. A feed that starts at a position which the
 * application has given is never moved, and fails instead.
 */
final class PositionResolver {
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

  private final EmittedPosition emitted;

  private volatile StartTimeFilter startTimeFilter = StartTimeFilter.NONE;

  /**
   * Whether the feed was asked for the oldest available records, and has not fetched yet. If
   * retention deletes them just then, no position is lost.
   */
  private volatile boolean followsLogStart;

  /** Where the next run of the feed's source begins. */
  private volatile StartPosition startPosition;

  /** The partition with its topic's ID; null until the ID is known. */
  private volatile @Nullable PartitionId partitionId;

  /**
   * Creates the resolver for one feed.
   *
   * @param topicId the topic ID from the group's assignment, or null for a manually assigned
   *     partition
   */
  PositionResolver(
      TopicPartition partition,
      @Nullable UUID topicId,
      StartPosition startPosition,
      ConsumerContext context,
      EmittedPosition emitted) {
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
    this.emitted = emitted;
  }

  private boolean failsAtLostPosition() {
    return offsetReset == OffsetReset.FAIL || offsetReset == OffsetReset.EARLIEST_THEN_FAIL;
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

  PartitionId requirePartitionId() {
    PartitionId knownId = partitionId;
    if (knownId == null) {
      throw new IllegalStateException("the topic ID is known before the first record is emitted");
    }
    return knownId;
  }

  StartTimeFilter startTimeFilter() {
    return startTimeFilter;
  }

  /** Opens a reader for the partition, which ignores a topic that the group has not assigned. */
  CompletionStage<PartitionReader> openReader() {
    return client.retryingReader(
        partition, assignedTopicId, settings.validated().rack(), settings.validated().isolation());
  }

  /** Lets the next run of the feed's source continue where this run has ended. */
  void resumeAt(ReadPosition position) {
    startPosition =
        new StartPosition.At(
            position.offset(), position.lastEpoch(), requirePartitionId().topicId());
  }

  /** Returns whether the feed starts at an offset that the log may not have. */
  boolean startsAtGivenOffset() {
    return startPosition instanceof StartPosition.At position && position.offset() > 0;
  }

  /**
   * Notes that a fetch from the topic with this ID has succeeded.
   *
   * @throws ReadException if the feed's position belongs to an earlier topic of the same name
   */
  void handleFetched(UUID topicId) {
    if (partitionId == null) {
      partitionId = new PartitionId(topicId, partition.partition());
    } else if (failsIfTopicRecreated && !partitionId.topicId().equals(topicId)) {
      throw topicRecreatedException();
    }
    followsLogStart = false;
  }

  /** Returns where to continue after a fetch has failed. The stage fails if the feed must end. */
  CompletionStage<ReadPosition> recover(
      PartitionReader reader, ReadPosition from, Throwable cause) {
    boolean hasForeignEpoch = cause instanceof OffsetOutOfRangeException it && it.hasForeignEpoch();
    return recoverPosition(reader, from, cause)
        .thenCompose(position -> rewindGroupIfNeeded(from, position, hasForeignEpoch));
  }

  /**
   * Resolves the start position, such as a timestamp or the log's end, to the first offset to
   * fetch.
   */
  CompletionStage<ReadPosition> resolveStart(PartitionReader reader) {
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
        .thenCompose(
            topicId -> initialOffsets.resolve(partition.topic(), topicId, emitted::isStopped))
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
            emitted::isStopped, new CommittedOffset(partitionId, start.offset(), start.lastEpoch()))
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

  private ReadException topicRecreatedException() {
    return new ReadException(
        ErrorCode.UNKNOWN_TOPIC_ID,
        partition.topic(),
        partition.partition(),
        "the topic was deleted and created again, so the position belongs to another topic; restart the consumer, and clear a position that you have stored");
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
    if (!emitted.isAtStart() || !mustReplaceOffset) {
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
