package io.tidemark.machine;

import akka.annotation.ApiMayChange;
import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.internal.protocol.replica.SessionRequest.Kind;
import io.tidemark.machine.internal.RuntimeRequestSender;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineCall.Operation;
import io.tidemark.machine.internal.core.model.ParkedWorkEntry;
import io.tidemark.machine.internal.core.model.Payload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;

/**
 * The timers of one type whose commands have failed. The leader retries each after a second, then
 * less often, and at least once a minute. Each new leader retries it at once. It stays until it
 * succeeds, its machine cancels or replaces it, or you discard it.
 *
 * <p>Failing calls, results and received messages are stored as timers, so this covers them, too.
 * Their keys begin with {@code tidemark.call.} or {@code tidemark.message.}. If you discard one, no
 * machine gets its result.
 *
 * <p>Thread-safe. Calls fail with {@link MachineException}, at the latest after {@code
 * tidemark.client.api-timeout}.
 */
public final class ParkedWork {
  private record Item(String machineId, String key, String command, long attempts, String reason)
      implements ParkedWorkItem {}

  private final String type;
  private final RuntimeRequestSender calls;

  ParkedWork(String type, Consumer<SessionOperation> client, Duration timeout) {
    this.type = type;
    this.calls = new RuntimeRequestSender(client, timeout, MachineException::new);
  }

  /**
   * Asks each partition's leader for its parked timers, the oldest first. A partition lists at most
   * 1,000, and fewer if their reasons are long. Later ones appear when those have ended.
   */
  public CompletionStage<List<ParkedWorkItem>> list() {
    return callEach(Operation.LIST_PARKED, "", 0, new ArrayList<>())
        .thenApply(
            lists ->
                lists.stream()
                    .flatMap(it -> ParkedWorkEntry.decode(it).stream())
                    .map(ParkedWork::itemOf)
                    .toList());
  }

  private static ParkedWorkItem itemOf(ParkedWorkEntry it) {
    return new Item(it.id(), it.key(), it.command(), it.attempts(), it.reason());
  }

  /**
   * Removes this type's pending messages and results to a type that was removed, or has never
   * started. Their senders get no results. It fails if that type exists. After another failure,
   * some may be gone; repeat it then.
   *
   * @param receiver the name of that type
   * @return their number
   */
  @ApiMayChange
  public CompletionStage<Long> discardMessagesTo(String receiver) {
    MachineCall.checked("name of a type", receiver);
    return callEach(Operation.DISCARD_MESSAGES, receiver, 0, new ArrayList<>())
        .thenApply(counts -> counts.stream().mapToLong(it -> Long.parseLong(it.type())).sum());
  }

  private CompletionStage<List<Payload>> callEach(
      Operation operation, String key, int partition, List<Payload> found) {
    AtomicInteger partitions = new AtomicInteger();
    IntUnaryOperator route =
        count -> {
          partitions.set(count);
          return partition;
        };
    return call(operation, "*", key, route)
        .thenCompose(
            reply -> {
              found.add(reply);
              return partition + 1 < partitions.get()
                  ? callEach(operation, key, partition + 1, found)
                  : CompletableFuture.completedFuture(found);
            });
  }

  /**
   * Starts a parked timer's next attempt now, and does not wait for its result.
   *
   * @return false if the machine has no such timer, or it is neither parked nor due
   */
  public CompletionStage<Boolean> retry(String machineId, String key) {
    return change(Operation.RETRY_TIMER, machineId, key);
  }

  /**
   * Removes a parked timer for good. Its command never runs.
   *
   * @param key as {@link #list} shows it
   * @return false if the machine has no such timer, or it has not failed on the current leader
   */
  public CompletionStage<Boolean> discard(String machineId, String key) {
    return change(Operation.DISCARD_TIMER, machineId, key);
  }

  private CompletionStage<Boolean> change(Operation operation, String id, String key) {
    MachineCall.checked("machine ID", id);
    MachineCall.checked("key of a timer", key);
    return call(operation, id, key, count -> MachineCall.partitionOf(id, count))
        .thenApply(found -> Boolean.valueOf(found.type()));
  }

  private CompletionStage<Payload> call(
      Operation operation, String id, String key, IntUnaryOperator route) {
    Kind kind = operation == Operation.LIST_PARKED ? Kind.READ : Kind.COMMANDS;
    String what = "A call to the parked work of type '%s'".formatted(type);
    return calls.call(what, kind, new MachineCall(operation, id, key, Payload.NONE), route);
  }
}
