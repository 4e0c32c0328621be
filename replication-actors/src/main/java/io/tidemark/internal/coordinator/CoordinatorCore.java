package io.tidemark.internal.coordinator;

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
   * @param now monotonic time in nanoseconds
   */
  CoordinatorCore at(long now, AgreedTime time);

  List<CoordinatorRuntimeEffect> imageChanged(MetadataImage image);

  /**
   * @param answer gets exactly one answer
   */
  List<CoordinatorRuntimeEffect> asked(Request<?> request, Consumer<Response> answer);

  List<CoordinatorRuntimeEffect> answered(long requestId, Response response);

  List<CoordinatorRuntimeEffect> timePassed();

  /** Call {@link #timePassed} within this time; 0 when the core is idle. */
  int tickMs();

  /** Call {@link #deadlineReached} at this time, far more exactly than a tick; or never. */
  default long nextDeadline() {
    return Long.MAX_VALUE;
  }

  /** Does the work that is due by {@link #nextDeadline}. Calling it too early is harmless. */
  default List<CoordinatorRuntimeEffect> deadlineReached() {
    return List.of();
  }

  /**
   * Saves what speeds up the node's next start, and then runs {@code done}. The core keeps working.
   */
  default List<CoordinatorRuntimeEffect> prepareStop(Runnable done) {
    done.run();
    return List.of();
  }

  /** Refuses the requests that wait. */
  void stop();
}
