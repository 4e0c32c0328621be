package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.model.StatusCodes;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.machines.internal.core.MachineTypeDescription;
import io.tidemark.machines.internal.core.lists.ListPage;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.StoredValueFormatter;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.recipes.Locks;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/**
 * The HTTP endpoints with which an operator inspects and repairs replicated state machines from the
 * dashboard or the command line. They show a state machine's state and history, page through the
 * lists of state machine IDs that the application has defined for a type (such as all unpaid
 * orders), send a command given as JSON, remove an unused type, and force the release of a
 * distributed lock.
 */
final class MachineRoutes {
  private static final int IDS_PER_PAGE = 50;

  private MachineRoutes() {}

  /**
   * Returns a state machine's state, its pending timers, messages and external calls, and a page of
   * its history.
   */
  static CompletionStage<?> inspect(ApiRequest request, ClusterView cluster) {
    MachineTypeClient client = MachineTypeClient.authorize(request, Operation.READ);
    String id = request.nameParameter("id");
    MachineView.Cursor cursor =
        request.hasParameter("from")
            ? MachineView.Cursor.parse(request.parameter("from"))
            : MachineView.Cursor.NEWEST;
    if (cursor == null) {
      throw request.invalidParameter("from", "the cursor that the previous page returned");
    }
    return client
        .read(
            "Reading state machine '%s'".formatted(id),
            client.partitionOf(id),
            MachineView.request(id, cursor))
        .thenCompose(it -> ParkedAtReceiverSearch.addTo(MachineView.decode(it), request, cluster))
        .thenApply(it -> Map.of("machine", it));
  }

  /**
   * Describes a state machine type. If the request has an ID, the description comes from the leader
   * that would run that state machine's commands.
   */
  static CompletionStage<?> describeType(ApiRequest request) {
    MachineTypeClient client = MachineTypeClient.authorize(request, Operation.READ);
    return client
        .read(
            "Describing the type",
            client.partitionOf(request.parameter("id")),
            MachineTypeDescription.request())
        .thenApply(MachineTypeDescription::decode);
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

  /**
   * Sends an operator's command, given as a name and JSON, to a state machine, and returns the
   * reply as text.
   */
  static CompletionStage<?> sendCommand(ApiRequest request) {
    MachineTypeClient client = MachineTypeClient.authorize(request, Operation.WRITE);
    String id = request.nameParameter("id");
    Payload json =
        new Payload(
            request.nameParameter("command"),
            StandardCharsets.UTF_8.encode(
                request.hasParameter("json") ? request.parameter("json") : "{}"));
    return client
        .sendCommand(
            "Sending %s to state machine '%s'".formatted(json.type(), id),
            new MachineCall(MachineOperation.OPERATOR_COMMAND, id, "", json))
        .thenApply(reply -> Map.of("reply", StoredValueFormatter.formatReply(reply)));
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
                throw new HttpException(
                    StatusCodes.CONFLICT, FailureCauses.unwrap(failure).getMessage());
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
