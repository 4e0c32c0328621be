package io.tidemark.entities;

import akka.actor.ActorSystem;
import akka.actor.Props;
import akka.cluster.DowningProvider;
import scala.Option;
import scala.concurrent.duration.Duration;
import scala.concurrent.duration.FiniteDuration;

/**
 * Akka Cluster's downing provider that asks Tidemark's controller quorum. It removes the members
 * that the quorum has fenced, at once, and ends its own actor system when that was fenced. It also
 * makes the actor system a node of Tidemark.
 *
 * <p>Switched on by {@code include classpath("entity-failover.conf")} in {@code application.conf},
 * which brings the other settings that it needs. See docs/failover.md.
 */
public final class EntityFailover extends DowningProvider {

  /** Made by Akka. */
  public EntityFailover(ActorSystem system) {
    EntitySettings.check(system.settings().config());
    EntitySettings.warnings(system.settings().config()).forEach(system.log()::warning);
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
    return Option.apply(Props.create(FailoverActor.class, FailoverActor::new));
  }
}
