package io.tidemark.machines.internal;

import io.tidemark.cluster.internal.hosting.OutboxPartitions;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.readers.Registration;
import io.tidemark.machines.internal.core.OutboxRequest;
import io.tidemark.machines.internal.core.OutboxRequest.FindResumeOffset;
import io.tidemark.machines.internal.core.OutboxRequest.ReportFailure;
import io.tidemark.machines.internal.core.OutboxRequest.SetLimit;
import io.tidemark.machines.internal.core.OutboxRequest.SetStatus;
import io.tidemark.machines.internal.core.OutboxRequest.SkipEvent;
import io.tidemark.machines.internal.core.model.MachineCall;
import java.util.concurrent.CompletionStage;

/**
 * Reports an outbox's progress and failures to the partitions that it reads. An outbox publishes
 * the events of a state machine type to the application's topics. Each partition must know up to
 * which offset the outbox has published, so that log compaction does not delete unpublished events.
 */
public record OutboxClient(
    RuntimeRequestSender sender, String topic, int partitionCount, String outboxName)
    implements OutboxPartitions {
  @Override
  public String uniqueName() {
    return GroupRequestRules.machineOutboxName(outboxName, topic);
  }

  /**
   * Raises the offset below which a partition may compact its events, and completes with the
   * resulting limit.
   */
  public CompletionStage<Long> setCompactionLimit(int partition, long offset) {
    return send(partition, new SetLimit(offset));
  }

  @Override
  public CompletionStage<Boolean> setStatus(int partition, Registration.Status status) {
    return send(partition, new SetStatus(status)).thenApply(it -> it != 0);
  }

  /**
   * Requests the offset at which publishing must resume, given the offset and the leader epoch that
   * the outbox's consumer group has committed.
   */
  public CompletionStage<Long> findResumeOffset(
      int partition, long committedOffset, int leaderEpoch) {
    return send(partition, new FindResumeOffset(committedOffset, leaderEpoch));
  }

  @Override
  public CompletionStage<Boolean> reportFailure(String machineId, long sequenceNr, long offset) {
    var request = new ReportFailure(offset, OutboxRequest.eventName(machineId, sequenceNr));
    return send(MachineCall.partitionOf(machineId, partitionCount), request)
        .thenApply(it -> it != 0);
  }

  @Override
  public CompletionStage<Boolean> skipEvent(String machineId, long sequenceNr) {
    var request = new SkipEvent(OutboxRequest.eventName(machineId, sequenceNr));
    return send(MachineCall.partitionOf(machineId, partitionCount), request)
        .thenApply(it -> it != 0);
  }

  /** Sends a request to a partition's leader, and decodes the reply as a number. */
  private CompletionStage<Long> send(int partition, OutboxRequest request) {
    MachineCall call = request.toMachineCall(outboxName);
    return sender
        .send("A request of outbox " + outboxName, OperationKind.COMMAND, call, count -> partition)
        .thenApply(reply -> new FieldReader(reply.bytes()).readVarlong());
  }
}
