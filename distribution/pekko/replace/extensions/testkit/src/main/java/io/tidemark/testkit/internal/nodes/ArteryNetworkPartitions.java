package io.tidemark.testkit.internal.nodes;

import io.tidemark.cluster.internal.Directions;
import io.tidemark.internal.dispatch.ForeignStages;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.RemoteTransport;
import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;
import scala.jdk.javaapi.FutureConverters;

/**
 * Simulates network partitions between the actor systems that {@link InProcessNodes} runs in a
 * test's JVM. It uses the test mode of the Artery transport, which can drop all messages to and
 * from a given address. Tidemark's own connections then drop their messages too.
 */
@SuppressWarnings("deprecation")
final class ArteryNetworkPartitions {
  /** The setting that must be enabled for Artery to drop messages. */
  static final String TEST_MODE = "pekko.remote.artery.advanced.test-mode";

  private ArteryNetworkPartitions() {}

  /** Drops from now on the messages of one system to the other's address, and those from there. */
  static CompletionStage<Object> cut(ActorSystem<?> from, Address to) {
    return set(from, to, ThrottlerTransportAdapter.Blackhole$.MODULE$);
  }

  static CompletionStage<Object> heal(ActorSystem<?> from, Address to) {
    return set(from, to, ThrottlerTransportAdapter.Unthrottled$.MODULE$);
  }

  private static CompletionStage<Object> set(
      ActorSystem<?> from, Address to, ThrottlerTransportAdapter.ThrottleMode mode) {
    ExtendedActorSystem system = (ExtendedActorSystem) from.classicSystem();
    RemoteTransport transport = ((RemoteActorRefProvider) system.provider()).transport();
    return ForeignStages.detach(
        FutureConverters.asJava(
            transport.managementCommand(
                new ThrottlerTransportAdapter.SetThrottle(to, Directions.BOTH, mode))));
  }
}
