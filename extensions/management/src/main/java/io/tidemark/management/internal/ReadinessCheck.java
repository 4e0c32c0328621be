package io.tidemark.management.internal;

import akka.actor.ActorSystem;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.cluster.internal.node.NodeReadiness;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The readiness check for Akka Management, which keeps a rolling restart from stopping the next
 * node before this one can stand in for it. {@link NodeReadiness} has the conditions.
 */
public final class ReadinessCheck implements Supplier<CompletionStage<Boolean>> {
  private final Tidemark node;

  public ReadinessCheck(ActorSystem system) {
    this.node = Tidemark.get(system);
    Node.of(node.system()).readiness().requireApplicationStart();
  }

  @Override
  public CompletionStage<Boolean> get() {
    return CompletableFuture.completedFuture(node.isReady());
  }

  /** Returns why the check fails, or nothing if it passes. */
  Optional<String> failureReason() {
    return node.reasonNotReady();
  }
}
