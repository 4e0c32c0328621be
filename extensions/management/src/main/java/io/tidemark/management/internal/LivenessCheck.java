package io.tidemark.management.internal;

import akka.actor.ActorSystem;
import io.tidemark.internal.supervision.FatalFailureMonitor;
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
}
