package io.tidemark.internal.coordinator;

import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import java.util.List;
import java.util.function.Consumer;

/**
 * The deterministic logic that a {@code CoordinatorRuntimeActor} runs. The actor passes in
 * requests, responses, cluster metadata and the time, and executes the returned effects.
 *
 * <p>This interface lets one actor class serve both {@code CoordinatorRuntime}, which manages
 * consumer groups and transactions, and {@code Standby}, which maintains the in-memory state on one
 * replica of a state machine or journal partition.
 */
public interface CoordinatorCore {
  /**
   * Sets the time of the next input.
   *
   * @param nowNanos monotonic time in nanoseconds
   */
  CoordinatorCore atTime(long nowNanos, AgreedTime time);

  List<CoordinatorRuntimeEffect> handleMetadataChange(MetadataImage image);

  /**
   * Handles a request from a client or another node, and returns the effects to execute.
   *
   * @param callback called exactly once, with the response
   */
  List<CoordinatorRuntimeEffect> handleRequest(Request<?> request, Consumer<Response> callback);

  /**
   * Handles the response to a request, or the result of background work, that an earlier effect has
   * started.
   */
  List<CoordinatorRuntimeEffect> handleResponse(long requestId, Response response);

  List<CoordinatorRuntimeEffect> handleTimePassed();

  /**
   * Returns the longest allowed delay before the next call of {@link #handleTimePassed}, or 0 if
   * the core is idle.
   */
  int tickMs();

  /**
   * Returns when {@link #handleDeadline} must be called, for work that needs more precise timing
   * than ticks provide. {@code NEVER} means that there is no deadline.
   */
  default long nextDeadline() {
    return NEVER;
  }

  /** Does the work that is due by {@link #nextDeadline}. Calling it too early is harmless. */
  default List<CoordinatorRuntimeEffect> handleDeadline() {
    return List.of();
  }

  /**
   * Saves any state that speeds up the node's next start, and then runs {@code done}. The core
   * keeps working.
   */
  default List<CoordinatorRuntimeEffect> prepareStop(Runnable done) {
    done.run();
    return List.of();
  }

  /** Stops the core, and rejects all pending requests. */
  void stop();
}
