package io.tidemark.management;

import akka.actor.ActorSystem;
import io.tidemark.supervision.Supervisor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A liveness check for Akka Management. {@code reference.conf} of this module registers it.
 *
 * <p>It fails once this node has failed, and needs a restart. It does not fail while the node waits
 * for other nodes.
 */
public final class AliveCheck implements Supplier<CompletionStage<Boolean>> {
  private final Supervisor supervisor;

  public AliveCheck(ActorSystem system) {
    this.supervisor = Supervisor.get(system);
  }

  @Override
  public CompletionStage<Boolean> get() {
    return CompletableFuture.completedFuture(!supervisor.hasFailed());
  }
}
