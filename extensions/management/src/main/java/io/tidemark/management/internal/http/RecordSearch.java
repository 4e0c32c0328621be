package io.tidemark.management.internal.http;

import static io.tidemark.management.internal.http.PartitionScanner.RECORDS_PER_PAGE;
import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.Header;
import io.tidemark.machines.internal.core.model.StoredValueFormatter;
import io.tidemark.management.internal.http.PartitionScanner.Query;
import io.tidemark.management.internal.http.PartitionScanner.Start;
import io.tidemark.management.internal.http.RecordBytes.Kind;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Returns up to 50 committed records of a partition, formatted to be read in a terminal: the latest
 * ones, those from an offset or a time, or those with a given key.
 *
 * <p>A log has no index by key, so a search may have to scan the whole partition. To limit the
 * load, each request scans for about a second, and returns the offset from which the caller can
 * continue.
 */
final class RecordSearch {
  private static final int MAX_HEADERS = 20;
  private static final Duration SCAN_TIME = Duration.ofSeconds(1);

  /**
   * The records that one request has found.
   *
   * @param next the offset from which to continue the search
   * @param end the last stable offset
   * @param partitions the topic's partition count
   */
  record SearchResult(List<DisplayedRecord> records, long next, long end, int partitions) {}

  /**
   * A record whose parts are formatted as text or in hexadecimal, and possibly truncated.
   *
   * @param headerCount the number of the record's headers, of which {@code headers} has the first
   */
  record DisplayedRecord(
      int partition,
      long offset,
      long timeMs,
      @Nullable String key,
      @Nullable String value,
      List<String> headers,
      Kind keyKind,
      Kind valueKind,
      int headerCount) {}

  private RecordSearch() {}

  /**
   * Searches a partition that the caller may read. Unless the request has an offset or a time, a
   * search by key starts at the log start offset, and any other search one page before the end.
   */
  static CompletionStage<SearchResult> run(
      ApiRequest request, TopicPartition partition, ActorSystem<?> system) {
    RecordKeyFilter keys = RecordKeyFilter.of(request);
    Optional<Start> start = Start.of(request);
    int partitions = request.node().broker().image().partitionsOf(partition.topic()).size();
    return PartitionScanner.use(
        request.node(),
        partition,
        start.orElse(Start.EARLIEST),
        scanner -> {
          long end = scanner.endOffset();
          long from =
              start.isEmpty() && keys.selectsAll()
                  ? Math.max(scanner.startOffset(), end - RECORDS_PER_PAGE)
                  : scanner.position();
          return scanner
              .scan(
                  from, new Query<>(end, keys, RecordSearch::toDisplayedRecord, SCAN_TIME), system)
              .thenApply(it -> new SearchResult(it.records(), it.position(), end, partitions));
        });
  }

  private static DisplayedRecord toDisplayedRecord(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    List<Header> stored = ExactRecord.storedHeaders(record);
    List<String> headers =
        stored.stream()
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
        headers,
        Kind.of(record.key()),
        Kind.of(record.value()),
        stored.size());
  }
}
