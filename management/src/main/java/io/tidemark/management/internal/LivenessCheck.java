package io.tidemark.management.internal;

import akka.actor.ActorSystem;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A liveness check for Akka Management. {@code tidemark-node.conf} registers it.
 *
 * <p>It fails once this node has failed, and needs a restart. It does not fail while the node waits
 * for other nodes.
 */
public final class LivenessCheck implements Supplier<CompletionStage<Boolean>> {
  private final FatalFailureMonitor supervisor;

  public LivenessCheck(ActorSystem system) {
    this.supervisor = FatalFailureMonitor.get(system);
  }

  @Override
  public CompletionStage<Boolean> get() {
    return CompletableFuture.completedFuture(!supervisor.hasFailed());
  }
}
