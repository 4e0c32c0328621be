package io.tidemark.client;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorRef;
import akka.annotation.DoNotInherit;
import akka.japi.Pair;
import akka.stream.ActorAttributes;
import akka.stream.Supervision;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.core.consumer.FetchWait;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Looks up offsets in one partition and reads its records as bytes. Most applications read with a
 * {@link Consumer} instead. Unless a reader was created with {@code READ_UNCOMMITTED}, it stops
 * before the first open transaction, and its sources omit aborted records.
 *
 * <pre>{@code
 * CompletionStage<Long> end = client.reader("orders", 0)
 *     .thenCompose(reader -> reader.latest().whenComplete((offset, failure) -> reader.stop()));
 * }</pre>
 *
 * <p>A reader is thread-safe, follows leader changes, and handles one request at a time. A request
 * that gets no response within {@code tidemark.client.api-timeout} fails with {@link
 * ReadException}, but the streams from {@link #source(long)} wait without a time limit. Once the
 * reader, its client or the actor system has stopped, requests fail with {@link
 * IllegalStateException}.
 */
public final class PartitionReader {
  private static final int FETCH_BYTES = 1 << 20;
  private static final int PROBE_BYTES = 16 << 10;

  private final String topic;
  private final int partition;
  private final ElasticThreadPool pool;
  private final @Nullable Duration timeout;
  private final ActorRef<ReaderActor.Command> actor;
  private final CompletableFuture<Done> terminated;

  /**
   * The pending requests. They are tracked here, so that they also fail if they reach the actor
   * after it has stopped.
   */
  private final Set<CompletableFuture<?>> pendingResults = ConcurrentHashMap.newKeySet();

  private volatile int servedBy = -1;

  /**
   * Creates the handle of a running reader actor.
   *
   * @param timeout the timeout of each request, or null to wait indefinitely
   */
  PartitionReader(
      ReaderActor.Setup setup,
      @Nullable Duration timeout,
      ActorRef<ReaderActor.Command> actor,
      ElasticThreadPool pool) {
    this.pool = pool;
    this.topic = setup.topic();
    this.partition = setup.partition();
    this.terminated = setup.terminated();
    this.timeout = timeout;
    this.actor = actor;
    terminated.thenRun(() -> pendingResults.forEach(this::failAsClosed));
  }

  /**
   * Sends a request to the reader's actor and returns its result. The stage fails if the reader
   * stops first.
   */
  @SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
  private <T> CompletionStage<T> submit(
      Function<CompletableFuture<T>, ReaderActor.ReaderRequest> createRequest) {
    CompletableFuture<T> result = new CompletableFuture<>();
    pendingResults.add(result);
    CompletionStage<T> response =
        result.whenComplete((value, failure) -> pendingResults.remove(result));
    actor.tell(createRequest.apply(result));
    // The reader may have failed its pending requests before this request was added to them.
    if (terminated.isDone()) {
      failAsClosed(result);
    }
    return response;
  }

  private void failAsClosed(CompletableFuture<?> result) {
    result.completeExceptionally(
        new IllegalStateException(
            "the reader of %s-%s is closed, or its actor system has terminated"
                .formatted(topic, partition)));
  }

  /** Returns the first offset that is still in the log. */
  public CompletionStage<Long> earliest() {
    return pool.deliver(listOffset(Position.EARLIEST, -1));
  }

  /**
   * Returns the offset after the last committed record. Unless the reader was created with {@code
   * READ_UNCOMMITTED}, the result does not go beyond the start of the first open transaction.
   */
  public CompletionStage<Long> latest() {
    return pool.deliver(listOffset(Position.LATEST, -1));
  }

  /**
   * Returns the offset of the first committed record whose timestamp is at or after the given time,
   * or empty if there is none yet. Fails with {@link IllegalArgumentException} if the time cannot
   * be expressed in milliseconds since the epoch, such as {@link Instant#MIN}.
   */
  public CompletionStage<OptionalLong> firstSince(Instant time) {
    long timestamp;
    try {
      timestamp = Objects.requireNonNull(time, "time").toEpochMilli();
    } catch (ArithmeticException e) {
      return CompletableFuture.failedFuture(
          new IllegalArgumentException(
              "time %s is outside the range of timestamps; to read all records, start at the earliest offset"
                  .formatted(time),
              e));
    }
    return pool.deliver(
        listOffset(Position.AT_TIME, timestamp)
            .thenApply(offset -> offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset)));
  }

  private CompletionStage<Long> listOffset(Position position, long timestamp) {
    return submit(result -> new ReaderActor.ListOffset(position, timestamp, timeout, result));
  }

  /**
   * Fetches record batches from an offset as they are stored, including transaction markers and
   * aborted records, so use {@link #source(long)} to read what was committed. If no records arrive
   * within 500 ms, the result is empty. Fails with {@link OffsetOutOfRangeException} if the offset
   * is not in the log.
   */
  public CompletionStage<Batches> fetch(long offset) {
    return pool.deliver(
        fetch(new ReadPosition(offset, -1), FETCH_BYTES, FetchWait.BRIEF, timeout)
            .thenApply(
                fetchResult ->
                    new FetchedBatches(
                        fetchResult.response().records(), fetchResult.response().highWatermark())));
  }

  /** The raw result of a fetch. */
  @DoNotInherit
  public interface Batches {
    /**
     * Returns whole record batches in Kafka's format v2. The first batch may begin before the
     * requested offset.
     */
    ByteBuffer records();

    /** Returns the offset that follows the partition's last committed record. */
    long highWatermark();
  }

  private record FetchedBatches(ByteBuffer records, long highWatermark) implements Batches {}

  /**
   * Fetches record batches from an offset, without a timeout. Fails with {@link
   * OffsetOutOfRangeException} if the offset is not in the log, and with {@link
   * LogTruncationException} if the preceding records have been replaced.
   */
  CompletionStage<ReaderActor.FetchResult> fetch(
      ReadPosition from, int maxBytes, FetchWait waiting) {
    return fetch(from, maxBytes, waiting, null);
  }

  private CompletionStage<ReaderActor.FetchResult> fetch(
      ReadPosition from, int maxBytes, FetchWait waiting, @Nullable Duration requestTimeout) {
    return this.<ReaderActor.FetchResult>submit(
            result ->
                new ReaderActor.Read(
                    from.offset(), from.lastEpoch(), maxBytes, waiting, requestTimeout, result))
        .thenApply(
            fetchResult -> {
              servedBy = fetchResult.broker();
              return fetchResult;
            });
  }

  /** Returns the ID of the broker that served the last fetch, or -1 before the first fetch. */
  public int servedBy() {
    return servedBy;
  }

  /**
   * Returns a source that emits all records from an offset onwards and never completes. It resumes
   * after outages of any length. The stream fails with {@link OffsetOutOfRangeException} if the
   * next offset is not in the log, and with {@link LogTruncationException} if an unclean leader
   * election has replaced emitted records.
   */
  public Source<ConsumerRecord<ByteBuffer, ByteBuffer>, NotUsed> source(long offset) {
    return source(offset, Long.MAX_VALUE);
  }

  /**
   * Like {@link #source(long)}, but completes when it has reached the offset {@code until},
   * exclusive.
   */
  public Source<ConsumerRecord<ByteBuffer, ByteBuffer>, NotUsed> source(long offset, long until) {
    return Source.lazySingle(() -> new AtomicLong(offset))
        .flatMapConcat(
            expectedOffset ->
                Source.unfoldAsync(
                    new ReadPosition(offset, -1), from -> fetchNext(from, until, expectedOffset)))
        // Not mapConcat, which would decompress and build all records of a response at once.
        .flatMapConcat(records -> Source.fromIterator(() -> records))
        // A resuming supervision strategy would silently drop the rest of a fetch response.
        .addAttributes(ActorAttributes.withSupervisionStrategy(Supervision.getStoppingDecider()));
  }

  /**
   * Fetches once, and returns the next position with the records, or empty if the position has
   * reached {@code until}.
   */
  private CompletionStage<Optional<Pair<ReadPosition, FetchedRecords>>> fetchNext(
      ReadPosition from, long until, AtomicLong expectedOffset) {
    if (from.offset() >= until) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return fetch(from, FETCH_BYTES, FetchWait.PARK_IF_IDLE)
        .thenApply(
            fetchResult -> {
              var records =
                  new FetchedRecords(
                          topic,
                          fetchResult.topicId(),
                          partition,
                          fetchResult.response(),
                          from.offset(),
                          until)
                      .withGapHeaders(expectedOffset);
              return Optional.of(Pair.create(from.after(fetchResult.response()), records));
            });
  }

  /**
   * The position of the next record to read.
   *
   * @param lastEpoch leader epoch of the record before the offset; −1 when unknown
   */
  record ReadPosition(long offset, int lastEpoch) {
    /**
     * Returns the position that follows a fetch response. It advances even if the response contains
     * only transaction markers and aborted records.
     */
    ReadPosition after(FetchResponse response) {
      List<RecordBatch> batches = RecordBatches.parse(response.records());
      if (batches.isEmpty()) {
        return this;
      }
      RecordBatch last = batches.get(batches.size() - 1);
      return new ReadPosition(
          Math.min(last.nextOffset(), response.highWatermark()), last.leaderEpoch());
    }
  }

  /**
   * Returns whether a range of offsets may contain a record, as opposed to only transaction markers
   * and removed offsets.
   */
  CompletionStage<Boolean> mayContainRecord(long from, long until) {
    if (from >= until) {
      return CompletableFuture.completedFuture(false);
    }
    return fetch(new ReadPosition(from, -1), PROBE_BYTES, FetchWait.BRIEF, timeout)
        .thenCompose(
            fetchResult -> {
              long next = new ReadPosition(from, -1).after(fetchResult.response()).offset();
              // If the fetch made no progress, the rest of the range is unknown, so assume a
              // record.
              if (next <= from) {
                return CompletableFuture.completedFuture(true);
              }
              var records =
                  new FetchedRecords(
                      topic, fetchResult.topicId(), partition, fetchResult.response(), from, until);
              return records.hasNext()
                  ? CompletableFuture.completedFuture(true)
                  : mayContainRecord(next, until);
            });
  }

  /** Reads the record at an offset. The result is empty if compaction has removed the record. */
  CompletionStage<Optional<ConsumerRecord<ByteBuffer, ByteBuffer>>> readRecord(long offset) {
    return fetch(new ReadPosition(offset, -1), PROBE_BYTES, FetchWait.BRIEF, timeout)
        .thenApply(
            result -> {
              var records =
                  new FetchedRecords(
                      topic, result.topicId(), partition, result.response(), offset, offset + 1);
              return records.hasNext() ? Optional.of(records.next()) : Optional.empty();
            });
  }

  /** Fails like {@link #fetch(ReadPosition, int, FetchWait)} if the position is not in the log. */
  CompletionStage<Done> checkPosition(long offset, int lastEpoch) {
    return fetch(new ReadPosition(offset, lastEpoch), PROBE_BYTES, FetchWait.NONE, timeout)
        .thenApply(fetched -> Done.getInstance());
  }

  /** Deletes the records before the offset, and returns the log's new start offset. */
  CompletionStage<Long> deleteBefore(long offset) {
    return submit(result -> new ReaderActor.DeleteBefore(offset, timeout, result));
  }

  /**
   * Stops the reader and fails its pending requests. There is nothing to drain, so the stage
   * completes immediately. Calling this method again has no further effect.
   */
  public CompletionStage<Done> stop() {
    terminated.complete(Done.getInstance());
    actor.tell(new ReaderActor.Close());
    return pool.deliver(terminated.copy());
  }
}
