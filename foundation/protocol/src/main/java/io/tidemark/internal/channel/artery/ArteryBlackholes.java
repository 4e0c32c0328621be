package io.tidemark.internal.channel.artery;

import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.remote.RemoteActorRefProvider;
import akka.remote.artery.ArteryTransport;
import akka.remote.artery.SharedTestState;
import java.lang.reflect.Field;
import org.jspecify.annotations.Nullable;

/**
 * Tells Tidemark's own connections which links a test has blocked in Artery's test mode.
 *
 * <p>Tidemark's test kit and Akka's multi-node test kit simulate a network partition with a
 * blackhole, which makes Artery drop the messages between two addresses. Tidemark's messages bypass
 * Artery, so they would still cross the partition unless its connections dropped them too. Artery
 * has no API to query its blackholes, so this class reads a private field, but only in the test
 * mode.
 *
 * <p>Tidemark's connections obey the direction of a blackhole. Artery itself does not: a blackhole
 * for sending also drops the messages from that address, and one for receiving drops nothing.
 */
public final class ArteryBlackholes {
  private static final String TEST_MODE = "akka.remote.artery.advanced.test-mode";

  private final Address selfAddress;
  private final SharedTestState state;

  private ArteryBlackholes(Address selfAddress, SharedTestState state) {
    this.selfAddress = selfAddress;
    this.state = state;
  }

  /**
   * Returns the actor system's blackholes, or null if Artery's test mode is disabled.
   *
   * @throws IllegalStateException if the transport does not have the expected internal state
   */
  public static @Nullable ArteryBlackholes of(ActorSystem<?> system) {
    if (!system.settings().config().getBoolean(TEST_MODE)) {
      return null;
    }
    try {
      var provider =
          (RemoteActorRefProvider) ((ExtendedActorSystem) system.classicSystem()).provider();
      Field field = ArteryTransport.class.getDeclaredField("testState");
      field.setAccessible(true);
      SharedTestState state = (SharedTestState) field.get(provider.transport());
      // If the method has changed, fail here rather than in the middle of a connection.
      state.isBlackhole(system.address(), system.address());
      return new ArteryBlackholes(system.address(), state);
    } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
      throw new IllegalStateException(
          ("%s is on, but Tidemark cannot read Artery's blackholes in this actor system (Akka %s),"
                  + " so its messages would cross simulated network partitions. Use Artery on a tested"
                  + " version of Akka, or disable the test mode.")
              .formatted(TEST_MODE, system.settings().config().getString("akka.version")),
          e);
    }
  }

  /** Returns whether a test has blocked the messages from this actor system to the peer. */
  public boolean dropsMessagesTo(Address peer) {
    return state.isBlackhole(selfAddress, peer);
  }

  /** Returns whether a test has blocked the messages from the peer to this actor system. */
  public boolean dropsMessagesFrom(Address peer) {
    return state.isBlackhole(peer, selfAddress);
  }
}
