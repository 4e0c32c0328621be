package io.tidemark.machines;

import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.japi.Pair;
import akka.pattern.Patterns;
import akka.stream.ActorAttributes;
import akka.stream.Supervision;
import akka.stream.javadsl.Source;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.machines.internal.RuntimeRequestSender;
import io.tidemark.machines.internal.core.lists.ListPage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;

/**
 * Streams the IDs in a list, which is a secondary index of the state machines whose state meets a
 * condition. Each partition indexes only its own state machines, so this client reads all
 * partitions page by page and merges them into one sorted stream.
 */
record MachineListReader(
    ActorSystem<?> system,
    String typeName,
    RuntimeRequestSender sender,
    String listName,
    String prefix,
    String afterId) {
  /**
   * The approximate number of IDs that one reader buffers, which is divided among the partitions.
   */
  private static final int BUFFERED_IDS = 16_000;

  /** The delay before a page is requested again from a leader that is still building the list. */
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  /** Returns the sorted stream of IDs, which sends its first request when there is demand. */
  Source<String, NotUsed> source() {
    return Source.lazyCompletionStage(this::mergePartitions)
        .flatMapConcat(merged -> merged)
        .mapError(CompletionException.class, FailureCauses::unwrap)
        // Always stop on a failure, because resuming the stream would silently skip IDs.
        .addAttributes(ActorAttributes.withSupervisionStrategy(Supervision.getStoppingDecider()));
  }

  /**
   * Reads the first page of partition 0, and then merges all partitions. A client outside the
   * cluster learns the number of partitions only from that first request.
   */
  private CompletionStage<Source<String, NotUsed>> mergePartitions() {
    AtomicInteger partitionCount = new AtomicInteger();
    IntUnaryOperator routeToFirstPartition =
        count -> {
          partitionCount.set(count);
          return 0;
        };
    return fetchPage(routeToFirstPartition, afterId, ListPage.MAX_IDS, System.nanoTime())
        .thenApply(
            firstPage -> {
              int pageSize = BUFFERED_IDS / partitionCount.get();
              Deque<Source<String, NotUsed>> sources = new ArrayDeque<>();
              sources.add(
                  Source.from(firstPage.ids())
                      .concatLazy(streamPartition(0, nextPageCursor(firstPage), pageSize)));
              for (int i = 1; i < partitionCount.get(); i++) {
                sources.add(streamPartition(i, Optional.of(afterId), pageSize));
              }
              while (sources.size() > 1) {
                sources.add(
                    sources.remove().mergeSorted(sources.remove(), Comparator.naturalOrder()));
              }
              return sources.remove();
            });
  }

  /**
   * Streams one partition's IDs that sort after {@code startAfterId}, or nothing if that is empty.
   */
  private Source<String, NotUsed> streamPartition(
      int partition, Optional<String> startAfterId, int pageSize) {
    return Source.<Optional<String>, List<String>>unfoldAsync(
            startAfterId,
            lastId -> {
              if (lastId.isEmpty()) {
                return CompletableFuture.completedFuture(Optional.empty());
              }
              return fetchPage(count -> partition, lastId.get(), pageSize, System.nanoTime())
                  .thenApply(it -> Optional.of(Pair.create(nextPageCursor(it), it.ids())));
            })
        .mapConcat(ids -> ids);
  }

  /** Returns the ID after which the next page starts, or empty if this is the last page. */
  private static Optional<String> nextPageCursor(ListPage page) {
    return page.hasMore() ? Optional.of(page.ids().get(page.ids().size() - 1)) : Optional.empty();
  }

  /**
   * Requests one page of IDs, and retries until the timeout while the list is still being built.
   *
   * @param route maps the topic's number of partitions to the partition to read
   */
  private CompletionStage<ListPage> fetchPage(
      IntUnaryOperator route, String lastId, int pageSize, long startNanos) {
    return sender
        .send(
            "Reading the list '%s' of type '%s'".formatted(listName, typeName),
            OperationKind.READ,
            new ListPage.Request(listName, prefix, lastId, pageSize).toMachineCall(),
            route)
        .thenApply(ListPage::decode)
        .exceptionallyCompose(
            failure -> {
              boolean isBuilding =
                  FailureCauses.unwrap(failure) instanceof MachineException rejected
                      && rejected.error() == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
              if (isBuilding && System.nanoTime() - startNanos < sender.timeout().toNanos()) {
                return Patterns.after(
                    RETRY_DELAY, system, () -> fetchPage(route, lastId, pageSize, startNanos));
              }
              return CompletableFuture.failedFuture(failure);
            });
  }
}
