package io.tidemark.cluster.internal.hosting;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.ReaderRequest;
import io.tidemark.internal.readers.ReaderRequest.ReportFailure;
import io.tidemark.internal.readers.ReaderRequest.SkipEvent;
import io.tidemark.internal.readers.Registration;
import io.tidemark.internal.readers.Registration.FailedEvent;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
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

  /** Returns the partition with the events of an entity or a state machine. */
  int partitionOf(String id);

  /** Changes the outbox's registration, and returns the result unless the outbox is unknown. */
  CompletionStage<Optional<Registration>> updateReader(int partition, ReaderRequest request);

  /**
   * Stores that the outbox is stuck at an event, and returns whether an operator has skipped it.
   *
   * @param id the entity's persistence ID, or the state machine's ID
   * @param offset the offset of the record that contains the event
   */
  default CompletionStage<Boolean> reportFailure(String id, long sequenceNr, long offset) {
    String hash = hashOf(id, sequenceNr);
    var skipped = new FailedEvent(hash, offset, /* isSkipped= */ true);
    return updateReader(partitionOf(id), new ReportFailure(reader(), hash, offset))
        .thenApply(outbox -> failuresOf(outbox).contains(skipped));
  }

  /** Skips an event if the outbox is stuck at it, and returns whether that was the case. */
  default CompletionStage<Boolean> skipEvent(String id, long sequenceNr) {
    String hash = hashOf(id, sequenceNr);
    return updateReader(partitionOf(id), new SkipEvent(reader(), hash))
        .thenApply(outbox -> failuresOf(outbox).stream().anyMatch(it -> it.hash().equals(hash)));
  }

  private static List<FailedEvent> failuresOf(Optional<Registration> outbox) {
    return outbox.map(Registration::failures).orElse(List.of());
  }

  private static String hashOf(String id, long sequenceNr) {
    return UUID.nameUUIDFromBytes((sequenceNr + "/" + id).getBytes(UTF_8)).toString();
  }

  /** Returns the error message for an event that {@link #skipEvent} has not skipped. */
  default String explainNotSkipped(String id, long sequenceNr) {
    return "%s does not fail at event %s of %s, so nothing was skipped. bin/tidemark status names the failing events"
        .formatted(reader(), sequenceNr, id);
  }
}
