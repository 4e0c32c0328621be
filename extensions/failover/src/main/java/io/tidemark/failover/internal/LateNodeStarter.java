package io.tidemark.failover.internal;

import static io.tidemark.cluster.internal.HostSettingsCheck.FAILOVER_ROLE;

import akka.actor.AbstractActor;
import akka.actor.ActorSystem;
import akka.actor.ExtendedActorSystem;
import akka.actor.Props;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent;
import akka.cluster.ClusterEvent.MemberEvent;
import com.typesafe.config.Config;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.AutoStartPolicy;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import org.slf4j.Logger;

/**
 * Starts Tidemark in an actor system that is configured for fast failover but has not started its
 * node yet, as soon as it meets another cluster member with fast failover.
 *
 * <p>{@code tidemark-failover.conf} gives this actor system a cluster role, which promises that its
 * entities pause when it loses contact with the controller quorum. Other members rely on this and
 * take those entities over without Akka's usual safety delay. Only a running node can keep the
 * promise, so this actor terminates the actor system if the node cannot start.
 */
final class LateNodeStarter extends AbstractActor {
  private static final Logger LOG = EscapingLogger.of(LateNodeStarter.class);

  /**
   * Spawns this actor if the actor system has the fast failover role but no Tidemark node yet. The
   * method never blocks, and further calls have no effect.
   */
  static void spawnIfNeeded(ExtendedActorSystem system) {
    Config config = system.settings().config();
    if (AutoStartPolicy.isClustered(config)
        && config.getStringList("akka.cluster.roles").contains(FAILOVER_ROLE)
        && EntityLeaseGate.of(system).claimLateStart()) {
      system.systemActorOf(
          Props.create(LateNodeStarter.class, LateNodeStarter::new)
              .withDispatcher("tidemark.blocking-dispatcher"),
          "late-node-starter");
    }
  }

  @Override
  public void preStart() {
    FatalFailureMonitor.get(getContext().getSystem()).watch(getSelf());
    Cluster.get(getContext().getSystem())
        .subscribe(getSelf(), ClusterEvent.initialStateAsEvents(), MemberEvent.class);
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder().match(MemberEvent.class, this::onMemberChanged).build();
  }

  private void onMemberChanged(MemberEvent event) {
    ActorSystem system = getContext().getSystem();
    EntityLeaseGate gate = EntityLeaseGate.of(system);
    if (gate.isEnabled()
        || !event.member().hasRole(FAILOVER_ROLE)
        || event.member().address().equals(Cluster.get(system).selfAddress())) {
      return;
    }
    gate.enable();
    try {
      Tidemark.get(Adapter.toTyped(system));
    } catch (RuntimeException e) {
      LOG.error(
          "{} terminates, because other members rely on its role {}, but its Tidemark node cannot start. In a test that needs no node, remove that role from akka.cluster.roles",
          system.name(),
          FAILOVER_ROLE,
          e);
      system.terminate();
    }
  }
}
