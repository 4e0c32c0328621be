package io.tidemark.client;

import io.tidemark.internal.dispatch.FailureCauses;
import static java.util.Objects.requireNonNull;

import akka.NotUsed;
import akka.japi.Pair;
import akka.stream.KillSwitches;
import akka.stream.OverflowStrategy;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.Source;
import io.tidemark.client.PartitionReader.ReadPosition;
import io.tidemark.client.internal.consumer.FetchMemoryLimiter;
import io.tidemark.client.internal.consumer.OffsetGapDetector;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.replica.FetchResponse;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the records of one partition for a consumer, as a stream source with one element per
 * fetch. {@link DeserializeStage} later emits the individual records. The feed finds the start
 * offset, and applies the {@code offset-reset} policy when an offset is out of range. As an
 * exception to that policy, a group member that commits offsets and has {@code offset-reset =
 * latest} moves to the nearest offset that the log has. If retention has deleted its position, it
 * thus continues at the log's start, because jumping to the end would skip more records with every
 * restart. A position from another cluster still moves to the end.
 *
 * <p>Invariant: after {@link #stop}, no further record is emitted, and {@link #end} is the position
 * after the last one. When a partition is revoked, the consumer therefore knows which commit to
 * wait for before another member takes over.
 */
final class PartitionFeed {
  private static final ReadPosition NOTHING = new ReadPosition(-1, -1);
  private static final ReadPosition STOPPED = new ReadPosition(-2, -1);

  /**
   * The records of one fetch.
   *
   * @param lastOffset the last fetched offset, which may be that of a marker or an aborted record
   */
  record Fetched(PartitionFeed feed, FetchedRecords records, long lastOffset, Run run) {}

  /**
   * The state of one materialization of {@link #source}. It is not shared, because a cancelled
   * stream may still emit records after the next one has started.
   *
   * @param share accounts for the memory of the fetched records
   * @param expected the offset that should come next, from which {@link FetchedRecords#markingGaps}
   *     detects compaction gaps; −1 before the first fetch
   */
  record Run(FetchMemoryLimiter.Share share, OffsetGapDetector order, AtomicLong expected) {
    Run(FetchMemoryLimiter.Share share) {
      this(share, new OffsetGapDetector(), new AtomicLong(-1));
    }
  }

  /**
   * What all feeds of one consumer share.
   *
   * @param byHand whether the consumer's partitions were assigned manually rather than by a group
   * @param commits whether the consumer commits offsets
   */
  record ConsumerContext(
      ConsumerHandle consumer,
      FetchMemoryLimiter memory,
      InitialGroupOffsets first,
      boolean byHand,
      boolean commits) {}

  private final TopicPartition partition;
  private final TidemarkClient client;
  private final ConsumerSettings<?, ?> settings;
  private final ConsumerHandle consumer;
  private final InitialGroupOffsets first;
  private final boolean commitsInGroup;

  private final boolean commits;

  /**
   * Whether the consumer is a group member that commits offsets and has {@code offset-reset =
   * latest}.
   */
  private final boolean usesInitialGroupOffsets;

  /**
   * Whether the feed fails if the topic is deleted and created again, because its positions are
   * stored with the old topic's ID.
   */
  private final boolean keepsTopic;

  /**
   * The ID of the topic that the group has assigned, or null for a manually assigned partition. The
   * feed never reads a new topic of the same name, but waits for the group to revoke the partition.
   */
  private final @Nullable UUID assigned;

  private final int fetchMaxBytes;
  private final FetchMemoryLimiter memory;
  private final SharedKillSwitch kill;
  private final PartitionOffset.OffsetCounters counts = new PartitionOffset.OffsetCounters();

  /** Where the next run of {@link #source} begins. */
  private volatile StartPosition start;

  /** The partition with its topic's ID; null until the ID is known. */
  private volatile @Nullable PartitionId id;

  /** The position after the last emitted record, or {@link #STOPPED}. */
  private final AtomicReference<ReadPosition> emitted = new AtomicReference<>(NOTHING);

  private volatile ReadPosition end = NOTHING;

  /**
   * Creates a feed, which fetches nothing until its {@link #source} is run.
   *
   * @param topicId the topic ID from the group's assignment, or null for a manually assigned partition
   */
  PartitionFeed(
      TopicPartition partition,
      @Nullable UUID topicId,
      StartPosition start,
      ConsumerContext shared) {
    this.partition = partition;
    UUID stored = start instanceof StartPosition.At at ? at.topicId() : null;
    UUID known = topicId == null ? stored : topicId;
    this.id = known == null ? null : new PartitionId(known, partition.partition());
    this.assigned = shared.byHand() ? null : topicId;
    this.start = start;
    this.settings = shared.consumer().settings();
    this.client = settings.client();
    this.fetchMaxBytes = settings.fetchMaxBytes();
    this.memory = shared.memory();
    this.consumer = shared.consumer();
    this.first = shared.first();
    this.commits = shared.commits();
    this.commitsInGroup = shared.commits() && assigned != null;
    this.usesInitialGroupOffsets =
        commitsInGroup && settings.offsetReset() == ConsumerSettings.OffsetReset.LATEST;
    this.keepsTopic = (shared.byHand() && shared.commits()) || stored != null;
    this.kill = KillSwitches.shared(partition.toString());
  }

  TopicPartition partition() {
    return partition;
  }

  StartPosition start() {
    return start;
  }

  /**
   * Records that the application has processed everything before this position, so that the source
   * resumes there if it is run again.
   */
  synchronized void handled(CommittedOffset next) {
    if (!(start instanceof StartPosition.At at)
        || next.isBeyond(new CommittedOffset(next.partition(), at.offset(), at.lastEpoch()))) {
      start = new StartPosition.At(next.offset(), next.leaderEpoch());
    }
  }

  /** Returns a flow that passes elements through, and completes when this feed is stopped. */
  <T> Flow<T, T, NotUsed> untilStopped() {
    return Flow.<T>create().via(kill.flow());
  }

  @Nullable PartitionId id() {
    return id;
  }

  /** Returns the position after the last emitted record, or null if no record was emitted. Call this method only after {@link #stop}. */
  @Nullable CommittedOffset end() {
    ReadPosition last = end;
    return last == NOTHING ? null : new CommittedOffset(requirePartitionId(), last.offset(), last.lastEpoch()); }

private PartitionId requirePartitionId() { PartitionId knownId = id; if (knownId == null) { throw new IllegalStateException("the topic ID is known before the first record is emitted"); } return knownId; }

  /** Stops the feed: it emits no further records. */
  void stop() {
    ReadPosition last = emitted.getAndSet(STOPPED);
    if (last != STOPPED) {
      end = last;
    }
    kill.shutdown();
  }

  boolean isStopped() {
    return emitted.get() == STOPPED;
  }

  /**
   * Advances the emitted position past a record, unless the feed has been stopped. Call this method directly before emitting the record.
   *
   * @return false when the record must not be emitted, because another consumer may already have
   *     the partition
   */
  boolean mayEmit(ConsumerRecord<?, ?> record) {
    ReadPosition next = new ReadPosition(record.nextOffset(), record.leaderEpoch());
    // Update atomically, so that only a stop rejects the record, and not a concurrent update by a
    // cancelled run that is still emitting.
    return emitted.accumulateAndGet(next, (old, now) -> old == STOPPED ? old : now) != STOPPED;
  }

  CommittableOffset committable(ConsumerRecord<?, ?> record, OffsetGapDetector order) {
    return new CommittableOffset(
        partition,
        record.offset(),
        new CommittedOffset(requirePartitionId(), record.nextOffset(), record.leaderEpoch()),
        consumer,
        order);
  }

  PartitionOffset forTransaction(ConsumerRecord<?, ?> record) {
    return new PartitionOffset(committable(record, counts.order), counts);
  }

  /** Returns a source of this partition's fetch responses, which completes when the feed is stopped. Each materialization opens a reader of its own. */
  Source<Fetched, NotUsed> source() {
    return Source.lazySource(this::open).via(kill.flow()).mapMaterializedValue(used -> notUsed());
  }

  private static NotUsed notUsed() {
    return NotUsed.getInstance();
  }

  private Source<Fetched, NotUsed> open() {
    if (isStopped()) {
      return Source.empty();
    }
    return Source.completionStageSource(
            client
                .retryingReader(partition, assigned, settings.rack(), settings.isolation())
                .thenApply(this::fetches))
        .mapMaterializedValue(used -> notUsed());
  }

  private Source<Fetched, NotUsed> fetches(PartitionReader reader) {
    Run run = new Run(memory.open());
    return Source.completionStage(begin(reader, start))
        .flatMapConcat(
            place ->
                Source.unfoldAsync(place, from -> next(reader, from, run).thenApply(Optional::of)))
        .filter(Optional::isPresent)
        .map(Optional::get)
        .buffer(settings.prefetch(), OverflowStrategy.backpressure())
        .watchTermination(
            (used, done) -> {
              ForeignStages.detach(done)
                  .whenComplete(
                      (ok, failure) -> {
                        run.share().close();
                        reader.stop();
                      });
              return notUsed();
            });
  }

  /** Resolves a start position, such as a timestamp or the log's end, to the first offset to fetch. */
  private CompletionStage<ReadPosition> begin(PartitionReader reader, StartPosition start) {
    if (start instanceof StartPosition.At at) {
      return CompletableFuture.completedFuture(new ReadPosition(at.offset(), at.lastEpoch()));
    }
    CompletionStage<Long> offset;
    if (start instanceof StartPosition.Since since) {
      // Read the end offset before searching. Otherwise a record that arrives between the two
      // requests would be skipped.
      offset =
          reader
              .latest()
              .thenCompose(
                  last -> reader.firstSince(since.time()).thenApply(found -> found.orElse(last)));
    } else if (start instanceof StartPosition.Earliest) {
      offset = reader.earliest();
    } else if (start instanceof StartPosition.Latest) {
      offset = reader.latest();
    } else if (start instanceof StartPosition.Uncommitted) {
      offset =
          usesInitialGroupOffsets
              ? firstOfGroup(reader)
              : byPolicy(reader, new NoOffsetForPartitionException(partition));
    } else {
      throw new IllegalArgumentException("unknown start " + start);
    }
    return offset.thenApply(this::begunAt);
  }

  /**
   * Remembers the offset to which a start at the log's end was resolved. If a second run of the
   * source looked up the end again, it would skip the records written in between.
   */
  private synchronized ReadPosition begunAt(long offset) {
    if (start instanceof StartPosition.Latest) {
      start = new StartPosition.At(offset, -1);
    }
    return new ReadPosition(offset, -1);
  }

  /** Returns the offset at which a group with {@code offset-reset = latest} starts in this partition. A partition that was added after the group first read the topic starts at its earliest offset. */
  private CompletionStage<Long> firstOfGroup(PartitionReader reader) {
    return first
        .of(partition.topic(), requireNonNull(assigned, "only partitions that a group has assigned use its initial offsets"), this::isStopped)
        .thenApply(offsets -> offsets.get(partition.partition()))
        .thenCompose(
            own -> own == null ? reader.earliest() : CompletableFuture.completedFuture(own));
  }

  /**
   * Returns the valid offset closest to one that is out of range. A forward jump is not committed,
   * so jumping to the log's end would skip more records with every restart.
   */
  private CompletionStage<Long> nearest(PartitionReader reader, long missing) {
    return reader
        .earliest()
        .thenCompose(
            earliest ->
                missing < earliest ? CompletableFuture.completedFuture(earliest) : reader.latest());
  }

  /** Returns the offset that the {@code offset-reset} policy selects, or fails with the given exception if the policy is {@code fail}. */
  private CompletionStage<Long> byPolicy(PartitionReader reader, RuntimeException otherwise) {
    return switch (settings.offsetReset()) {
      case EARLIEST -> reader.earliest();
      case LATEST -> reader.latest();
      case FAIL -> CompletableFuture.failedFuture(otherwise);
    };
  }

  /** Fetches once, as soon as the memory limit allows it. Returns the next position, which may result from an offset reset, and the fetched records, if any. */
  private CompletionStage<Pair<ReadPosition, Optional<Fetched>>> next(
      PartitionReader reader, ReadPosition from, Run run) {
    return run.share()
        .mayFetch()
        .thenCompose(
            now ->
                reader.fetch(
                    from.offset(),
                    from.lastEpoch(),
                    run.share().fetchBytes(fetchMaxBytes, settings.prefetch() + 1)))
        .handle(
            (served, failure) -> {
              if (failure != null) {
                Throwable cause =
                    FailureCauses.cause(failure);
                boolean isForeign = cause instanceof OffsetOutOfRangeException it && it.isForeign();
                return recoverPosition(reader, from, cause)
                    .thenCompose(place -> rewindGroup(from, place, isForeign))
                    .thenApply(place -> Pair.create(place, Optional.<Fetched>empty()));
              }
              if (id == null) {
                id = new PartitionId(served.topicId(), partition.partition());
              } else if (keepsTopic && !id.topicId().equals(served.topicId())) {
                throw new ReadException(
                    ErrorCode.UNKNOWN_TOPIC_ID,
                    partition.topic(),
                    partition.partition(),
                    "the topic was deleted and created again, so the position belongs to another topic; restart the consumer, and clear a position that you have stored");
              }
              return CompletableFuture.completedFuture(accept(served, from, run));
            })
        .thenCompose(result -> result);
  }

  /** Charges a fetch response to the buffer memory, and returns the next position together with the response's records, if it has any. */
  private Pair<ReadPosition, Optional<Fetched>> accept(
      ReaderActor.FetchResult served, ReadPosition from, Run run) {
    FetchResponse response = served.response();
    run.expected().compareAndSet(-1, from.offset());
    ReadPosition next = from.behind(response);
    if (next.offset() <= from.offset()) {
      return Pair.create(next, Optional.empty());
    }
    var records =
        new FetchedRecords(
                partition.topic(),
                served.topicId(),
                partition.partition(),
                response,
                from.offset(),
                next.offset())
            .markingGaps(run.expected());
    run.share().fetched(next.offset() - 1, response.records().remaining());
    return Pair.create(next, Optional.of(new Fetched(this, records, next.offset() - 1, run)));
  }

  /** Chooses where to continue after a log truncation or an out-of-range offset, and notifies the application's listener. Other failures are passed on, as are these two with {@code offset-reset = fail}. */
  private CompletionStage<ReadPosition> recoverPosition(
      PartitionReader reader, ReadPosition from, Throwable failure) {
    if (failure instanceof LogTruncationException truncated
        && settings.offsetReset() != ConsumerSettings.OffsetReset.FAIL) {
      long next = truncated.divergesAt();
      return tell(
          new ConsumerEvent.Truncated(partition, from.offset(), next),
          new ReadPosition(next, truncated.lastEpoch()));
    }
    if (failure instanceof OffsetOutOfRangeException outOfRange) {
      boolean movesToNearest = usesInitialGroupOffsets && !outOfRange.isForeign();
CompletionStage<Long> resetOffset = movesToNearest ? nearest(reader, from.offset()) : byPolicy(reader, outOfRange);
return resetOffset
          .thenCompose(
              next ->
                  tell(
                      new ConsumerEvent.OutOfRange(partition, from.offset(), next),
                      new ReadPosition(next, -1)));
    }
    return CompletableFuture.failedFuture(failure);
  }

  /**
   * Commits the new position after an offset reset, if the group's old offset lay beyond that position or came from another cluster. An offset beyond the log's end would
   * make each restart skip the new records. The higher leader epoch of an offset from another
   * cluster would make all later commits look outdated.
   */
  private synchronized CompletionStage<ReadPosition> rewindGroup(
      ReadPosition from, ReadPosition to, boolean isForeign) {
    boolean mustReplaceOffset = isForeign || (commitsInGroup && to.offset() < from.offset());
// Do not commit once records have been emitted, because they may not be processed yet.
    if (emitted.get() != NOTHING
        || !mustReplaceOffset) {
      return CompletableFuture.completedFuture(to);
    }
    start = new StartPosition.At(to.offset(), to.lastEpoch());
    if (!commits || id == null) {
      return CompletableFuture.completedFuture(to);
    }
    return consumer
        .rewind(this::isStopped, new CommittedOffset(id, to.offset(), to.lastEpoch()))
        .thenApply(done -> to);
  }

  /** Calls the application's listener on the callback pool, and completes with the given position when the listener has returned. */
  private CompletionStage<ReadPosition> tell(ConsumerEvent event, ReadPosition next) {
    return CompletableFuture.runAsync(() -> settings.listener().accept(event), client.pool())
        .thenApply(told -> next);
  }
}
