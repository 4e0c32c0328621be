package io.tidemark.management.internal.monitor;

import akka.stream.BoundedSourceQueue;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.PartitionReader;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.management.internal.status.GroupLagTracker.Range;
import io.tidemark.management.internal.status.RangeContent;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * Checks whether a consumer group that appears to be stuck really has records left to read.
 *
 * <p>The offsets between a group's committed offset and the high watermark may hold only
 * transaction markers, aborted records or gaps left by compaction. The group's lag then never
 * reaches zero although nothing is wrong. To avoid a false alarm, this class reads the range in the
 * background and caches the result.
 */
final class UnreadRecordsProbe {
  private static final int MAX_QUEUED_SCANS = 1_000;
  private static final int PARALLELISM = 2;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Node node;
  private final RangeContentCache cache = new RangeContentCache();
  private final BoundedSourceQueue<Range> scanQueue;

  UnreadRecordsProbe(Node node) {
    this.node = node;
    this.scanQueue =
        Source.<Range>queue(MAX_QUEUED_SCANS)
            .mapAsyncUnordered(PARALLELISM, this::scanRange)
            .to(ForeignStages.detachSink(Sink.ignore()))
            .run(node.system());
  }

  /** Returns the cached content of the range, or UNKNOWN until a background scan has found it. */
  RangeContent lookUp(Range range) {
    return cache.lookUp(range, it -> scanQueue.offer(it).isEnqueued());
  }

  /** Removes the ranges from the cache that nobody has looked up since the last call. */
  void evictUnused() {
    cache.evictUnused();
  }

  /** Reads a range, and caches what it contains. */
  private CompletionStage<Range> scanRange(Range range) {
    return node.client()
        .reader(range.topic(), range.partition(), IsolationLevel.READ_COMMITTED)
        .thenCompose(
            reader -> readContent(reader, range).whenComplete((content, failure) -> reader.stop()))
        .handle(
            (content, failure) -> {
              if (failure == null) {
                cache.complete(range, content);
              } else {
                cache.fail(range);
              }
              return range;
            });
  }

  private CompletionStage<RangeContent> readContent(PartitionReader reader, Range range) {
    return reader
        .earliest()
        .thenCompose(
            logStartOffset ->
                reader
                    .latest()
                    .thenCompose(end -> readContent(reader, range, logStartOffset, end)));
  }

  /**
   * Looks for one record in the part of the range that a {@code read_committed} consumer can read.
   */
  private CompletionStage<RangeContent> readContent(
      PartitionReader reader, Range range, long logStartOffset, long lastStableOffset) {
    RangeContent contentWithoutRecords =
        lastStableOffset < range.until() ? RangeContent.OPEN_TRANSACTION : RangeContent.NOTHING;
    return reader
        .source(Math.max(logStartOffset, range.from()), Math.min(lastStableOffset, range.until()))
        .completionTimeout(TIMEOUT)
        .runWith(ForeignStages.detachSink(Sink.headOption()), node.system())
        .thenApply(record -> record.isPresent() ? RangeContent.RECORDS : contentWithoutRecords);
  }
}
