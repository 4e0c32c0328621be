package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.model.StatusCodes;
import akka.stream.ActorAttributes;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.actor.LogAccess;
import io.tidemark.internal.protocol.PartitionId;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the committed records of one partition for an HTTP request, forwards or backwards, within a
 * time limit. It reads with the node's own permissions, so the caller must have checked the ACLs.
 *
 * <p>A log can only be read forwards, and compaction or aborted transactions leave offsets without
 * records. A scan therefore reads one range of offsets after another, each larger than the last.
 *
 * <p>Invariant: a scan either advances or fails, and has examined every record between the offset
 * at which it began and the position that it returns.
 *
 * @param startOffset the log start offset
 * @param endOffset the last stable offset
 * @param position where the request begins, from {@code startOffset} to {@code endOffset}
 * @param giveUpNanos the value of {@link System#nanoTime} after which nothing more is read
 */
record PartitionScanner(
    PartitionReader reader, long startOffset, long endOffset, long position, long giveUpNanos) {
  static final int RECORDS_PER_PAGE = 50;

  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(5);

  /** Shorter than the timeouts of the page and of Akka HTTP, whose errors name no partition. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(12);

  private static final int FIRST_FORWARD_RANGE = 16_384;

  /** Small, because a backward scan can use a range only if it has read all of it. */
  private static final int FIRST_BACKWARD_RANGE = 8;

  private static final int RANGE_GROWTH = 8;

  /** Where a request begins: at the first record since the time if there is one, or the offset. */
  record Start(long offset, @Nullable Instant time) {
    static final Start EARLIEST = at(0);
    static final Start END = at(Long.MAX_VALUE);

    static Start at(long offset) {
      return new Start(offset, null);
    }

    /** Returns the start that the parameter {@code offset} or {@code time} names, if any. */
    static Optional<Start> of(ApiRequest request) {
      if (request.hasParameter("offset")) {
        return Optional.of(at(request.longParameter("offset", Long.MAX_VALUE)));
      }
      if (!request.hasParameter("time")) {
        return Optional.empty();
      }
      try {
        long timeMs = Instant.parse(request.parameter("time")).toEpochMilli();
        return Optional.of(new Start(0, Instant.ofEpochMilli(timeMs)));
      } catch (DateTimeException | ArithmeticException _) {
        throw request.invalidParameter("time", "a time such as 2025-01-31T12:00:00Z");
      }
    }
  }

  /**
   * What a scan looks for.
   *
   * @param limit the offset at which to stop. The scan goes backwards if it is below the start
   * @param convert copies what is needed of a record, so that the scan can let go of its batch
   * @param time how long to go on reading after the scan has advanced
   */
  record Query<T>(
      long limit,
      RecordKeyFilter keys,
      Function<ConsumerRecord<ByteBuffer, ByteBuffer>, T> convert,
      Duration time) {}

  /**
   * Up to a page of records, in the order of the scan.
   *
   * @param position the offset from which a further scan in the same direction continues
   */
  record Scan<T>(List<T> records, long position) {}

  /** Looks up the partition's offsets. The caller must {@link #close} the result. */
  static CompletionStage<PartitionScanner> open(Node node, TopicPartition partition, Start start) {
    if (lacksLeader(node.broker().image(), partition)) {
      return CompletableFuture.failedFuture(new IllegalStateException("it has no leader"));
    }
    long giveUpNanos = System.nanoTime() + REQUEST_TIMEOUT.toNanos();
    return node.client()
        .reader(partition.topic(), partition.partition())
        .thenCompose(
            reader ->
                lookUpOffsets(reader, start, giveUpNanos)
                    .toCompletableFuture()
                    .orTimeout(LEADER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .whenComplete(
                        (_, failure) -> {
                          if (failure != null) {
                            reader.stop();
                          }
                        }));
  }

  /** Opens a partition for one action. If it is unreadable, the request fails with status 503. */
  static <T> CompletionStage<T> use(
      Node node,
      TopicPartition partition,
      Start start,
      Function<PartitionScanner, CompletionStage<T>> action) {
    return open(node, partition, start)
        .thenCompose(scanner -> action.apply(scanner).whenComplete((_, _) -> scanner.close()))
        .exceptionally(
            failure -> {
              throw new HttpException(
                  StatusCodes.SERVICE_UNAVAILABLE,
                  "Partition %s cannot be read: %s".formatted(partition, reasonOf(failure)));
            });
  }

  /** Says why a partition could not be opened or scanned. */
  static String reasonOf(Throwable failure) {
    Throwable cause = FailureCauses.unwrap(failure);
    if (cause instanceof TimeoutException) {
      return "its leader has not answered in time";
    }
    return Optional.ofNullable(cause.getMessage()).orElseGet(cause::toString);
  }

  private static boolean lacksLeader(MetadataImage image, TopicPartition partition) {
    List<PartitionId> ids = image.partitionsOf(partition.topic());
    return partition.partition() < ids.size()
        && image.requirePartition(ids.get(partition.partition())).leader() < 0;
  }

  private static CompletionStage<PartitionScanner> lookUpOffsets(
      PartitionReader reader, Start start, long giveUpNanos) {
    CompletionStage<Long> wanted =
        start.time() == null
            ? CompletableFuture.completedFuture(start.offset())
            : reader.firstSince(start.time()).thenApply(it -> it.orElse(Long.MAX_VALUE));
    return wanted.thenCompose(
        offset ->
            reader
                .earliest()
                .thenCombine(
                    reader.latest(),
                    (earliest, end) -> {
                      // Retention can delete records of a transaction that is still open.
                      long first = Math.min(earliest, end);
                      return new PartitionScanner(
                          reader, first, end, Math.clamp(offset, first, end), giveUpNanos);
                    }));
  }

  void close() {
    reader.stop();
  }

  /** Scans from an offset until a page is full, the limit is reached or the time is up. */
  <T> CompletionStage<Scan<T>> scan(long from, Query<T> query, ActorSystem<?> system) {
    return new Progress<>(this, from, query, system)
        .readRange(query.limit() < from ? FIRST_BACKWARD_RANGE : FIRST_FORWARD_RANGE);
  }

  /** The state of one scan. Its ranges are read one after the other, so it needs no lock. */
  private static final class Progress<T> {
    private record Found<T>(long offset, T record) {}

    private final PartitionScanner scanner;
    private final Query<T> query;
    private final ActorSystem<?> system;
    private final long origin;
    private final long pauseNanos;
    private final boolean isBackward;
    private final List<T> records = new ArrayList<>();

    /** What a backward scan has found in the current range, in the order of the log. */
    private final Deque<Found<T>> newestInRange = new ArrayDeque<>();

    private long position;
    private boolean isRangeComplete;

    Progress(PartitionScanner scanner, long origin, Query<T> query, ActorSystem<?> system) {
      this.scanner = scanner;
      this.query = query;
      this.system = system;
      this.origin = origin;
      this.position = origin;
      this.pauseNanos = System.nanoTime() + query.time().toNanos();
      this.isBackward = query.limit() < origin;
    }

    CompletionStage<Scan<T>> readRange(long maxOffsets) {
      long offsets = Math.min(maxOffsets, Math.abs(query.limit() - position));
      long now = System.nanoTime();
      long allowedNanos =
          Math.min(
              scanner.giveUpNanos() - now,
              position == origin ? LEADER_TIMEOUT.toNanos() : pauseNanos - now);
      if (offsets == 0 || records.size() == RECORDS_PER_PAGE || allowedNanos <= 0) {
        return result();
      }
      long from = isBackward ? position - offsets : position;
      isRangeComplete = false;
      return scanner
          .reader()
          .source(from, from + offsets)
          .map(Optional::of)
          // An empty element marks the end of the range, as opposed to the end of the time.
          .concat(Source.single(Optional.<ConsumerRecord<ByteBuffer, ByteBuffer>>empty()))
          .takeWithin(Duration.ofNanos(allowedNanos))
          .takeWhile(it -> it.isPresent() ? examine(it.get()) : completeRange(from, offsets))
          .toMat(ForeignStages.detachSink(Sink.ignore()), Keep.right())
          .addAttributes(ActorAttributes.dispatcher(LogAccess.CLIENT_DISPATCHER))
          .run(system)
          .thenCompose(_ -> isRangeComplete ? readRange(offsets * RANGE_GROWTH) : result());
    }

    /** Keeps the record if the query selects it, and returns whether to read on. */
    private boolean examine(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
      boolean isSelected = query.keys().selects(record.key());
      if (isBackward) {
        if (isSelected) {
          newestInRange.addLast(new Found<>(record.offset(), query.convert().apply(record)));
          if (records.size() + newestInRange.size() > RECORDS_PER_PAGE) {
            newestInRange.removeFirst();
          }
        }
        return true;
      }
      if (isSelected) {
        records.add(query.convert().apply(record));
      }
      position = record.offset() + 1;
      // After a slow fetch, pausing at its first record would waste the rest of the fetch.
      boolean mayPause = position - origin >= RECORDS_PER_PAGE;
      return records.size() < RECORDS_PER_PAGE && !(mayPause && System.nanoTime() - pauseNanos > 0);
    }

    private boolean completeRange(long from, long offsets) {
      isRangeComplete = true;
      if (isBackward) {
        newestInRange.reversed().forEach(found -> records.add(found.record()));
        // A full page may have had no room for the range's older records.
        position = records.size() == RECORDS_PER_PAGE ? newestInRange.getFirst().offset() : from;
        newestInRange.clear();
      } else {
        position = from + offsets;
      }
      return false;
    }

    private CompletionStage<Scan<T>> result() {
      if (position == origin && position != query.limit()) {
        return CompletableFuture.failedFuture(new TimeoutException());
      }
      return CompletableFuture.completedFuture(new Scan<>(List.copyOf(records), position));
    }
  }
}
