package io.tidemark.broker;

import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.PartitionId;
import io.tidemark.replica.PartitionView;

/** An action that a {@code BrokerCore} requests; actions must be executed in order. */
public sealed interface BrokerEffect {

  /** Sends a request to the leader of the quorum. */
  record AskController(long requestId, ControllerRequest request) implements BrokerEffect {}

  /** Answers a {@code BrokerInput.Requested}. */
  record Answer(long token, ControllerResponse response) implements BrokerEffect {}

  /** Gives a replica its metadata, and starts the replica if necessary. */
  record TakeView(PartitionView view) implements BrokerEffect {}

  /** Stops a replica for ever. Repeated until {@code BrokerInput.ReplicaRemoved} confirms it. */
  record Remove(PartitionId partition) implements BrokerEffect {}

  /** Deletes a removed replica's log. Repeated until {@code BrokerInput.ReplicaErased}. */
  record EraseLog(PartitionId partition) implements BrokerEffect {}

  /** Stops a replica normally. */
  record Stop(PartitionId partition) implements BrokerEffect {}

  /**
   * Moves a replica's log to a separate folder, so that the replica starts with an empty one. If it
   * is running, stop it first. This effect is repeated until {@code BrokerInput.LogQuarantined}
   * confirms it.
   */
  record QuarantineLog(PartitionId partition) implements BrokerEffect {}

  /** Deletes a log in the separate folder. */
  record DeleteQuarantined(PartitionId partition) implements BrokerEffect {}

  /** The broker leads no partition and is in no ISR, so it can stop. */
  record Left() implements BrokerEffect {}

  /** This broker's directory belongs to another cluster. */
  record Refused(String reason) implements BrokerEffect {}

  /** A message for the log. */
  record Report(boolean error, String message) implements BrokerEffect {}
}
