package io.tidemark.internal.kafka.admin;

import io.tidemark.internal.kafka.common.ConcurrentSteps;
import io.tidemark.internal.kafka.common.ControllerGateway;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * Runs the changes of one admin request, of which each must concern another topic or broker. The
 * changes run concurrently, so two changes of one topic would have no defined result. As in Kafka,
 * such a topic stays unchanged and gets one INVALID_REQUEST, and the other changes go ahead.
 */
final class DistinctChanges {
  private final ConcurrentSteps steps;

  DistinctChanges(ConcurrentSteps steps) {
    this.steps = steps;
  }

  /**
   * Returns one result for each distinct name, in the request's order.
   *
   * @param nameOf names what an entry changes, such as "topic 'orders'"
   */
  <T, R> CompletableFuture<List<R>> run(
      Collection<T> entries,
      Function<T, String> nameOf,
      Function<T, CompletableFuture<ApiError>> change,
      BiFunction<T, ApiError, R> toResult) {
    Map<String, List<T>> entriesByName = new LinkedHashMap<>();
    for (T entry : entries) {
      entriesByName.computeIfAbsent(nameOf.apply(entry), _ -> new ArrayList<>(1)).add(entry);
    }
    return steps.run(
        entriesByName.entrySet(),
        named -> {
          T first = named.getValue().getFirst();
          CompletableFuture<ApiError> outcome =
              named.getValue().size() == 1 ? change.apply(first) : rejectDuplicate(named.getKey());
          return outcome.thenApply(error -> toResult.apply(first, error));
        });
  }

  private static CompletableFuture<ApiError> rejectDuplicate(String name) {
    return ControllerGateway.rejection(
        Errors.INVALID_REQUEST, "the request names %s more than once".formatted(name));
  }
}
