package io.tidemark.entities.internal.failover;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ActorCell;
import akka.actor.ActorRefWithCell;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.MailboxSelector;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.dispatch.ControlMessage;
import com.typesafe.config.ConfigFactory;
import io.tidemark.entities.Counters;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An application's unit test with all includes. No node runs, so the test operates the gate. */
class HostChoicesTest {
  private static final String SETTINGS =
      """
      include "tidemark-node"
      include "tidemark-journal"
      include "entity-failover"
      akka.remote.artery { canonical { hostname = "127.0.0.1", port = 0 }, bind.bind-timeout = 30 s }
      akka.actor.testkit.typed { single-expect-default = 60 s, system-shutdown-default = 60 s }
      akka.coordinated-shutdown.run-by-actor-system-terminate = off
      own-pool { type = Dispatcher, executor = thread-pool-executor }
      own-mailbox.mailbox-type = akka.dispatch.UnboundedControlAwareMailbox
      wrapped-mailbox {
        mailbox-type = ${tidemark.entities.mailbox.mailbox-type}
        inner-mailbox-type = akka.dispatch.UnboundedControlAwareMailbox
      }
      """;

  private record Urgent() implements ControlMessage {}

  private record Started(ActorRef<Object> entity, String thread) {}

  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.load(ConfigFactory.parseString(SETTINGS)));
  private final TestProbe<Object> handled = kit.createTestProbe();
  private final EntityLeaseGate gate = EntityLeaseGate.of(kit.system().classicSystem());

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void without_a_node_entities_run_and_get_large_stacks() {
    assertThat(start(Props.empty()).thread()).contains("-entities-");
  }

  @ParameterizedTest
  @ValueSource(strings = {"own-mailbox", "wrapped-mailbox"})
  void an_entity_keeps_its_dispatcher_and_mailbox_and_still_waits_for_the_lease(String mailbox) {
    gate.enable();
    leaseFor(Duration.ofHours(1));
    Started started =
        start(MailboxSelector.fromConfig(mailbox).withDispatcherFromConfig("own-pool"));
    assertThat(started.thread()).contains("own-pool");

    gate.openUntil(System.nanoTime());
    if (mailbox.equals("own-mailbox")) {
      Counters.await(
          () -> {
            gate.customMailboxes().enforce(false);
            var entity = (ActorRefWithCell) Adapter.toClassic(started.entity());
            return ((ActorCell) entity.underlying()).mailbox().isSuspended();
          });
    }
    started.entity().tell("usual");
    started.entity().tell(new Urgent());
    handled.expectNoMessage();
    leaseFor(Duration.ofHours(1));

    assertThat(handled.receiveSeveralMessages(2)).containsExactly(new Urgent(), "usual");
  }

  private void leaseFor(Duration time) {
    gate.openUntil(System.nanoTime() + time.toNanos());
    gate.customMailboxes().enforce(true);
  }

  private Started start(Props props) {
    Cluster.get(kit.system()).join(kit.system().address());
    Behavior<Object> worker =
        Behaviors.receive(
            (context, message) -> {
              handled
                  .ref()
                  .tell(
                      message.equals("start")
                          ? new Started(context.getSelf(), Thread.currentThread().getName())
                          : message);
              return Behaviors.same();
            });
    var key = EntityTypeKey.create(Object.class, "Worker");
    ClusterSharding.get(kit.system())
        .init(Entity.of(key, context -> worker).withEntityProps(props));
    ClusterSharding.get(kit.system()).entityRefFor(key, "a").tell("start");
    return handled.expectMessageClass(Started.class);
  }
}
