package io.tidemark.internal.cli;

import akka.actor.ActorRef;
import akka.actor.ExtendedActorSystem;
import akka.actor.Props;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.AbstractPersistentActor;
import akka.persistence.journal.Tagged;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.management.TidemarkManagement;
import io.tidemark.processes.Polling;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** An application with a state machine, an entity and the dashboard. */
public final class ShopNode {
  record Hold(int seat) implements Command<Integer, Integer> {}

  record Held(int seat) {}

  static final MachineType<Held, Integer> SHOW =
      MachineType.<Held, Integer>of("show", 0)
          .withPartitions(3)
          .onCommand(
              Hold.class,
              (held, hold, effect) ->
                  effect
                      .persist(new Held(hold.seat()))
                      .startTimer("next", new Hold(hold.seat() + 1), Duration.ofDays(1))
                      .thenReply(after -> after))
          .onEvent(Held.class, (held, event) -> held + 1);

  static final class Cart extends AbstractPersistentActor {
    @Override
    public String persistenceId() {
      return "Cart|7";
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().matchAny(event -> {}).build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(String.class, event -> persist(new Tagged(event, Set.of("carts")), done -> {}))
          .build();
    }
  }

  private ShopNode() {}

  public static void main(String[] args) {
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "shop", ConfigFactory.load("shop-node"));
    Tidemark node = Tidemark.get(system);
    node.joinCluster(system::terminate);
    TidemarkManagement.start(system);
    // The tests wait for /ready before they create the topic that this method waits for.
    node.markApplicationStarted();
    // Three nodes cannot drain one that has topics with three replicas, so these come later.
    Polling.await("the topic of orders", Duration.ofHours(1))
        .pollInterval(Duration.ofMillis(200))
        .until(() -> !Node.of(system).broker().image().partitionsOf(OrdersTopic.NAME).isEmpty());
    Machines.get(system).init(SHOW);
    Machines.get(system).init(ShopOrders.TYPE);
    if (node.brokerId() == 1) {
      fillCart(system);
    }
  }

  private static void fillCart(ActorSystem<?> system) {
    ActorRef cart =
        ((ExtendedActorSystem) system.classicSystem())
            .systemActorOf(Props.create(Cart.class, Cart::new), "cart");
    List.of("added 2 cups of tea", "added 1 scone", "checked out")
        .forEach(it -> cart.tell(it, ActorRef.noSender()));
  }
}
