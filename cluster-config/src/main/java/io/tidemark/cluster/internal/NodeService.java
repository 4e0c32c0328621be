package io.tidemark.cluster.internal;

import akka.Done;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * An optional part of a node that another module provides, such as the coordinators of consumer
 * groups. The node calls it only through this interface, so that the replicated log can be built
 * and run without that module.
 *
 * <p>A module names its implementation under {@code tidemark.modules} in its {@code
 * reference.conf}. The class needs a public constructor that takes a {@link NodeContext}. The
 * constructor may reject a setting by throwing, but must not start an actor or send a request,
 * because the node is not complete yet.
 *
 * <p>All methods are called on Tidemark's own threads. Only {@link #onLogCompacted} may block.
 */
public interface NodeService extends NodeObserver {
  /**
   * Starts the service's actors. This is called once, before any other method, and before the
   * broker runs. The service may send requests to the broker once it has received metadata that
   * lists this node.
   */
  default void start() {}

  @Override
  default void onMetadataChanged(MetadataImage metadata) {}

  /**
   * Handles a request for a coordinator, which the broker or a local replica passes on.
   *
   * @param respond must be called exactly once if the result is true, and never otherwise
   * @return whether this service is responsible for the request
   */
  default boolean tryHandle(Request<?> request, Consumer<Response> respond) {
    return false;
  }

  /**
   * Returns what the service waits for until it could stand in for another node, or nothing if it
   * has caught up. The reason completes the sentence "The node waits for".
   */
  default Optional<String> reasonNotCaughtUp() {
    return Optional.empty();
  }

  /**
   * Returns a reason that keeps the node from being ready even if it has caught up, in the same
   * form as {@link #reasonNotCaughtUp}.
   */
  default Optional<String> reasonNotReady() {
    return Optional.empty();
  }

  /**
   * Called when compaction has removed records from a local log, so that the service can delete
   * what it has derived from them.
   *
   * @param persistenceId identifies the log in the node's storage
   * @param offset the offset below which the log is compacted
   */
  default void onLogCompacted(String persistenceId, long offset) {}

  /**
   * Saves what speeds up the next start. A graceful shutdown waits for the stage before it
   * terminates the actor system. This is not called after the node has failed.
   */
  default CompletionStage<Done> beforeTermination() {
    return CompletableFuture.completedFuture(Done.done());
  }
}
