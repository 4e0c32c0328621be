package io.tidemark.internal.broker;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;

/**
 * An action, such as contacting the controller or deleting a log, that {@code BrokerCore} returns
 * for its actor to execute, because the core performs no I/O itself. Effects must be executed in
 * order.
 */
public sealed interface BrokerEffect {
  /** An action on the files of a replica, or for their repair. */
  sealed interface LogFileEffect extends BrokerEffect {
    PartitionId partition();
  }

  /** Sends a request to the leader of the quorum. */
  record SendToController(long requestId, ControllerRequest request) implements BrokerEffect {}

  /**
   * Responds to the {@code BrokerInput.ForwardRequested} that has this token.
   *
   * @param metadataOffset the offset from which on the metadata shows the request's effect
   */
  record Respond(long token, ControllerResponse response, long metadataOffset)
      implements BrokerEffect {
    /** Creates a response that no client's view of the metadata has to wait for. */
    public Respond(long token, ControllerResponse response) {
      this(token, response, MetadataOffsets.NONE);
    }
  }

  /** Gives a replica its metadata, and starts the replica if necessary. */
  record ApplyView(PartitionView view) implements BrokerEffect {}

  /**
   * Stops a replica that is no longer assigned to this broker. This effect is repeated until {@code
   * ReplicaNotice.ReplicaRemoved} confirms it.
   */
  record RemoveReplica(PartitionId partition) implements BrokerEffect {}

  /**
   * Deletes a removed replica's log. This effect is repeated until {@code
   * BrokerInput.ReplicaErased} confirms it.
   *
   * @param keepsFiles whether the files move to the folder {@code kept}, for an operator to inspect
   */
  record EraseLog(PartitionId partition, boolean keepsFiles) implements LogFileEffect {}

  /** Stops a replica gracefully, and keeps its log. */
  record StopReplica(PartitionId partition) implements BrokerEffect {}

  /**
   * Moves a replica's log to a quarantine folder, so that the replica starts with an empty one. If
   * it is running, stop it first. This effect is repeated until {@code BrokerInput.LogQuarantined}
   * confirms it.
   */
  record QuarantineLog(PartitionId partition) implements LogFileEffect {}

  /**
   * Runs the next step in repairing a log; {@code BrokerInput.RepairProgressed} has the result.
   *
   * @param supplied the batches fetched for the range that the previous step found missing
   * @param stopsReplica whether the replica must be stopped. If it still runs, it is told to stop,
   *     and the result is {@code RepairProgress.NeedsStop}
   */
  record RepairLog(PartitionId partition, ReplacementBatches supplied, boolean stopsReplica)
      implements LogFileEffect {}

  /** Asks a broker for records that this broker's log has lost. */
  record FetchRange(PartitionId partition, RegisteredBroker from, MissingRange range)
      implements LogFileEffect {}

  /** Responds to a {@code BrokerInput.RangeRequested} with the intact batches on this disk. */
  record SupplyRange(PartitionId partition, RegisteredBroker to, MissingRange range, int maxBytes)
      implements LogFileEffect {}

  /** Deletes those files of a log in the quarantine folder whose records the new log has. */
  record TrimQuarantined(PartitionId partition) implements LogFileEffect {}

  /** Leaves a log in the quarantine folder to the operator: the broker never uses or deletes it. */
  record KeepQuarantined(PartitionId partition) implements LogFileEffect {}

  /** Deletes a log in the quarantine folder. */
  record DeleteQuarantined(PartitionId partition) implements LogFileEffect {}

  /** The broker leads no partition and is in no ISR, so it can stop. */
  record ShutdownCompleted() implements BrokerEffect {}

  /**
   * This broker can never join: its directory is another cluster's, or its version is incompatible.
   */
  record RegistrationRejected(ErrorCode error, String reason) implements BrokerEffect {}

  /**
   * A message for the node's log.
   *
   * @param inHistory whether the message also appears among the cluster's recent events
   */
  record Report(boolean isError, String message, boolean inHistory) implements BrokerEffect {
    public Report(boolean isError, String message) {
      this(isError, message, /* inHistory= */ true);
    }

    public static Report error(String message) {
      return new Report(/* isError= */ true, message);
    }

    public static Report info(String message) {
      return new Report(/* isError= */ false, message);
    }

    /**
     * Creates a log line that is left out of the cluster's recent events, because those already
     * show the change in more detail.
     */
    static Report logOnly(String message) {
      return new Report(/* isError= */ false, message, /* inHistory= */ false);
    }
  }
}
