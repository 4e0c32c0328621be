package io.tidemark.management.internal;

import akka.actor.ActorSystem;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The liveness check for Akka Management, which tells an orchestrator such as Kubernetes to restart
 * this node after a fatal failure. It keeps passing while the node merely waits for other nodes,
 * because a restart would not help then.
 */
public final class LivenessCheck implements Supplier<CompletionStage<Boolean>> {
  private final FatalFailureMonitor fatalFailures;

  public LivenessCheck(ActorSystem system) {
    this.fatalFailures = FatalFailureMonitor.get(system);
  }

  @Override
  public CompletionStage<Boolean> get() {
    return CompletableFuture.completedFuture(!fatalFailures.hasFailed());
  }

  /**
   * Returns why the check fails, or nothing if it passes. The failure's message is left to the log,
   * because it can quote an exception with the application's data, and a probe needs no password.
   */
  Optional<String> failureReason() {
    return Optional.ofNullable(fatalFailures.failure().toCompletableFuture().getNow(null))
        .map(
            failure ->
                "The node has failed with %s, and needs a restart. Its log has the details"
                    .formatted(failure.reason()));
  }
}
