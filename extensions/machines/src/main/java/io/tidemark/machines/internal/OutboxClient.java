package io.tidemark.machines.internal;

import akka.Done;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.readers.Registration;
import io.tidemark.machines.internal.core.OutboxRequest;
import io.tidemark.machines.internal.core.OutboxRequest.FindResumeOffset;
import io.tidemark.machines.internal.core.OutboxRequest.ReportFailure;
import io.tidemark.machines.internal.core.OutboxRequest.SetLimit;
import io.tidemark.machines.internal.core.OutboxRequest.SetStatus;
import io.tidemark.machines.internal.core.OutboxRequest.SkipEvent;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Reports an outbox's progress and failures to the partitions that it reads. An outbox publishes
 * the events of a state machine type to the application's topics. Each partition must know up to
 * which offset the outbox has published, so that log compaction does not delete unpublished events.
 */
public record OutboxClient(RuntimeRequestSender sender, String outboxName) {
  /**
   * Raises the offset below which a partition may compact its events, and completes with the
   * resulting limit.
   */
  public CompletionStage<Long> setCompactionLimit(int partition, long offset) {
    return sendForLong(new SetLimit(offset), count -> partition);
  }

  /** Retires or resumes the outbox in a partition, and returns whether it is registered there. */
  public CompletionStage<Boolean> setStatus(int partition, Registration.Status status) {
    return sendForLong(new SetStatus(status), count -> partition).thenApply(it -> it != 0);
  }

  /** Returns whether a record of the state machines' topic retires this outbox. */
  public boolean isRetiredBy(ByteBuffer key, @Nullable ByteBuffer value) {
    return value != null
        && MachineRecords.kindOf(key) == OutboxRequest.RECORD_KIND
        && key.equals(OutboxRequest.registrationKey(outboxName))
        && Registration.decode(value.duplicate()).status() == Registration.Status.RETIRED;
  }

  /**
   * Requests the offset at which publishing must resume, given the offset and the leader epoch that
   * the outbox's consumer group has committed.
   */
  public CompletionStage<Long> findResumeOffset(
      int partition, long committedOffset, int leaderEpoch) {
    return sendForLong(new FindResumeOffset(committedOffset, leaderEpoch), count -> partition);
  }

  /**
   * Reports that publishing an event fails, and returns whether an operator has skipped the event.
   */
  public CompletionStage<Boolean> reportFailure(
      String machineId, long sequenceNumber, long offset) {
    return sendForBoolean(
        machineId, new ReportFailure(offset, OutboxRequest.eventName(machineId, sequenceNumber)));
  }

  /**
   * Skips an event. Fails with {@code INVALID_REQUEST} unless the outbox is stuck at that event.
   */
  public CompletionStage<Done> skipEvent(String machineId, long sequenceNumber) {
    return sendForBoolean(
            machineId, new SkipEvent(OutboxRequest.eventName(machineId, sequenceNumber)))
        .thenApply(
            wasFailing -> {
              if (wasFailing) {
                return Done.getInstance();
              }
              String message =
                  "Outbox %s does not fail at %s, so nothing was skipped. bin/tidemark status names the failing events"
                      .formatted(outboxName, OutboxRequest.eventName(machineId, sequenceNumber));
              throw sender.exceptions().create(ErrorCode.INVALID_REQUEST, false, message);
            });
  }

  /** Sends a request to a state machine's partition, and decodes the reply as a boolean. */
  private CompletionStage<Boolean> sendForBoolean(String machineId, OutboxRequest request) {
    return sendForLong(request, count -> MachineCall.partitionOf(machineId, count))
        .thenApply(it -> it != 0);
  }

  /**
   * Sends a request to the partition that {@code route} selects, and decodes the reply as a number.
   */
  private CompletionStage<Long> sendForLong(OutboxRequest request, IntUnaryOperator route) {
    return send(request, route).thenApply(reply -> new FieldReader(reply.bytes()).readVarlong());
  }

  private CompletionStage<Payload> send(OutboxRequest request, IntUnaryOperator route) {
    return sender.send(
        "A request of outbox " + outboxName,
        OperationKind.COMMAND,
        request.toMachineCall(outboxName),
        route);
  }
}
