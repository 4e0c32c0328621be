package io.tidemark.management;

import akka.actor.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.Node;
import io.tidemark.management.status.ClusterHealth;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A readiness check for Akka Management: true when the controller has accepted this node. With
 * {@code tidemark.management.ready-in-sync = on}, all its replicas must also have been in sync once
 * since its start. It asks no other node, so it answers at once. {@code reference.conf} of this
 * module registers it.
 */
public final class ReadyCheck implements Supplier<CompletionStage<Boolean>> {
  private final Node node;
  private final boolean waitsForReplicas;
  private volatile boolean wasInSync;

  public ReadyCheck(ActorSystem system) {
    this.node = Node.of(Tidemark.get(Adapter.toTyped(system)).system());
    this.waitsForReplicas =
        system.settings().config().getBoolean("tidemark.management.ready-in-sync");
  }

  @Override
  public CompletionStage<Boolean> get() {
    boolean isReady = node.isReady();
    if (isReady && !wasInSync) {
      wasInSync = ClusterHealth.isInSync(node.brokerId(), node.broker().image());
    }
    return CompletableFuture.completedFuture(isReady && (wasInSync || !waitsForReplicas));
  }
}
