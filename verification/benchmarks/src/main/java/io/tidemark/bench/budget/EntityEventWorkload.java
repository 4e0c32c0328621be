package io.tidemark.bench.budget;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.actor.AbstractActor;
import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.Props;
import akka.pattern.Patterns;
import akka.persistence.AbstractPersistentActor;
import akka.persistence.Recovery;
import io.tidemark.bench.accounts.NodeAddressLookup;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.internal.protocol.TopicName;
import java.time.Duration;

/**
 * The workload {@code event} of the performance regression check {@code bench budget}, which counts
 * the cost of persisting an event in the replicated journal. A persistent actor stores 100-byte
 * events one at a time. It runs on each node in turn, so that the result does not depend on which
 * node leads its journal partition.
 */
public final class EntityEventWorkload implements BudgetWorkload {
  private static final String STARTER = "budget-entity";
  private static final int EVENTS_PER_NODE = 150;
  private static final int EVENT_BYTES = 100;

  /** Lets a node start the entity. */
  public static final class OnNode extends AbstractExtensionId<Extension> {
    @Override
    public Extension createExtension(ExtendedActorSystem system) {
      system.systemActorOf(Props.create(Starter.class, Starter::new), STARTER);
      return new Extension() {};
    }
  }

  private static final class Starter extends AbstractActor {
    @Override
    public Receive createReceive() {
      Props entity = Props.create(Entity.class, Entity::new);
      return receiveBuilder()
          .matchAny(events -> getContext().actorOf(entity).forward(events, getContext()))
          .build();
    }
  }

  /** Stores as many events as it is told, answers, and stops. */
  private static final class Entity extends AbstractPersistentActor {
    @Override
    public String persistenceId() {
      return STARTER;
    }

    @Override
    public Recovery recovery() {
      return Recovery.none();
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder().match(Integer.class, this::store).build();
    }

    private void store(int events) {
      if (events > 0) {
        persist(new byte[EVENT_BYTES], stored -> getSelf().forward(events - 1, getContext()));
      } else {
        getSender().tell("stored", getSelf());
        getContext().stop(getSelf());
      }
    }
  }

  private ProcessCluster cluster;

  @Override
  public String name() {
    return "event";
  }

  @Override
  public String nodeSettings() {
    return "include required(classpath(\"tidemark-journal.conf\"))\nakka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider\nakka.extensions += \"%s\""
        .formatted(OnNode.class.getName());
  }

  @Override
  public void prepare(ProcessCluster started) throws Exception {
    cluster = started;
    run();
    cluster.awaitInSync("topic ready", TopicName.JOURNAL);
  }

  @Override
  public long run() throws Exception {
    var system = cluster.system().classicSystem();
    for (String node : cluster.nodes().remotingAddresses()) {
      var starter =
          system.actorSelection(NodeAddressLookup.of(system, node) + "/system/" + STARTER);
      await(Patterns.ask(starter, EVENTS_PER_NODE, Duration.ofSeconds(60)));
    }
    return (long) EVENTS_PER_NODE * cluster.nodes().count();
  }
}
