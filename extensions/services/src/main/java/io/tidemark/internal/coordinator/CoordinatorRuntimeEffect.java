package io.tidemark.internal.coordinator;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.util.function.Supplier;

/**
 * An action, such as sending a request or running blocking work, that {@code
 * CoordinatorRuntimeActor} executes for the logic that it hosts, because that logic performs no I/O
 * itself. The actor hosts either a broker's consumer group and transaction coordinators, or the
 * in-memory state of one state machine or journal partition.
 */
public sealed interface CoordinatorRuntimeEffect {
  /**
   * Sends a request to a replica. A replica on this broker treats it as an internal request, and
   * always responds.
   */
  record Send(long requestId, int broker, ReplicaRequest<?> request)
      implements CoordinatorRuntimeEffect {}

  record SendToController(long requestId, ControllerRequest request)
      implements CoordinatorRuntimeEffect {}

  /**
   * Runs work on a thread that may block, and reports its result as the response with this request
   * ID.
   */
  record Offload(long requestId, Supplier<Response> work) implements CoordinatorRuntimeEffect {}

  /**
   * Delivers this response back to the core after the messages that are already in the actor's
   * mailbox.
   */
  record Yield(long requestId, Response response) implements CoordinatorRuntimeEffect {}

  /** Keeps this broker's replica from compacting any record from this offset on. */
  record LimitCompaction(PartitionId partition, long offset, long noLagBytes)
      implements CoordinatorRuntimeEffect {}

  /** Reports an exception that the core has caught. The core keeps running. */
  record Fault(String source, RuntimeException cause) implements CoordinatorRuntimeEffect {}

  /** Writes a message to the node's application log. */
  record Report(boolean warning, String message) implements CoordinatorRuntimeEffect {}
}
