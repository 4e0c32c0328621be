package io.tidemark.machines.internal;

import io.tidemark.cluster.internal.hosting.OutboxPartitions;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.readers.ReaderRequest;
import io.tidemark.internal.readers.Registration;
import io.tidemark.machines.internal.core.OutboxCalls;
import io.tidemark.machines.internal.core.model.MachineCall;
import java.util.Optional;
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

  @Override
  public int partitionOf(String machineId) {
    return MachineCall.partitionOf(machineId, partitionCount);
  }

  @Override
  public CompletionStage<Optional<Registration>> updateReader(
      int partition, ReaderRequest request) {
    return send(partition, OutboxCalls.updateReader(outboxName, request))
        .thenApply(reply -> reply.readList(Registration::read).stream().findAny());
  }

  /**
   * Requests the offset at which publishing must resume, given the offset and the leader epoch that
   * the outbox's consumer group has committed.
   */
  public CompletionStage<Long> findResumeOffset(
      int partition, long committedOffset, int leaderEpoch) {
    return send(partition, OutboxCalls.findResumeOffset(outboxName, committedOffset, leaderEpoch))
        .thenApply(FieldReader::readVarlong);
  }

  private CompletionStage<FieldReader> send(int partition, MachineCall call) {
    return sender
        .send("A request of outbox " + outboxName, OperationKind.COMMAND, call, count -> partition)
        .thenApply(reply -> new FieldReader(reply.bytes()));
  }
}
