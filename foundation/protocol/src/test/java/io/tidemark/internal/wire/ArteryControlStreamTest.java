package io.tidemark.internal.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.ActorSelection;
import akka.actor.Address;
import akka.actor.Dropped;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent.UnreachableMember;
import akka.cluster.MemberStatus;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.io.Serializable;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ArteryControlStreamTest {
  private static final Config SETTINGS =
      ConfigFactory.parseString(
              """
              akka.actor { provider = cluster, allow-java-serialization = on }
              akka.actor.testkit.typed.single-expect-default = 60 s
              akka.cluster { jmx.enabled = off, gossip-interval = 100 ms, leader-actions-interval = 100 ms }
              akka.coordinated-shutdown.run-by-actor-system-terminate = off
              akka.remote.artery {
                canonical { hostname = "127.0.0.1", port = 0 }
                advanced { outbound-control-queue-size = 128, outbound-message-queue-size = 256 }
              }
              """)
          .withFallback(ConfigFactory.defaultReference());

  private record Slow(Semaphore serializer) implements Serializable {
    private Object writeReplace() {
      serializer.acquireUninterruptibly();
      return "written";
    }
  }

  private final ActorTestKit sender = ActorTestKit.create("nodes", SETTINGS);
  private final ActorTestKit receiver = ActorTestKit.create("nodes", SETTINGS);
  private final Cluster cluster = Cluster.get(sender.system());
  private final ArteryControlStream stream = new ArteryControlStream(sender.system());

  @AfterEach
  void stop() {
    receiver.shutdownTestKit();
    sender.shutdownTestKit();
  }

  @Test
  void a_response_overtakes_a_slow_message_and_reaches_only_the_requesting_actor_incarnation() {
    join();

    assertResponseOvertakes();
  }

  @Test
  @Tag("long")
  void the_control_stream_is_still_used_for_a_member_that_only_other_nodes_report_as_unreachable() {
    join();
    Address peer = receiver.system().address();
    await(() -> cluster.state().members().count(it -> it.status() == MemberStatus.up()) == 2);
    await(() -> cluster.failureDetector().isMonitoring(peer));
    var gossip = new UnreachableMember(Cluster.get(receiver.system()).selfMember());
    sender.system().classicSystem().eventStream().publish(gossip);
    await(() -> cluster.state().unreachable().size() == 1);

    assertResponseOvertakes();
  }

  private void assertResponseOvertakes() {
    TestProbe<ControllerAnswered> requester = receiver.createTestProbe();
    String path = ActorRefResolver.get(receiver.system()).toSerializationFormat(requester.ref());
    Semaphore serializer = new Semaphore(0);
    resolve(path).unsafeUpcast().tell(new Slow(serializer));
    try {
      stream.tell(resolve(path.replaceFirst("#.*", "#1")), response(1));
      stream.tell(resolve(path), response(2));
      requester.expectMessage(response(2));
    } finally {
      serializer.release();
    }
  }

  @Test
  @Tag("long")
  void messages_to_an_unreachable_member_do_not_fill_the_control_queue() {
    join();
    receiver.shutdownTestKit();
    await(() -> !cluster.failureDetector().isAvailable(receiver.system().address()));

    assertOrdinaryQueueOverflows();
  }

  @Test
  void messages_to_a_non_member_do_not_fill_the_control_queue() {
    receiver.shutdownTestKit();

    assertOrdinaryQueueOverflows();
  }

  private void assertOrdinaryQueueOverflows() {
    var classic = sender.system().classicSystem();
    TestProbe<Dropped> dropped = sender.createTestProbe();
    classic.eventStream().subscribe(Adapter.toClassic(dropped.ref()), Dropped.class);
    ActorSelection unreachable = classic.actorSelection(receiver.system().address() + "/user/away");

    for (int i = 0; i < 1_000; i++) {
      stream.tell(unreachable, response(i));
    }

    assertEquals("Due to overflow of send queue, size [256]", dropped.receiveMessage().reason());
  }

  private void join() {
    cluster.join(cluster.selfAddress());
    await(() -> cluster.state().members().size() == 1);
    Cluster.get(receiver.system()).join(cluster.selfAddress());
    await(() -> cluster.state().members().size() == 2);
  }

  private void await(BooleanSupplier condition) {
    sender
        .createTestProbe()
        .awaitAssert(
            () -> {
              assertTrue(condition.getAsBoolean());
              return null;
            });
  }

  private ActorRef<ControllerAnswered> resolve(String path) {
    return ActorRefResolver.get(sender.system()).resolveActorRef(path);
  }

  private static ControllerAnswered response(long id) {
    return new ControllerAnswered(id, new ControllerResponse.Done(ErrorCode.NONE));
  }
}
