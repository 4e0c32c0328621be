package io.tidemark.cluster.internal.hosting;

import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.Registration;
import java.util.concurrent.CompletionStage;

/**
 * The partitions that one outbox reads, which store its registration and the event at which it is
 * stuck. They belong to a journal or to a state machine type. The interface hides the difference,
 * and needs none of the application's code, so that outboxes and operators' requests share it.
 */
public interface OutboxPartitions {
  /** Returns the name that the application has given to the outbox. */
  String outboxName();

  /** Returns the name that operators see, such as {@code outbox/orders}. */
  default String reader() {
    return ReaderId.OUTBOX_PREFIX + outboxName();
  }

  /** Returns the outbox's name in a form that is unique in the cluster. */
  String uniqueName();

  /** Returns the consumer group that assigns the partitions to nodes, and stores the offsets. */
  default String groupId() {
    return GroupRequestRules.OUTBOX_PREFIX + uniqueName();
  }

  String topic();

  int partitionCount();

  /** Retires or resumes the outbox in a partition, and returns whether it is registered there. */
  CompletionStage<Boolean> setStatus(int partition, Registration.Status status);

  /**
   * Stores that the outbox is stuck at an event, and returns whether an operator has skipped it.
   *
   * @param id the entity's persistence ID, or the state machine's ID
   * @param offset the offset of the record that contains the event
   */
  CompletionStage<Boolean> reportFailure(String id, long sequenceNr, long offset);

  /** Skips an event if the outbox is stuck at it, and returns whether that was the case. */
  CompletionStage<Boolean> skipEvent(String id, long sequenceNr);

  /** Returns the error message for an event that {@link #skipEvent} has not skipped. */
  default String explainNotSkipped(String id, long sequenceNr) {
    return "%s does not fail at event %s of %s, so nothing was skipped. bin/tidemark status names the failing events"
        .formatted(reader(), sequenceNr, id);
  }
}
