package io.tidemark.coordinator;

import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ReplicaRequest;

/** An action that {@link CoordinatorsCore} requests. */
public sealed interface CoordinatorsEffect {
  /**
   * Sends a request to a replica. One on this broker takes it as an internal request, and always
   * answers.
   */
  record Send(long requestId, int broker, ReplicaRequest<?> request)
      implements CoordinatorsEffect {}

  /** The replica on that broker does not answer: find it again, because it may have restarted. */
  record ForgetReplica(int broker, PartitionId partition) implements CoordinatorsEffect {}

  record AskController(long requestId, ControllerRequest request) implements CoordinatorsEffect {}

  /** A line for the log. */
  record Report(boolean warning, String message) implements CoordinatorsEffect {}
}
