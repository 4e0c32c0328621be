package io.tidemark.failover.internal;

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
import akka.stream.javadsl.Source;
import com.typesafe.config.ConfigFactory;
import io.tidemark.entities.Counters;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An application's unit test with all includes. No node runs, so the test operates the gate. */
class HostChoicesTest {
  private static final String SETTINGS =
      """
      include "tidemark-node"
      include "tidemark-journal"
      include "tidemark-failover"
      akka.remote.artery { canonical { hostname = "127.0.0.1", port = 0 }, bind.bind-timeout = 30 s }
      akka.actor.testkit.typed { single-expect-default = 60 s, system-shutdown-default = 60 s }
      akka.coordinated-shutdown.run-by-actor-system-terminate = off
      # No node can start without this role.
      akka.cluster.roles = [tidemark-failover]
      own-pool { type = Dispatcher, executor = thread-pool-executor }
      untyped-pool.executor = thread-pool-executor
      akka.actor.deployment."/sharding/WorkerCoordinator".dispatcher = own-pool
      own-mailbox.mailbox-type = akka.dispatch.UnboundedControlAwareMailbox
      wrapped-mailbox {
        mailbox-type = ${tidemark.failover.mailbox.mailbox-type}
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
  void entities_run_on_the_deep_stack_dispatcher_even_without_a_tidemark_node() {
    assertThat(start(Props.empty()).thread()).contains("-entities-");
  }

  /** Nobody tells the gate that the lease has expired, as after a pause of the process. */
  @ParameterizedTest
  @CsvSource({
    "own-mailbox, untyped-pool, untyped-pool",
    "own-mailbox, akka.actor.default-dispatcher, -entities-",
    "wrapped-mailbox, own-pool, own-pool"
  })
  void an_entity_keeps_its_custom_mailbox_and_dispatcher_and_processes_no_message_without_a_lease(
      String mailbox, String dispatcher, String thread) {
    Started started =
        start(MailboxSelector.fromConfig(mailbox).withDispatcherFromConfig(dispatcher));
    assertThat(started.thread()).contains(thread);
    gate.customMailboxGuard().suspendUnprotectedEntities();

    runIn(
        started,
        () -> {
          started.entity().tell("usual");
          started.entity().tell(new Urgent());
          gate.enable();
        });
    handled.expectNoMessage();
    grantLease();

    assertThat(handled.receiveSeveralMessages(2)).containsExactly(new Urgent(), "usual");
  }

  @Test
  void the_streams_of_an_entity_on_its_own_dispatcher_wait_for_the_lease() {
    Started started = start(Props.empty().withDispatcherFromConfig("own-pool"));

    runIn(
        started,
        () -> {
          gate.enable();
          Source.tick(Duration.ZERO, Duration.ofMillis(10), "element")
              .take(1)
              .runForeach(handled.ref()::tell, kit.system());
        });
    handled.expectNoMessage();
    grantLease();

    handled.expectMessage("element");
  }

  @Test
  void an_entity_is_suspended_if_neither_its_mailbox_nor_its_dispatcher_checks_the_lease() {
    Started started =
        start(MailboxSelector.fromConfig("own-mailbox").withDispatcherFromConfig("own-pool"));

    gate.customMailboxGuard().suspendUnprotectedEntities();
    grantLease();

    Counters.await(() -> cell(Adapter.toClassic(started.entity())).mailbox().isSuspended());
  }

  @Test
  void a_shard_coordinator_keeps_its_removal_margin_mailbox_under_a_custom_actor_deployment() {
    start(Props.empty());
    var coordinator =
        kit.system()
            .classicSystem()
            .actorSelection("/system/sharding/WorkerCoordinator/singleton/coordinator")
            .resolveOne(Duration.ofMinutes(1))
            .toCompletableFuture()
            .join();

    assertThat(cell(coordinator).mailbox().messageQueue()).isInstanceOf(RemovalMarginQueue.class);
  }

  @Test
  @Tag("long")
  void a_member_with_the_failover_role_but_no_tidemark_node_terminates_when_another_member_joins() {
    start(Props.empty());
    ActorTestKit other = ActorTestKit.create(kit.system().name(), kit.system().settings().config());
    try {
      Cluster.get(other.system()).join(kit.system().address());

      assertThat(kit.system().getWhenTerminated()).succeedsWithin(Duration.ofMinutes(1));
      assertThat(gate.isOpen()).isFalse();
    } finally {
      other.shutdownTestKit();
    }
  }

  private static ActorCell cell(akka.actor.ActorRef actor) {
    return (ActorCell) ((ActorRefWithCell) actor).underlying();
  }

  private void runIn(Started started, Runnable action) {
    started.entity().tell(action);
    handled.expectMessage(action);
  }

  private void grantLease() {
    gate.openUntil(System.nanoTime() + Duration.ofHours(1).toNanos());
  }

  private Started start(Props props) {
    Cluster.get(kit.system()).join(kit.system().address());
    Behavior<Object> worker =
        Behaviors.receive(
            (context, message) -> {
              if (message instanceof Runnable action) {
                action.run();
              }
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
