package io.tidemark.management.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.model.StatusCodes;
import akka.stream.ActorAttributes;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.partition.actor.LogAccess;
import io.tidemark.machines.internal.core.model.StoredValueFormatter;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP endpoint behind the dashboard's record browser. It returns up to 50 committed records of
 * a partition: the latest ones, those from an offset or a time, or those with a given key.
 *
 * <p>A log has no index by key, so a search may have to scan the whole partition. To limit the
 * load, each request scans for at most a second, and returns the offset from which the caller can
 * continue.
 */
final class RecordSearch {
  private static final int MAX_RECORDS = 50;
  private static final int MAX_HEADERS = 20;
  private static final Duration MAX_SCAN_TIME = Duration.ofSeconds(1);

  /** Limits concurrent searches, because each one holds a fetch response in memory. */
  private static final Semaphore SEARCH_PERMITS = new Semaphore(8);

  /**
   * The records that one request has found.
   *
   * @param next the offset from which to continue the search
   * @param end the last stable offset
   * @param partitions the topic's partition count
   */
  record SearchResult(List<DisplayedRecord> records, long next, long end, int partitions) {}

  record DisplayedRecord(
      int partition,
      long offset,
      long timeMs,
      @Nullable String key,
      @Nullable String value,
      List<String> headers) {}

  private RecordSearch() {}

  /**
   * Searches the partition that the request names. Fails with status 429 if too many searches are
   * already running.
   */
  static CompletionStage<SearchResult> run(ApiRequest apiRequest, ActorSystem<?> system) {
    TopicPartition topicPartition = apiRequest.authorizePartition(Operation.READ);
    if (!SEARCH_PERMITS.tryAcquire()) {
      throw new HttpException(
          StatusCodes.TOO_MANY_REQUESTS, "Too many searches run on this node; try again");
    }
    return apiRequest
        .node()
        .client()
        .reader(topicPartition.topic(), topicPartition.partition(), IsolationLevel.READ_COMMITTED)
        .thenCompose(
            reader ->
                reader
                    .latest()
                    .thenCompose(
                        end ->
                            findStartOffset(apiRequest, reader, end)
                                .thenCompose(
                                    fromOffset ->
                                        scan(apiRequest, reader, fromOffset, end, system)))
                    .whenComplete((found, failure) -> reader.stop()))
        .whenComplete((found, failure) -> SEARCH_PERMITS.release());
  }

  /**
   * Returns the offset at which to start scanning. Unless the request has an offset or a time, a
   * search by key starts at the log start offset, and any other search one page before the end.
   */
  private static CompletionStage<Long> findStartOffset(
      ApiRequest apiRequest, PartitionReader reader, long endOffset) {
    if (apiRequest.hasParameter("offset")) {
      long offset = apiRequest.longParameter("offset", Long.MAX_VALUE);
      return reader.earliest().thenApply(logStartOffset -> Math.max(logStartOffset, offset));
    } else if (apiRequest.hasParameter("time")) {
      return reader.firstSince(parseTime(apiRequest)).thenApply(it -> it.orElse(endOffset));
    }
    return reader
        .earliest()
        .thenApply(
            logStartOffset ->
                apiRequest.hasParameter("key")
                    ? logStartOffset
                    : Math.max(logStartOffset, endOffset - MAX_RECORDS));
  }

  private static Instant parseTime(ApiRequest apiRequest) {
    try {
      return Instant.parse(apiRequest.parameter("time"));
    } catch (DateTimeException e) {
      throw apiRequest.invalidParameter("time", "a time such as 2025-01-31T12:00:00Z");
    }
  }

  /**
   * Collects the matching records in a range of offsets, until the page is full or the time limit
   * is reached.
   */
  private static CompletionStage<SearchResult> scan(
      ApiRequest apiRequest,
      PartitionReader reader,
      long fromOffset,
      long endOffset,
      ActorSystem<?> system) {
    int partitions =
        apiRequest.node().broker().image().partitionsOf(apiRequest.parameter("topic")).size();
    if (fromOffset >= endOffset) {
      return CompletableFuture.completedFuture(
          new SearchResult(List.of(), endOffset, endOffset, partitions));
    }
    ByteBuffer key =
        apiRequest.hasParameter("key") ? UTF_8.encode(apiRequest.parameter("key")) : null;
    AtomicLong nextOffset = new AtomicLong(fromOffset);
    return reader
        .source(fromOffset, endOffset)
        .map(Optional::of)
        // An empty element marks the end of the range. Without it, the search would never advance
        // past transaction markers at the end of the log.
        .concat(Source.single(Optional.<ConsumerRecord<ByteBuffer, ByteBuffer>>empty()))
        .takeWithin(MAX_SCAN_TIME)
        .filter(
            element -> {
              nextOffset.set(element.map(record -> record.offset() + 1).orElse(endOffset));
              return element.isPresent() && (key == null || key.equals(element.get().key()));
            })
        .take(MAX_RECORDS)
        .map(it -> toDisplayedRecord(it.orElseThrow()))
        .toMat(ForeignStages.detachSink(Sink.seq()), Keep.right())
        .addAttributes(ActorAttributes.dispatcher(LogAccess.CLIENT_DISPATCHER))
        .run(system)
        // After a full page, continue behind the last returned record. The stream may have read
        // ahead, so its position could skip a record.
        .thenApply(
            found ->
                new SearchResult(
                    found,
                    found.size() == MAX_RECORDS
                        ? found.get(MAX_RECORDS - 1).offset() + 1
                        : nextOffset.get(),
                    endOffset,
                    partitions));
  }

  private static DisplayedRecord toDisplayedRecord(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    List<String> headers =
        record.headers().stream()
            .limit(MAX_HEADERS)
            .map(
                header ->
                    StoredValueFormatter.format(UTF_8.encode(header.key()))
                        + ": "
                        + StoredValueFormatter.format(header.value()))
            .toList();
    return new DisplayedRecord(
        record.partition(),
        record.offset(),
        record.timestamp(),
        StoredValueFormatter.format(record.key()),
        StoredValueFormatter.format(record.value()),
        headers);
  }
}
