package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.recipes.Locks;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The HTTP endpoints that list, retry and discard <em>parked timers</em>: the timers of state
 * machines whose command has failed, and which are kept for a later retry.
 */
final class ParkedWorkRoutes {
  /**
   * Limits the size of a response, because one faulty handler can park the timers of all state
   * machines of a type.
   */
  private static final int MAX_LISTED = 1_000;

  private ParkedWorkRoutes() {}

  /** Returns up to 1,000 parked timers of a state machine type, partition by partition. */
  static CompletionStage<?> list(ApiRequest request) {
    MachineTypeClient client = MachineTypeClient.authorize(request, Operation.READ);
    return collect(client, 0, new ArrayList<>()).thenApply(timers -> Map.of("parked", timers));
  }

  /**
   * Adds the parked timers of this partition and the following ones to {@code timers}, until the
   * list is full.
   */
  private static CompletionStage<List<ParkedWorkEntry>> collect(
      MachineTypeClient client, int partition, List<ParkedWorkEntry> timers) {
    if (partition == client.topic().partitions() || timers.size() == MAX_LISTED) {
      return CompletableFuture.completedFuture(timers);
    }
    return client
        .readParkedTimers(partition)
        .thenCompose(
            found -> {
              timers.addAll(found.subList(0, Math.min(found.size(), MAX_LISTED - timers.size())));
              return collect(client, partition + 1, timers);
            });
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
