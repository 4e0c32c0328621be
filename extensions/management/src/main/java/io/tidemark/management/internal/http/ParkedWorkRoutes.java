package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.management.internal.status.Figure;
import io.tidemark.recipes.Locks;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The HTTP endpoints that list, retry and discard <em>parked timers</em>: the timers of state
 * machines whose command has failed, and which are kept for a later retry.
 */
final class ParkedWorkRoutes {
  /** The default and the maximum number of timers on a page. */
  private static final int MAX_LISTED = 1_000;

  private ParkedWorkRoutes() {}

  /** Returns the page of a type's parked timers that begins at the parameter {@code from}. */
  static CompletionStage<?> list(ApiRequest request) {
    MachineTypeClient client = MachineTypeClient.authorize(request, Operation.READ);
    ParkedTimerPage.Cursor from = ParkedTimerPage.Cursor.parse(request.parameter("from"));
    if (from == null) {
      throw request.invalidParameter("from", "the field 'next' of the previous page");
    }
    int limit = limitOf(request);
    return ClusterMonitor.get(request.node().system())
        .snapshot()
        .thenCompose(it -> ParkedTimerPage.read(partitionsOf(request, client, it), from, limit));
  }

  private static int limitOf(ApiRequest request) {
    if (!request.hasParameter("limit")) {
      return MAX_LISTED;
    }
    int limit =
        request.parameter("limit").matches("\\d{1,9}")
            ? Integer.parseInt(request.parameter("limit"))
            : 0;
    if (limit < 1 || limit > MAX_LISTED) {
      throw request.invalidParameter("limit", "a number from 1 to " + MAX_LISTED);
    }
    return limit;
  }

  private static ParkedTimerPage.Partitions partitionsOf(
      ApiRequest request, MachineTypeClient client, ClusterMonitor.Snapshot snapshot) {
    MetadataImage image = request.node().broker().image();
    List<PartitionId> partitions = image.partitionsOf(client.topic().name());
    Figure total =
        snapshot.status().machines().stream()
            .filter(it -> it.type().equals(request.parameter("type")) && !it.partial())
            .map(it -> Figure.of(it.parked()))
            .findAny()
            .orElse(Figure.unknown());
    return new ParkedTimerPage.Partitions(
        partitions.size(),
        it -> image.requirePartition(partitions.get(it)).leader() != PartitionState.NO_LEADER,
        client::readParkedTimers,
        total);
  }

  /** Starts the next attempt of a parked timer now, and returns whether the leader found it. */
  static CompletionStage<?> retry(ApiRequest request, ActorSystem<?> system) {
    MachineTypeClient client = MachineTypeClient.authorize(request, Operation.WRITE);
    MachineCall call = callFor(MachineOperation.RETRY_TIMER, request);
    boolean restartsJob =
        client.topic().name().equals(TopicName.JOBS) && call.key().equals("overdue");
    return send(client, "Retrying", call)
        // A scheduled job that is overdue has not failed and still holds its lock. It runs again
        // only if that lock is released.
        .thenCompose(
            isFound -> {
              if (isFound && restartsJob) {
                return Locks.get(system)
                    .forceRelease(TopicName.JOBS_TYPE + "." + call.id())
                    .thenApply(holder -> true);
              }
              return CompletableFuture.completedFuture(isFound);
            })
        .thenApply(isFound -> Map.of("found", isFound));
  }

  /** Permanently removes a parked timer, and returns whether the leader found it. */
  static CompletionStage<?> discard(ApiRequest request) {
    MachineTypeClient client = MachineTypeClient.authorize(request, Operation.WRITE);
    return send(client, "Discarding", callFor(MachineOperation.DISCARD_TIMER, request))
        .thenApply(isFound -> Map.of("found", isFound));
  }

  /** Addresses an operation to the timer that the parameters {@code id} and {@code key} name. */
  private static MachineCall callFor(MachineOperation operation, ApiRequest request) {
    return new MachineCall(
        operation, request.nameParameter("id"), request.nameParameter("key"), Payload.NONE);
  }

  /** Sends a retry or a discard to the leader, and returns whether the leader found the timer. */
  private static CompletionStage<Boolean> send(
      MachineTypeClient client, String verb, MachineCall call) {
    return client
        .sendCommand(
            "%s timer '%s' of state machine '%s'".formatted(verb, call.key(), call.id()), call)
        .thenApply(reply -> Boolean.valueOf(reply.type()));
  }
}
