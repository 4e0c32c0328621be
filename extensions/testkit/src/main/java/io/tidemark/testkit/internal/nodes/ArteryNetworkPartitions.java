package io.tidemark.testkit.internal.nodes;

import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.remote.RemoteActorRefProvider;
import akka.remote.RemoteTransport;
import akka.remote.testkit.Blackhole;
import akka.remote.testkit.Direction;
import akka.remote.testkit.SetThrottle;
import akka.remote.testkit.ThrottleMode;
import akka.remote.testkit.Unthrottled;
import io.tidemark.internal.dispatch.ForeignStages;
import java.util.concurrent.CompletionStage;
import scala.jdk.javaapi.FutureConverters;

/**
 * Simulates network partitions between the actor systems that {@link InProcessNodes} runs in a
 * test's JVM. It uses the test mode of the Artery transport, which can drop all messages to and
 * from a given address. Tidemark's own connections then drop their messages too.
 */
final class ArteryNetworkPartitions {
  /** The setting that must be enabled for Artery to drop messages. */
  static final String TEST_MODE = "akka.remote.artery.advanced.test-mode";

  private ArteryNetworkPartitions() {}

  /** Makes the actor system drop all messages to and from the given address. */
  static CompletionStage<Object> cut(ActorSystem<?> from, Address to) {
    return set(from, to, Blackhole.getInstance());
  }

  static CompletionStage<Object> heal(ActorSystem<?> from, Address to) {
    return set(from, to, Unthrottled.getInstance());
  }

  private static CompletionStage<Object> set(ActorSystem<?> from, Address to, ThrottleMode mode) {
    ExtendedActorSystem system = (ExtendedActorSystem) from.classicSystem();
    RemoteTransport transport = ((RemoteActorRefProvider) system.provider()).transport();
    return ForeignStages.detach(
        FutureConverters.asJava(
            transport.managementCommand(new SetThrottle(to, Direction.bothDirection(), mode))));
  }
}
