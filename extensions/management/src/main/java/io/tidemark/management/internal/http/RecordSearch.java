package io.tidemark.management.internal.http;

import org.jspecify.annotations.Nullable;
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
import io.tidemark.internal.replica.actor.LogAccess;
import io.tidemark.machine.internal.core.model.StoredValueFormatter;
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
  private static final Duration SCAN = Duration.ofSeconds(1);

  /** Limits concurrent searches, because each one holds a fetch response in memory. */
  private static final Semaphore SEARCHES = new Semaphore(8);

  /**
   * The records that one request has found.
   *
   * @param next the offset from which to continue the search
   * @param end the last stable offset
   * @param partitions the topic's partition count
   */
  record SearchResult(List<DisplayedRecord> records, long next, long end, int partitions) {}

  record DisplayedRecord(
      int partition, long offset, long timeMs, @Nullable String key, @Nullable String value, List<String> headers) {}

  private RecordSearch() {}

  /** Searches the partition that the request names. Fails with status 429 if too many searches are already running. */
  static CompletionStage<SearchResult> run(ApiRequest apiRequest, ActorSystem<?> system) {
    TopicPartition at = apiRequest.partition(Operation.READ);
    if (!SEARCHES.tryAcquire()) {
      throw new HttpException(
          StatusCodes.TOO_MANY_REQUESTS, "Too many searches run on this node; try again");
    }
    return apiRequest
        .node()
        .client()
        .reader(at.topic(), at.partition(), IsolationLevel.READ_COMMITTED)
        .thenCompose(
            reader ->
                reader
                    .latest()
                    .thenCompose(
                        end ->
                            start(apiRequest, reader, end)
                                .thenCompose(from -> scan(apiRequest, reader, from, end, system)))
                    .whenComplete((found, failure) -> reader.stop()))
        .whenComplete((found, failure) -> SEARCHES.release());
  }

  /** Returns the offset at which to start scanning. Unless the request has an offset or a time, a search by key starts at the log start offset, and any other search one page before the end. */
  private static CompletionStage<Long> start(
      ApiRequest apiRequest, PartitionReader reader, long end) {
    if (apiRequest.has("offset")) {
      long offset = apiRequest.number("offset", Long.MAX_VALUE);
      return reader.earliest().thenApply(first -> Math.max(first, offset));
    } else if (apiRequest.has("time")) {
      return reader.firstSince(timeOf(apiRequest)).thenApply(it -> it.orElse(end));
    }
    return reader
        .earliest()
        .thenApply(first -> apiRequest.has("key") ? first : Math.max(first, end - MAX_RECORDS));
  }

  private static Instant timeOf(ApiRequest apiRequest) {
    try {
      return Instant.parse(apiRequest.text("time"));
    } catch (DateTimeException e) {
      throw apiRequest.wrong("time", "a time such as 2025-01-31T12:00:00Z");
    }
  }

  /** Collects the matching records in a range of offsets, until the page is full or the time limit is reached. */
  private static CompletionStage<SearchResult> scan(
      ApiRequest apiRequest, PartitionReader reader, long from, long end, ActorSystem<?> system) {
    int partitions =
        apiRequest.node().broker().image().partitionsOf(apiRequest.text("topic")).size();
    if (from >= end) {
      return CompletableFuture.completedFuture(new SearchResult(List.of(), end, end, partitions));
    }
    ByteBuffer key = apiRequest.has("key") ? UTF_8.encode(apiRequest.text("key")) : null;
    AtomicLong next = new AtomicLong(from);
    return reader
        .source(from, end)
        .map(Optional::of)
        // An empty element marks the end of the range. Without it, the search would never advance
        // past transaction markers at the end of the log.
        .concat(Source.single(Optional.<ConsumerRecord<ByteBuffer, ByteBuffer>>empty()))
        .takeWithin(SCAN)
        .filter(
            element -> {
              next.set(element.map(record -> record.offset() + 1).orElse(end));
              return element.isPresent() && (key == null || key.equals(element.get().key()));
            })
        .take(MAX_RECORDS)
        .map(it -> show(it.orElseThrow()))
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
                        : next.get(),
                    end,
                    partitions));
  }

  private static DisplayedRecord show(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    List<String> headers =
        record.headers().stream()
            .limit(MAX_HEADERS)
            .map(
                header ->
                    StoredValueFormatter.of(UTF_8.encode(header.key()))
                        + ": "
                        + StoredValueFormatter.of(header.value()))
            .toList();
    return new DisplayedRecord(
        record.partition(),
        record.offset(),
        record.timestamp(),
        StoredValueFormatter.of(record.key()),
        StoredValueFormatter.of(record.value()),
        headers);
  }
}
