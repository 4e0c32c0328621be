package io.tidemark.machine;

import akka.NotUsed;
import akka.japi.Pair;
import akka.pattern.Patterns;
import akka.stream.ActorAttributes;
import akka.stream.Supervision;
import akka.stream.javadsl.Source;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.machine.internal.StartedMachineType;
import io.tidemark.machine.internal.core.lists.ListPage;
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
record MachineListReader(StartedMachineType type, String list, String prefix, String after) {
  /** The approximate number of IDs that one reader buffers, which is divided among the partitions. */
  private static final int BUFFERED_IDS = 16_000;

  /** The delay before a page is requested again from a leader that is still building the list. */
  private static final Duration FILL_PAUSE = Duration.ofMillis(100);

  /** Returns the sorted stream of IDs, which sends its first request when there is demand. */
  Source<String, NotUsed> source() {
    return Source.lazyCompletionStage(this::start)
        .flatMapConcat(all -> all)
        .mapError(CompletionException.class, FailureCauses::cause)
        // Always stop on a failure, because resuming the stream would silently skip IDs.
        .addAttributes(ActorAttributes.withSupervisionStrategy(Supervision.getStoppingDecider()));
  }

  /**
   * Reads the first page of partition 0, and then merges all partitions. A client outside the
   * cluster learns the number of partitions only from that first request.
   */
  private CompletionStage<Source<String, NotUsed>> start() {
    AtomicInteger partitions = new AtomicInteger();
    IntUnaryOperator toFirst =
        count -> {
          partitions.set(count);
          return 0;
        };
    return page(toFirst, after, ListPage.MAX_IDS, System.nanoTime())
        .thenApply(
            first -> {
              int limit = BUFFERED_IDS / partitions.get();
              Deque<Source<String, NotUsed>> parts = new ArrayDeque<>();
              parts.add(Source.from(first.ids()).concatLazy(idsOf(0, next(first), limit)));
              for (int i = 1; i < partitions.get(); i++) {
                parts.add(idsOf(i, Optional.of(after), limit));
              }
              while (parts.size() > 1) {
                parts.add(parts.remove().mergeSorted(parts.remove(), Comparator.naturalOrder()));
              }
              return parts.remove();
            });
  }

  /** Streams one partition's IDs that sort after {@code start}, or nothing if that is empty. */
  private Source<String, NotUsed> idsOf(int partition, Optional<String> start, int limit) {
    return Source.<Optional<String>, List<String>>unfoldAsync(
            start,
            last ->
                {
if (last.isEmpty()) { return CompletableFuture.completedFuture(Optional.empty()); }
return page(count -> partition, last.get(), limit, System.nanoTime()).thenApply(it -> Optional.of(Pair.create(next(it), it.ids())));
})
        .mapConcat(ids -> ids);
  }

  /** Returns the ID after which the next page starts, or empty if this is the last page. */
  private static Optional<String> next(ListPage page) {
    return page.hasMore() ? Optional.of(page.ids().get(page.ids().size() - 1)) : Optional.empty();
  }

  /**
   * Requests one page of IDs, and retries until the timeout while the list is still being built.
   *
   * @param route maps the topic's number of partitions to the partition to read
   */
  private CompletionStage<ListPage> page(
      IntUnaryOperator route, String last, int limit, long beganAt) {
    return type.calls()
        .call(
            "Reading the list '%s' of type '%s'".formatted(list, type.logic().name()),
            OperationKind.READ,
            new ListPage.Request(list, prefix, last, limit).call(),
            route)
        .thenApply(ListPage::decode)
        .exceptionallyCompose(
            failure ->
                {
boolean isBuilding = FailureCauses.cause(failure) instanceof MachineException rejected && rejected.error() == ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
if (isBuilding && System.nanoTime() - beganAt < type.calls().timeout().toNanos()) {
return Patterns.after(FILL_PAUSE, type.system(), () -> page(route, last, limit, beganAt));
}
return CompletableFuture.failedFuture(failure);
});
  }
}
