package io.tidemark.management.internal.monitor;

import akka.stream.BoundedSourceQueue;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.PartitionReader;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.management.internal.status.GroupLagTracker.Content;
import io.tidemark.management.internal.status.GroupLagTracker.Range;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Checks whether a consumer group that appears to be stuck really has records left to read.
 *
 * <p>The offsets between a group's committed offset and the high watermark may hold only
 * transaction markers, aborted records or gaps left by compaction. The group's lag then never
 * reaches zero although nothing is wrong. To avoid a false alarm, this class reads the range in the
 * background and caches the result.
 */
final class UnreadRecordsProbe {
  private static final int MAX_WAITING = 1_000;
  private static final int PARALLELISM = 2;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Node node;
  private final Map<Range, Content> known = new ConcurrentHashMap<>();
  private final Set<Range> asked = new HashSet<>();
  private final BoundedSourceQueue<Range> waiting;

  UnreadRecordsProbe(Node node) {
    this.node = node;
    this.waiting =
        Source.<Range>queue(MAX_WAITING)
            .mapAsyncUnordered(PARALLELISM, this::scanRange)
            .to(ForeignStages.detachSink(Sink.ignore()))
            .run(node.system());
  }

  /**
   * Returns the cached content of the range, or UNKNOWN until a background scan has found it. Only
   * one thread at a time may call this method and {@link #forgetOthers}.
   */
  Content of(Range range) {
    asked.add(range);
    if (known.putIfAbsent(range, Content.UNKNOWN) == null && !waiting.offer(range).isEnqueued()) {
      known.remove(range);
    }
    // An open transaction will end, so drop that result from the cache to force a new scan.
    if (known.remove(range, Content.OPEN_TRANSACTION)) { return Content.OPEN_TRANSACTION; }
return known.getOrDefault(range, Content.UNKNOWN);
  }

  /** Removes the ranges from the cache that nobody has looked up since the last call. */
  void forgetOthers() {
    known.keySet().retainAll(asked);
    asked.clear();
  }

  /** Reads a range, and caches what it contains. An unreadable range counts as containing records, because it blocks the consumers too. */
  private CompletionStage<Range> scanRange(Range range) {
    return node.client()
        .reader(range.topic(), range.partition(), IsolationLevel.READ_COMMITTED)
        .thenCompose(
            reader -> contentOf(reader, range).whenComplete((found, failure) -> reader.stop()))
        .handle(
            (found, failure) -> {
              known.replace(range, failure == null ? found : Content.RECORDS);
              return range;
            });
  }

  private CompletionStage<Content> contentOf(PartitionReader reader, Range range) {
    return reader
        .earliest()
        .thenCompose(
            first -> reader.latest().thenCompose(end -> contentOf(reader, range, first, end)));
  }

  /** Looks for one record in the part of the range that a {@code read_committed} consumer can read. */
  private CompletionStage<Content> contentOf(
      PartitionReader reader, Range range, long first, long stable) {
    Content otherwise = stable < range.until() ? Content.OPEN_TRANSACTION : Content.NOTHING;
    return reader
        .source(Math.max(first, range.from()), Math.min(stable, range.until()))
        .completionTimeout(TIMEOUT)
        .runWith(ForeignStages.detachSink(Sink.headOption()), node.system())
        .thenApply(record -> record.isPresent() ? Content.RECORDS : otherwise);
  }
}
