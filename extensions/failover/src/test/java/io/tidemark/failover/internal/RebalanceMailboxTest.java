package io.tidemark.failover.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.ExtendedActorSystem;
import akka.actor.Props;
import akka.cluster.sharding.ShardCoordinator$;
import akka.cluster.sharding.ShardCoordinator$Internal$BeginHandOffAck;
import akka.cluster.sharding.ShardCoordinator$RebalanceWorker$ShardRegionTerminated;
import akka.testkit.javadsl.TestKit;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.CollectionConverters;

/** Akka's own worker, with the mailbox that tidemark-failover.conf gives to its path. */
class RebalanceMailboxTest {
  private final ActorSystem system =
      ActorSystem.create(
          "rebalance",
          ConfigFactory.parseResources("tidemark-failover.conf")
              .withOnlyPath("akka.actor.deployment"));
  private final TestKit coordinator = new TestKit(system);
  private final ActorRef owner = new TestKit(system).getRef();
  private final ActorRef other = new TestKit(system).getRef();

  @AfterEach
  void stop() {
    TestKit.shutdownActorSystem(system);
  }

  private ActorRef startMove() {
    Props worker =
        ShardCoordinator$.MODULE$.rebalanceWorkerProps(
            "Cart",
            "7",
            owner,
            FiniteDuration.apply(1, TimeUnit.HOURS),
            CollectionConverters.asScala(Set.of(owner, other)).toSet(),
            true);
    var path =
        system.descendant(List.of("sharding", "CartCoordinator", "singleton", "coordinator", "$a"));
    var deploy = ((ExtendedActorSystem) system).provider().deployer().lookup(path);
    return coordinator.childActorOf(
        deploy.fold(() -> worker, it -> worker.withMailbox(it.mailbox())));
  }

  /** What the worker hears from the region that owns the shard, and from the other region. */
  enum Event {
    OWNER_ACKNOWLEDGES,
    OTHER_ACKNOWLEDGES,
    OWNER_TERMINATES
  }

  static List<List<Event>> eventOrders() {
    return List.of(
        List.of(Event.OTHER_ACKNOWLEDGES, Event.OWNER_TERMINATES),
        List.of(Event.OWNER_TERMINATES, Event.OTHER_ACKNOWLEDGES),
        List.of(Event.OWNER_ACKNOWLEDGES, Event.OWNER_TERMINATES, Event.OTHER_ACKNOWLEDGES),
        List.of(Event.OWNER_ACKNOWLEDGES, Event.OTHER_ACKNOWLEDGES, Event.OWNER_TERMINATES));
  }

  @ParameterizedTest
  @MethodSource("eventOrders")
  void
      a_rebalance_completes_when_the_owning_region_terminates_regardless_of_the_order_of_acknowledgements(
          List<Event> events) {
    ActorRef worker = startMove();

    for (Event event : events) {
      if (event == Event.OWNER_TERMINATES) {
        worker.tell(
            new ShardCoordinator$RebalanceWorker$ShardRegionTerminated(owner),
            coordinator.getRef());
      } else {
        worker.tell(
            new ShardCoordinator$Internal$BeginHandOffAck("7"),
            event == Event.OWNER_ACKNOWLEDGES ? owner : other);
      }
    }

    assertEquals(
        "RebalanceDone(7,true)", String.valueOf(coordinator.receiveOne(Duration.ofSeconds(20))));
  }
}
