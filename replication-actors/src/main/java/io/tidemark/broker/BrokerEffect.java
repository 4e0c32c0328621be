package io.tidemark.broker;

import io.tidemark.common.ErrorCode;
import io.tidemark.log.MissingRange;
import io.tidemark.log.SuppliedBatches;
import io.tidemark.metadata.Broker;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.PartitionId;
import io.tidemark.replica.PartitionView;

/** An action that a {@code BrokerCore} requests; actions must be executed in order. */
public sealed interface BrokerEffect {
  /** An action on the files of a replica, or for their repair. */
  sealed interface OnLogs extends BrokerEffect {
    PartitionId partition();
  }

  /** Sends a request to the leader of the quorum. */
  record AskController(long requestId, ControllerRequest request) implements BrokerEffect {}

  /** Answers a {@code BrokerInput.Requested}. */
  record Answer(long token, ControllerResponse response) implements BrokerEffect {}

  /** Gives a replica its metadata, and starts the replica if necessary. */
  record TakeView(PartitionView view) implements BrokerEffect {}

  /** Stops a replica for ever. Repeated until {@code ReplicaNotice.ReplicaRemoved} confirms it. */
  record Remove(PartitionId partition) implements BrokerEffect {}

  /** Deletes a removed replica's log. Repeated until {@code BrokerInput.ReplicaErased}. */
  record EraseLog(PartitionId partition) implements OnLogs {}

  /** Stops a replica normally. */
  record Stop(PartitionId partition) implements BrokerEffect {}

  /**
   * Moves a replica's log to a separate folder, so that the replica starts with an empty one. If it
   * is running, stop it first. This effect is repeated until {@code BrokerInput.LogQuarantined}
   * confirms it.
   */
  record QuarantineLog(PartitionId partition) implements OnLogs {}

  /**
   * Does the next step in mending a log; {@code BrokerInput.Mended} has the result.
   *
   * @param supplied for the range that the last step lacked
   * @param stopsReplica whether the replica must be stopped. If it still runs, it is told to stop,
   *     and the result is {@code MendProgress.NeedsStop}
   */
  record MendLog(PartitionId partition, SuppliedBatches supplied, boolean stopsReplica)
      implements OnLogs {}

  /** Asks a broker for records that this broker's log has lost. */
  record FetchRange(PartitionId partition, Broker from, MissingRange range) implements OnLogs {}

  /** Answers a {@code BrokerInput.RangeRequested} with the intact batches on this disk. */
  record SupplyRange(PartitionId partition, Broker to, MissingRange range, int maxBytes)
      implements OnLogs {}

  /** Deletes those files of a log in the separate folder whose records the new log has. */
  record TrimQuarantined(PartitionId partition) implements OnLogs {}

  /** Leaves a log in the separate folder to the operator: the broker never uses or deletes it. */
  record KeepQuarantined(PartitionId partition) implements OnLogs {}

  /** Deletes a log in the separate folder. */
  record DeleteQuarantined(PartitionId partition) implements OnLogs {}

  /** The broker leads no partition and is in no ISR, so it can stop. */
  record Left() implements BrokerEffect {}

  /**
   * This broker can never join: its directory is another cluster's, or its version does not fit.
   */
  record Refused(ErrorCode error, String reason) implements BrokerEffect {}

  /** A message for the log. */
  record Report(boolean error, String message) implements BrokerEffect {}
}
