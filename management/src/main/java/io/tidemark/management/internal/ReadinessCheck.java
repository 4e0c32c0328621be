package io.tidemark.management.internal;

import akka.actor.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.management.internal.status.ClusterHealth;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A readiness check for Akka Management. It asks no other node, so it answers at once. {@code
 * tidemark-node.conf} registers it.
 *
 * <p>A node is ready while the controller has accepted it and works, and it is not waiting for its
 * vote. Once since its start, all its replicas must have run, and been in sync. Those in sync must
 * have loaded their machines and the journal. So a rollout that waits for this check never takes
 * the last copies or the last majority.
 */
public final class ReadinessCheck implements Supplier<CompletionStage<Boolean>> {
  private final Node node;
  private volatile boolean hasStarted;

  public ReadinessCheck(ActorSystem system) {
    this.node = Node.of(Tidemark.get(Adapter.toTyped(system)).system());
  }

  @Override
  public CompletionStage<Boolean> get() {
    boolean isReady = node.isReady() && !node.awaitsVote();
    if (isReady && !hasStarted) {
      hasStarted =
          node.runsAllReplicas()
              && node.findsTieredRecords()
              && ClusterHealth.isInSync(node.brokerId(), node.broker().image())
              && node.standbys().haveLoaded();
    }
    return CompletableFuture.completedFuture(isReady && hasStarted);
  }
}
