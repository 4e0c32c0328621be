package io.tidemark.internal.controller.decision;

import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.quorum.model.VoterChange;
import java.util.List;

/**
 * An action, such as appending metadata records or sending a reply, that {@code ControllerCore}
 * returns to its caller because the controller's logic performs no I/O itself. Effects must be
 * executed in order.
 */
public sealed interface ControllerEffect {

  /**
   * Appends the records to the metadata log, so that they take effect atomically.
   *
   * @param baseOffset the offset that the controller expects the first record to get
   */
  record Append(long baseOffset, List<MetadataRecord> records) implements ControllerEffect {
    public Append {
      records = List.copyOf(records);
    }
  }

  /**
   * Sends the response to a request.
   *
   * @param token the token that arrived with the request
   */
  record Reply(long token, ControllerResponse response) implements ControllerEffect {}

  /**
   * Asks this broker's replica for its log end. The response arrives as a {@link
   * ControllerInput.LogEndReported}, and the controller repeats the request if none does.
   */
  record RequestLogEnd(PartitionId partition, RegisteredBroker broker)
      implements ControllerEffect {}

  /**
   * Reports an exception that a decision has thrown. None of that decision's records are appended.
   */
  record Fault(RuntimeException cause) implements ControllerEffect {}

  /** Logs a warning for the operator. */
  record Warn(String message) implements ControllerEffect {}

  /**
   * Asks the quorum for this change. No response is needed, because the controller repeats the
   * request until the voters have changed.
   */
  record ChangeVoters(VoterChange change) implements ControllerEffect {}

  /** Logs an action of the controller for the operator's information. */
  record Inform(String message) implements ControllerEffect {}
}
