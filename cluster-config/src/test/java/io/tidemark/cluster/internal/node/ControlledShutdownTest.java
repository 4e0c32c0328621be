package io.tidemark.cluster.internal.node;

import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.Done;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.broker.actor.BrokerActor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** A node shuts down gracefully. The test plays its broker, and decides if it is the last voter. */
class ControlledShutdownTest {
  /** The phase is long, so that its timeout cannot end a wait that a test expects to continue. */
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  """
                  akka.actor.provider = local
                  akka.coordinated-shutdown.phases.before-cluster-shutdown.timeout = 1 h
                  """)
              .withFallback(ConfigFactory.load()));

  private final TestProbe<NodeActor.Command> node = KIT.createTestProbe();

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  @Test
  void controlled_shutdown_completes_when_the_broker_has_handed_over_its_leaderships()
      throws Exception {
    CompletableFuture<Done> end = controlledShutdown(new AtomicBoolean());

    node.expectMessageClass(NodeActor.Leave.class).replyTo().tell(new BrokerActor.Left());

    end.get(60, TimeUnit.SECONDS);
  }

  @Test
  void controlled_shutdown_stops_waiting_for_the_controller_when_the_node_becomes_the_last_voter()
      throws Exception {
    CompletableFuture<Done> waitsForController = controlledShutdown(new AtomicBoolean());
    AtomicBoolean isLast = new AtomicBoolean();
    CompletableFuture<Done> last = controlledShutdown(isLast);

    isLast.set(true);

    last.get(60, TimeUnit.SECONDS);
    assertFalse(waitsForController.isDone());
  }

  private CompletableFuture<Done> controlledShutdown(AtomicBoolean isLast) {
    return new ControlledShutdown(KIT.system(), node.ref(), 1)
        .run(isLast::get)
        .toCompletableFuture();
  }
}
