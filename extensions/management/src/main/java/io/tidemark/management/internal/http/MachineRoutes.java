package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.model.StatusCodes;
import io.tidemark.client.TopicException;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.machines.internal.core.lists.ListPage;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.recipes.Locks;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/**
 * The HTTP endpoints with which an operator inspects and administers replicated state machines from
 * the dashboard or the command line. They show a state machine's current state, page through the
 * lists of state machine IDs that the application has defined for a type (such as all unpaid
 * orders), remove an unused type, and force the release of a distributed lock.
 */
final class MachineRoutes {
  private static final int IDS_PER_PAGE = 50;

  /** The errors with which the controller rejects the removal of a type that is used or unknown. */
  private static final Set<ErrorCode> REFUSALS =
      Set.of(ErrorCode.INVALID_REQUEST, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);

  private MachineRoutes() {}

  /** Returns a state machine's current state and its parked timers. */
  static CompletionStage<?> inspect(ApiRequest request) {
    MachineTypeClient client = MachineTypeClient.authorize(request, Operation.READ);
    String id = request.nameParameter("id");
    return client
        .read(
            "Reading state machine '%s'".formatted(id),
            client.partitionOf(id),
            MachineView.request(id))
        .thenApply(MachineView::decode);
  }

  /**
   * Returns a page of the state machine IDs in one of a type's lists, merged from all partitions.
   */
  static CompletionStage<?> readList(ApiRequest request) {
    MachineTypeClient client = MachineTypeClient.authorize(request, Operation.READ);
    MachineCall call =
        new ListPage.Request(
                request.nameParameter("list"),
                request.parameter("prefix"),
                request.parameter("from"),
                IDS_PER_PAGE)
            .toMachineCall();
    String description = "Reading the list '%s'".formatted(request.parameter("list"));
    return MachineTypeClient.allOf(
            IntStream.range(0, client.topic().partitions())
                .mapToObj(
                    partition ->
                        client.read(description, partition, call).thenApply(ListPage::decode)))
        .thenApply(pages -> ListPage.merge(pages, IDS_PER_PAGE))
        .thenApply(page -> Map.of("ids", page.ids(), "next", page.hasMore() ? page.lastId() : ""));
  }

  /** Removes a state machine type that is no longer used, together with its data. */
  static CompletionStage<?> removeType(ApiRequest request) {
    MachineTypeClient.authorize(request, Operation.DELETE);
    return request
        .node()
        .client()
        .admin()
        .removeMachineType(request.parameter("type"))
        .handle(
            (done, failure) -> {
              if (failure != null) {
                Throwable cause = FailureCauses.unwrap(failure);
                throw cause instanceof TopicException it && REFUSALS.contains(it.error())
                    ? HttpException.refusal(cause.getMessage())
                    : new HttpException(StatusCodes.CONFLICT, cause.getMessage());
              }
              return Map.of("done", true);
            });
  }

  /**
   * Releases a distributed lock regardless of who holds it, and returns the former holder, if any.
   */
  static CompletionStage<?> releaseLock(ApiRequest request, ActorSystem<?> system) {
    MachineTypeClient.authorize(request, Operation.WRITE, "locks");
    if (!request.hasParameter("name")) {
      throw request.invalidParameter("name", "that of a lock");
    }
    return Locks.get(system)
        .forceRelease(request.parameter("name"))
        .thenApply(formerHolder -> Map.of("released", formerHolder.stream().toList()));
  }
}
