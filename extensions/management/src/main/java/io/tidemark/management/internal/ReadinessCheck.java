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
 * The readiness check for Akka Management, which keeps a rolling restart from stopping the next
 * node before this one can stand in for it. It contacts no other node.
 *
 * <p>A node is ready while it is registered with an active controller, is not fenced, and is not
 * waiting to become a voter in the controller quorum. In addition, it must have caught up once
 * since it started: its replicas must have been running and in sync, with their state machines and
 * the entities' journal loaded. If tiered storage has removed records from its disk, it must also
 * have found them in the object store. A replica that falls behind later does not make the node
 * unready.
 */
public final class ReadinessCheck implements Supplier<CompletionStage<Boolean>> {
  private final Node node;
  private volatile boolean hasCaughtUp;

  public ReadinessCheck(ActorSystem system) {
    this.node = Node.of(Tidemark.get(Adapter.toTyped(system)).system());
  }

  @Override
  public CompletionStage<Boolean> get() {
    boolean isReady = node.isReady() && !node.awaitsVote();
    if (isReady && !hasCaughtUp) {
      hasCaughtUp =
          node.runsAllReplicas()
              && node.findsTieredRecords()
              && ClusterHealth.isInSync(node.brokerId(), node.broker().image())
              && node.standbys().haveLoaded();
    }
    return CompletableFuture.completedFuture(isReady && hasCaughtUp);
  }
}
