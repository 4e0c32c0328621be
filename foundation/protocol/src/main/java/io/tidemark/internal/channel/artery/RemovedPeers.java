package io.tidemark.internal.channel.artery;

import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.remote.RemoteActorRefProvider;
import akka.remote.artery.ArteryTransport;
import akka.remote.artery.AssociationState;
import java.util.Optional;

/**
 * Tells whether the last process at an address is known to be gone. Artery learns the UID of each
 * process that introduces itself at an address.
 */
public final class RemovedPeers {
  private RemovedPeers() {}

  /**
   * Returns whether another process has introduced itself at the peer's address, which proves that
   * the process with this UID has exited.
   */
  public static boolean isReplaced(ActorSystem<?> system, Address peer, long uid) {
    return stateOf(system, peer)
        .filter(state -> state.uniqueRemoteAddress().exists(process -> process.uid() != uid))
        .isPresent();
  }

  private static Optional<AssociationState> stateOf(ActorSystem<?> system, Address peer) {
    if (((ExtendedActorSystem) system.classicSystem()).provider()
            instanceof RemoteActorRefProvider provider
        && provider.transport() instanceof ArteryTransport artery
        && artery.remoteAddresses().contains(peer)) {
      return Optional.of(artery.association(peer).associationState());
    }
    return Optional.empty();
  }
}
