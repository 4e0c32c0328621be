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
 * Lists, retries and discards the failed timers, messages and external calls of one state machine
 * type. Obtain it from {@link Machines#parkedWork}.
 *
 * <p>When a timer, a received message, an external call or the handler of a message's or call's
 * result fails, there is no caller to report the failure to. Tidemark therefore <em>parks</em> the
 * work: it stays in the log, and the leader retries it with a backoff that grows from a second to a
 * minute. A new leader retries it immediately. External calls are instead retried as their {@link
 * RetryPolicy} says, and keep their backoff and attempt count across failovers. The work remains
 * until it succeeds, its state machine cancels or replaces it, or you discard it.
 *
 * <p>This class is thread-safe. Its stages fail with a {@link MachineException}, for example when a
 * partition does not answer within {@code tidemark.client.api-timeout}.
 */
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
   * Lists the parked work partition by partition, with each partition's oldest item first. A
   * partition reports at most 1,000 items, and fewer if their failure reasons are long. Further
   * items appear once earlier ones are resolved.
   */
  public CompletionStage<List<ParkedWorkItem>> list() {
    return sendToEachPartition(MachineOperation.LIST_PARKED, "", 0, new ArrayList<>())
        .thenApply(
            lists ->
                lists.stream()
                    .flatMap(it -> ParkedWorkEntry.decode(it).stream())
                    .map(ParkedWork::itemOf)
                    .toList());
  }

  private static ParkedWorkItem itemOf(ParkedWorkEntry entry) {
    return new Item(entry.id(), entry.key(), entry.command(), entry.attempts(), entry.reason());
  }

  /**
   * Discards this type's pending messages and results that are addressed to a type that was removed
   * or never started. A sender that awaits a result gets a {@linkplain MachineType#onFailure
   * failure} instead.
   *
   * <p>The stage fails if the receiving type exists. After any other failure, only some messages
   * may have been discarded, and it is safe to call this method again.
   *
   * @param receiver the name of the receiving type
   * @return the number of discarded messages and results
   * @throws IllegalArgumentException if the name does not have 1 to 1,000 characters
   */
  @ApiMayChange
  public CompletionStage<Long> discardMessagesTo(String receiver) {
    MachineCall.validateKeyPart("name of a type", receiver);
    return sendToEachPartition(MachineOperation.DISCARD_MESSAGES, receiver, 0, new ArrayList<>())
        .thenApply(counts -> counts.stream().mapToLong(it -> Long.parseLong(it.type())).sum());
  }

  /**
   * Sends an operation to one partition after another, beginning with {@code partition}, and adds
   * the replies to {@code replies}.
   */
  private CompletionStage<List<Payload>> sendToEachPartition(
      MachineOperation operation, String key, int partition, List<Payload> replies) {
    AtomicInteger partitionCount = new AtomicInteger();
    IntUnaryOperator route =
        count -> {
          partitionCount.set(count);
          return partition;
        };
    return send(operation, "*", key, route)
        .thenCompose(
            reply -> {
              replies.add(reply);
              if (operation == MachineOperation.DISCARD_MESSAGES && reply.bytes().hasRemaining()) {
                // The partition has more messages than one request can discard.
                return sendToEachPartition(operation, key, partition, replies);
              }
              return partition + 1 < partitionCount.get()
                  ? sendToEachPartition(operation, key, partition + 1, replies)
                  : CompletableFuture.completedFuture(replies);
            });
  }

  /**
   * Starts the next attempt of a parked item now, without waiting for its result.
   *
   * @param key the item's {@link ParkedWorkItem#key}
   * @return false if the state machine has no such item, or the item is neither parked nor due
   * @throws IllegalArgumentException if the ID or the key does not have 1 to 1,000 characters
   */
  public CompletionStage<Boolean> retry(String machineId, String key) {
    return sendItemOperation(MachineOperation.RETRY_TIMER, machineId, key);
  }

  /**
   * Permanently removes a parked item, so that it is not attempted again. A state machine that
   * awaits the item's result gets a {@linkplain MachineType#onFailure failure} instead. If it has
   * no handler for that failure, the failure is parked in turn, and can be discarded as well.
   *
   * @param key the item's {@link ParkedWorkItem#key}
   * @return false if the state machine has no such item, or the item has not failed on the current
   *     leader
   * @throws IllegalArgumentException if the ID or the key does not have 1 to 1,000 characters
   */
  public CompletionStage<Boolean> discard(String machineId, String key) {
    return sendItemOperation(MachineOperation.DISCARD_TIMER, machineId, key);
  }

  /** Retries or discards one parked item, and completes with whether the item was found. */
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
    String description = "A request for the parked work of type '%s'".formatted(typeName);
    return sender.send(description, kind, new MachineCall(operation, id, key, Payload.NONE), route);
  }
}
