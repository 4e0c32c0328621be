package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.machines.internal.RuntimeRequestSender;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;

/**
 * Lists, retries and discards the failed timers of one state machine type. Obtain it from {@link
 * Machines#parkedWork}.
 *
 * <p>When a timer's command fails, there is no caller to report the failure to. Tidemark therefore
 * <em>parks</em> the timer: it stays in the log, and the leader retries it with a backoff that
 * grows from a second to a minute. A new leader retries it immediately. The timer remains until its
 * command succeeds, its state machine cancels or replaces it, or you discard it.
 *
 * <p>This class is thread-safe. Its stages fail with a {@link MachineException}, for example when a
 * partition does not answer within {@code tidemark.client.api-timeout}.
 */
@ApiMayChange
public final class ParkedWork {
  private record Item(String machineId, String key, String command, long attempts, String reason)
      implements ParkedWorkItem {}

  private final String typeName;
  private final RuntimeRequestSender sender;

  ParkedWork(String typeName, Consumer<SessionOperation> client, Duration timeout) {
    this.typeName = typeName;
    this.sender = new RuntimeRequestSender(client, timeout, MachineException::new);
  }

  /**
   * Lists the parked timers partition by partition, with each partition's oldest first. A partition
   * reports at most 1,000 timers, and fewer if their failure reasons are long. Further timers
   * appear once earlier ones are resolved.
   */
  public CompletionStage<List<ParkedWorkItem>> list() {
    return listFrom(0, new ArrayList<>());
  }

  private static ParkedWorkItem itemOf(ParkedWorkEntry entry) {
    return new Item(entry.id(), entry.key(), entry.command(), entry.attempts(), entry.reason());
  }

  /** Adds the parked timers of this partition and all later ones to {@code items}. */
  private CompletionStage<List<ParkedWorkItem>> listFrom(
      int partition, List<ParkedWorkItem> items) {
    AtomicInteger partitionCount = new AtomicInteger();
    IntUnaryOperator route =
        count -> {
          partitionCount.set(count);
          return partition;
        };
    return send(MachineOperation.LIST_PARKED, "*", "", route)
        .thenCompose(
            reply -> {
              ParkedWorkEntry.decode(reply).forEach(entry -> items.add(itemOf(entry)));
              return partition + 1 < partitionCount.get()
                  ? listFrom(partition + 1, items)
                  : CompletableFuture.completedFuture(List.copyOf(items));
            });
  }

  /**
   * Starts the next attempt of a parked timer now, without waiting for its result.
   *
   * @param key the timer's key
   * @return false if the state machine has no such timer, or the timer is neither parked nor due
   * @throws IllegalArgumentException if the ID or the key does not have 1 to 1,000 characters
   */
  public CompletionStage<Boolean> retry(String machineId, String key) {
    return sendItemOperation(MachineOperation.RETRY_TIMER, machineId, key);
  }

  /**
   * Permanently removes a parked timer, so that its command is not attempted again.
   *
   * @param key the timer's key
   * @return false if the state machine has no such timer, or the timer has not failed on the
   *     current leader
   * @throws IllegalArgumentException if the ID or the key does not have 1 to 1,000 characters
   */
  public CompletionStage<Boolean> discard(String machineId, String key) {
    return sendItemOperation(MachineOperation.DISCARD_TIMER, machineId, key);
  }

  /** Retries or discards one parked timer, and completes with whether it was found. */
  private CompletionStage<Boolean> sendItemOperation(
      MachineOperation operation, String id, String key) {
    MachineCall.validateKeyPart("machine ID", id);
    MachineCall.validateKeyPart("key of a timer", key);
    return send(operation, id, key, count -> MachineCall.partitionOf(id, count))
        .thenApply(reply -> Boolean.valueOf(reply.type()));
  }

  /**
   * Sends an operation to the partition that {@code route} computes from the number of partitions.
   */
  private CompletionStage<Payload> send(
      MachineOperation operation, String id, String key, IntUnaryOperator route) {
    OperationKind kind =
        operation == MachineOperation.LIST_PARKED ? OperationKind.READ : OperationKind.COMMAND;
    String description = "A request for the parked timers of type '%s'".formatted(typeName);
    return sender.send(description, kind, new MachineCall(operation, id, key, Payload.NONE), route);
  }
}
