package io.tidemark.entities.internal.failover;

import akka.Done;
import akka.actor.ActorSystem;
import akka.actor.CoordinatedShutdown;
import akka.actor.Deployer;
import akka.actor.ExtendedActorSystem;
import akka.actor.Props;
import akka.cluster.DowningProvider;
import io.tidemark.cluster.internal.node.Node;
import java.util.concurrent.CompletableFuture;
import scala.Option;
import scala.concurrent.duration.Duration;
import scala.concurrent.duration.FiniteDuration;

/**
 * Akka Cluster's downing provider that asks Tidemark's controller quorum. It removes the members
 * that the quorum has fenced, at once, and ends its own actor system when others take over. It also
 * makes the actor system a node of Tidemark.
 *
 * <p>Switched on by {@code include classpath("entity-failover.conf")} in {@code application.conf},
 * which brings the other settings that it needs. See docs/how-to/failover.md.
 */
public final class QuorumDowningProvider extends DowningProvider {

  /** Made by Akka. */
  public QuorumDowningProvider(ActorSystem system) {
    FailoverSettingsCheck.check(system.settings().config());
    Deployer deployer = ((ExtendedActorSystem) system).provider().deployer();
    FailoverSettingsCheck.warnings(system.settings().config(), deployer)
        .forEach(system.log()::warning);
    EntityLeaseGate gate = EntityLeaseGate.of(system);
    // Akka lets a node leave when its hand-over takes too long, with entities that still work.
    CoordinatedShutdown.get(system)
        .addTask(
            FailoverSettingsCheck.END_OF_LEASE,
            "stop-entities",
            () -> {
              gate.end();
              return CompletableFuture.completedFuture(Done.getInstance());
            });
  }

  /**
   * The entities of a member have stopped before the member is removed: nothing is left to wait
   * for.
   */
  @Override
  public FiniteDuration downRemovalMargin() {
    return Duration.Zero();
  }

  @Override
  public Option<Props> downingActorProps() {
    return Option.apply(
        Props.create(FailoverActor.class, FailoverActor::new)
            .withDispatcher(Node.CONTROL_DISPATCHER));
  }
}
