package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.model.StatusCodes;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.machine.internal.core.MachineTypeDescription;
import io.tidemark.machine.internal.core.lists.ListPage;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineView;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.StoredValueFormatter;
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
  private static final int PAGE_IDS = 50;

  private MachineRoutes() {}

  /** Returns a state machine's state, its pending timers, messages and external calls, and a page of its history. */
  static CompletionStage<?> inspect(ApiRequest request, ClusterView cluster) {
    MachineTypeClient type = MachineTypeClient.authorize(request, Operation.READ);
    String id = request.name("id");
    MachineView.Cursor from =
        request.has("from")
            ? MachineView.Cursor.parse(request.text("from"))
            : MachineView.Cursor.NEWEST;
    if (from == null) {
      throw request.wrong("from", "the cursor that the previous page returned");
    }
    return type.read(
            "Reading state machine '%s'".formatted(id),
            type.partitionOf(id),
            MachineView.request(id, from))
        .thenCompose(it -> ParkedAtReceiverSearch.addTo(MachineView.decode(it), request, cluster))
        .thenApply(it -> Map.of("machine", it));
  }

  /**
   * Describes a state machine type. If the request has an ID, the description comes from the leader
   * that would run that state machine's commands.
   */
  static CompletionStage<?> describeType(ApiRequest request) {
    MachineTypeClient type = MachineTypeClient.authorize(request, Operation.READ);
    return type.read(
            "Describing the type",
            type.partitionOf(request.text("id")),
            MachineTypeDescription.request())
        .thenApply(MachineTypeDescription::decode);
  }

  /** Returns a page of the state machine IDs in one of a type's lists, merged from all partitions. */
  static CompletionStage<?> readList(ApiRequest request) {
    MachineTypeClient type = MachineTypeClient.authorize(request, Operation.READ);
    MachineCall call =
        new ListPage.Request(
                request.name("list"), request.text("prefix"), request.text("from"), PAGE_IDS)
            .call();
    String what = "Reading the list '%s'".formatted(request.text("list"));
    return MachineTypeClient.all(
            IntStream.range(0, type.topic().partitions())
                .mapToObj(
                    partition -> type.read(what, partition, call).thenApply(ListPage::decode)))
        .thenApply(pages -> ListPage.merge(pages, PAGE_IDS))
        .thenApply(page -> Map.of("ids", page.ids(), "next", page.hasMore() ? page.lastId() : ""));
  }

  /** Sends an operator's command, given as a name and JSON, to a state machine, and returns the reply as text. */
  static CompletionStage<?> sendCommand(ApiRequest request) {
    MachineTypeClient type = MachineTypeClient.authorize(request, Operation.WRITE);
    String id = request.name("id");
    Payload json =
        new Payload(
            request.name("command"),
            StandardCharsets.UTF_8.encode(request.has("json") ? request.text("json") : "{}"));
    return type.change(
            "Sending %s to state machine '%s'".formatted(json.type(), id),
            new MachineCall(MachineOperation.OPERATOR_COMMAND, id, "", json))
        .thenApply(reply -> Map.of("reply", StoredValueFormatter.ofReply(reply)));
  }

  /** Removes a state machine type that is no longer used, together with its data. */
  static CompletionStage<?> removeType(ApiRequest request) {
    MachineTypeClient.authorize(request, Operation.DELETE);
    return request
        .node()
        .client()
        .admin()
        .removeMachineType(request.text("type"))
        .handle(
            (done, failure) -> {
              if (failure != null) {
                throw new HttpException(
                    StatusCodes.CONFLICT, FailureCauses.cause(failure).getMessage());
              }
              return Map.of("done", true);
            });
  }

  /** Releases a distributed lock regardless of who holds it, and returns the former holder, if any. */
  static CompletionStage<?> releaseLock(ApiRequest request, ActorSystem<?> system) {
    MachineTypeClient.authorize(request, Operation.WRITE, "locks");
    if (!request.has("name")) {
      throw request.wrong("name", "that of a lock");
    }
    return Locks.get(system)
        .forceRelease(request.text("name"))
        .thenApply(former -> Map.of("released", former.stream().toList()));
  }
}
