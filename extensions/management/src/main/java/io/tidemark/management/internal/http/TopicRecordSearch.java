package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.TopicPartition;
import io.tidemark.management.internal.http.PartitionScanner.Query;
import io.tidemark.management.internal.http.PartitionScanner.Scan;
import io.tidemark.management.internal.http.PartitionScanner.Start;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Returns a page of records from several partitions of a topic: the newest ones, or else those from
 * an offset or a time, or with a given key. A partition that cannot be read is named in the result,
 * and does not hide the records of the others. An instance serves one request.
 *
 * <p>All partitions are opened at once, so that unreachable leaders cost one timeout together. They
 * are then scanned one after the other, so that the request holds only one fetch in memory.
 */
final class TopicRecordSearch {
  private static final Duration SCAN_TIME = Duration.ofSeconds(2);
  private static final Pattern PARTITION_RANGE = Pattern.compile("(\\d{1,9})(?:-(\\d{1,9}))?");

  /**
   * A page of records.
   *
   * @param next the cursor that continues the search, or null at its end
   * @param previous the cursor that reads in the opposite direction from where this page began, or
   *     null if there is nothing to read
   * @param morePartitions the requested partitions that did not fit into this search, or null
   * @param unavailable the partitions that could not be read, which the cursors leave out
   */
  record Page(
      List<ExactRecord> records,
      boolean newestFirst,
      @Nullable String next,
      @Nullable String previous,
      @Nullable String morePartitions,
      List<Unavailable> unavailable) {}

  record Unavailable(int partition, String reason) {}

  private record Plan(
      boolean isBackward, Map<Integer, Start> starts, @Nullable String morePartitions) {}

  private final ActorSystem<?> system;
  private final RecordKeyFilter keys;
  private final Plan plan;
  private final SortedMap<Integer, PartitionScanner> scanners = new ConcurrentSkipListMap<>();
  private final SortedMap<Integer, Unavailable> unavailable = new ConcurrentSkipListMap<>();
  private final List<RecordMerge.Input> scans = new ArrayList<>();

  private TopicRecordSearch(ActorSystem<?> system, RecordKeyFilter keys, Plan plan) {
    this.system = system;
    this.keys = keys;
    this.plan = plan;
  }

  /** Searches a topic that the caller may read. */
  static CompletionStage<Page> run(ApiRequest request, String topic, ActorSystem<?> system) {
    int partitionCount = request.node().broker().image().partitionsOf(topic).size();
    RecordKeyFilter keys = RecordKeyFilter.of(request);
    Plan plan =
        request.hasParameter("cursor")
            ? planNextPage(RecordCursor.of(request, partitionCount))
            : planFirstPage(request, partitionCount, keys);
    TopicRecordSearch search = new TopicRecordSearch(system, keys, plan);
    return search
        .openAll(request, topic)
        .thenCompose(_ -> search.scanInTurn(List.copyOf(search.scanners.entrySet()), SCAN_TIME))
        .thenApply(_ -> search.toPage())
        .whenComplete((_, _) -> search.scanners.values().forEach(PartitionScanner::close));
  }

  private static Plan planNextPage(RecordCursor cursor) {
    Map<Integer, Start> starts = new TreeMap<>();
    cursor.offsets().forEach((partition, offset) -> starts.put(partition, Start.at(offset)));
    return new Plan(cursor.isBackward(), starts, null);
  }

  private static Plan planFirstPage(ApiRequest request, int partitionCount, RecordKeyFilter keys) {
    int first = 0;
    int last = partitionCount - 1;
    if (request.hasParameter("partitions")) {
      String allowed = "a partition or a range of partitions within 0-" + last;
      Matcher range = PARTITION_RANGE.matcher(request.parameter("partitions"));
      if (!range.matches()) {
        throw request.invalidParameter("partitions", allowed);
      }
      first = Integer.parseInt(range.group(1));
      last = range.group(2) == null ? first : Integer.parseInt(range.group(2));
      if (first > last || last >= partitionCount) {
        throw request.invalidParameter("partitions", allowed);
      }
    }
    Optional<Start> requested = Start.of(request);
    boolean isBackward = requested.isEmpty() && keys.selectsAll();
    Start start = requested.orElse(isBackward ? Start.END : Start.EARLIEST);
    int until = Math.min(last + 1, first + RecordCursor.MAX_PARTITIONS);
    Map<Integer, Start> starts = new TreeMap<>();
    for (int partition = first; partition < until; partition++) {
      starts.put(partition, start);
    }
    return new Plan(isBackward, starts, until > last ? null : until + "-" + last);
  }

  private CompletionStage<?> openAll(ApiRequest request, String topic) {
    List<CompletableFuture<?>> openings = new ArrayList<>();
    plan.starts()
        .forEach(
            (partition, start) ->
                openings.add(
                    PartitionScanner.open(
                            request.node(), new TopicPartition(topic, partition), start)
                        .thenAccept(scanner -> scanners.put(partition, scanner))
                        .exceptionally(failure -> markUnavailable(partition, failure))
                        .toCompletableFuture()));
    return CompletableFuture.allOf(openings.toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Scans the first of the partitions, and then the others. A page in the order of time needs
   * records from every partition, so they share the time. In a search by key, a partition may use
   * all of it, and the others wait for the next request.
   */
  private CompletionStage<?> scanInTurn(
      List<Map.Entry<Integer, PartitionScanner>> remaining, Duration time) {
    if (remaining.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    int partition = remaining.getFirst().getKey();
    PartitionScanner scanner = remaining.getFirst().getValue();
    long limit = limitOf(scanner, plan.isBackward());
    Duration share = keys.selectsAll() ? time.dividedBy(remaining.size()) : time;
    long startNanos = System.nanoTime();
    CompletionStage<Scan<ExactRecord>> scan =
        keys.selectsAll() || time.isPositive()
            ? scanner.scan(
                scanner.position(), new Query<>(limit, keys, ExactRecord::preview, share), system)
            : CompletableFuture.completedFuture(new Scan<>(List.of(), scanner.position()));
    return scan.thenAccept(
            it ->
                scans.add(
                    new RecordMerge.Input(
                        partition, it.records(), it.position(), it.position() != limit)))
        .exceptionally(failure -> markUnavailable(partition, failure))
        .thenCompose(
            _ ->
                scanInTurn(
                    remaining.subList(1, remaining.size()),
                    time.minusNanos(System.nanoTime() - startNanos)));
  }

  private @Nullable Void markUnavailable(int partition, Throwable failure) {
    unavailable.put(partition, new Unavailable(partition, PartitionScanner.reasonOf(failure)));
    return null;
  }

  private Page toPage() {
    RecordMerge merged = RecordMerge.of(scans, plan.isBackward(), keys.selectsAll());
    SortedMap<Integer, Long> behind = new TreeMap<>();
    scanners.forEach(
        (partition, scanner) -> {
          if (!unavailable.containsKey(partition)
              && scanner.position() != limitOf(scanner, !plan.isBackward())) {
            behind.put(partition, scanner.position());
          }
        });
    return new Page(
        merged.records(),
        plan.isBackward(),
        merged.next().encode(),
        new RecordCursor(!plan.isBackward(), behind).encode(),
        plan.morePartitions(),
        List.copyOf(unavailable.values()));
  }

  private static long limitOf(PartitionScanner scanner, boolean isBackward) {
    return isBackward ? scanner.startOffset() : scanner.endOffset();
  }
}
