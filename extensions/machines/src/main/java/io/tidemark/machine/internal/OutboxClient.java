package io.tidemark.machine.internal;

import akka.Done;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.machine.internal.core.OutboxRequest;
import io.tidemark.machine.internal.core.OutboxRequest.FindResumeOffset;
import io.tidemark.machine.internal.core.OutboxRequest.RemoveLimit;
import io.tidemark.machine.internal.core.OutboxRequest.ReportFailure;
import io.tidemark.machine.internal.core.OutboxRequest.SetLimit;
import io.tidemark.machine.internal.core.OutboxRequest.SkipEvent;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.Payload;
import java.util.concurrent.CompletionStage;
import java.util.function.IntUnaryOperator;

/**
 * Reports an outbox's progress and failures to the partitions that it reads. An outbox publishes
 * the events of a state machine type to the application's topics. Each partition must know up to
 * which offset the outbox has published, so that log compaction does not delete unpublished events.
 */
public record OutboxClient(RuntimeRequestSender calls, String name) {
  /** Raises the offset below which a partition may compact its events, and completes with the resulting limit. */
  public CompletionStage<Long> setCompactionLimit(int partition, long offset) {
    return run(new SetLimit(offset), count -> partition);
  }

  /** Lets a partition compact its events without waiting for this outbox any longer. */
  public CompletionStage<?> removeCompactionLimit(int partition) {
    return send(new RemoveLimit(), count -> partition);
  }

  /** Requests the offset at which publishing must resume, given the offset and the leader epoch that the outbox's consumer group has committed. */
  public CompletionStage<Long> resume(int partition, long offset, int epoch) {
    return run(new FindResumeOffset(offset, epoch), count -> partition);
  }

  /**
   * Reports that publishing an event fails, and returns whether an operator has skipped the event.
   */
  public CompletionStage<Boolean> noteFailure(String id, long number, long offset) {
    return about(id, new ReportFailure(offset, OutboxRequest.eventName(id, number)));
  }

  /**
   * Skips an event. Fails with {@code INVALID_REQUEST} unless the outbox is stuck at that event.
   */
  public CompletionStage<Done> skip(String id, long number) {
    return about(id, new SkipEvent(OutboxRequest.eventName(id, number)))
        .thenApply(
            fails -> {
              if (fails) {
                return Done.getInstance();
              }
              String message =
                  "Outbox %s does not fail at %s, so nothing was skipped. bin/tidemark status names the failing events"
                      .formatted(name, OutboxRequest.eventName(id, number));
              throw calls.errors().of(ErrorCode.INVALID_REQUEST, false, message);
            });
  }

  /** Sends a request to a state machine's partition, and decodes the reply as a boolean. */
  private CompletionStage<Boolean> about(String id, OutboxRequest call) {
    return run(call, count -> MachineCall.partitionOf(id, count)).thenApply(it -> it != 0);
  }

  /** Sends a request to the partition that {@code route} selects, and decodes the reply as a number. */
  private CompletionStage<Long> run(OutboxRequest call, IntUnaryOperator route) {
    return send(call, route).thenApply(reply -> new FieldReader(reply.bytes()).number());
  }

  private CompletionStage<Payload> send(OutboxRequest request, IntUnaryOperator route) {
    return calls.call(
        "A request of outbox " + name, OperationKind.COMMAND, request.call(name), route);
  }
}
