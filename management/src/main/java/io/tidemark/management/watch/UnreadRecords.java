package io.tidemark.management.watch;

import akka.stream.BoundedSourceQueue;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.PartitionReader;
import io.tidemark.cluster.internal.Node;
import io.tidemark.common.IsolationLevel;
import io.tidemark.management.status.GroupProgress.Content;
import io.tidemark.management.status.GroupProgress.Range;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** Finds out in the background whether a range of offsets has a record for consumers. */
final class UnreadRecords {
  private static final int MAX_WAITING = 1_000;
  private static final int PARALLELISM = 2;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Node node;
  private final Map<Range, Content> known = new ConcurrentHashMap<>();
  private final Set<Range> asked = new HashSet<>();
  private final BoundedSourceQueue<Range> waiting;

  UnreadRecords(Node node) {
    this.node = node;
    this.waiting =
        Source.<Range>queue(MAX_WAITING)
            .mapAsyncUnordered(PARALLELISM, this::scanRange)
            .to(Sink.ignore())
            .run(node.system());
  }

  /** One thread at a time may call this and {@link #forgetOthers}. */
  Content of(Range range) {
    asked.add(range);
    if (known.putIfAbsent(range, Content.UNKNOWN) == null && !waiting.offer(range).isEnqueued()) {
      known.remove(range);
    }
    return known.getOrDefault(range, Content.UNKNOWN);
  }

  /** Forgets the ranges that nobody has asked about since the last call. */
  void forgetOthers() {
    known.keySet().retainAll(asked);
    asked.clear();
  }

  /** A range that cannot be read stops its consumers, too. */
  private CompletionStage<Range> scanRange(Range range) {
    return node.client()
        .reader(range.topic(), range.partition(), IsolationLevel.READ_COMMITTED)
        .thenCompose(
            reader -> isEmpty(reader, range).whenComplete((empty, failure) -> reader.close()))
        .handle(
            (empty, failure) -> {
              known.replace(range, failure == null && empty ? Content.NOTHING : Content.RECORDS);
              return range;
            });
  }

  private CompletionStage<Boolean> isEmpty(PartitionReader reader, Range range) {
    return reader
        .earliest()
        .thenCombine(
            reader.latest(),
            (first, end) ->
                reader.source(Math.max(first, range.from()), Math.min(end, range.until())))
        .thenCompose(
            records -> records.completionTimeout(TIMEOUT).runWith(Sink.headOption(), node.system()))
        .thenApply(Optional::isEmpty);
  }
}
