package io.tidemark.bench.accounts;

import io.tidemark.cluster.internal.Directions;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;

/** Cuts the node off from others, by Pekko's own transport for tests. */
@SuppressWarnings("deprecation")
final class Network extends AbstractActor {
  @Override
  public Receive createReceive() {
    return receiveBuilder().match(String.class, this::executeCommand).build();
  }

  /**
   * @param command {@code cut} or {@code heal}, then the others' {@code host:port}
   */
  private void executeCommand(String command) {
    String[] words = command.split(" ");
    RemoteActorRefProvider provider =
        (RemoteActorRefProvider) ((ExtendedActorSystem) getContext().getSystem()).provider();
    for (int i = 1; i < words.length; i++) {
      Address peer = Addresses.of(getContext().getSystem(), words[i]);
      provider
          .transport()
          .managementCommand(
              new ThrottlerTransportAdapter.SetThrottle(
                  peer,
                  Directions.BOTH,
                  words[0].equals("cut")
                      ? ThrottlerTransportAdapter.Blackhole$.MODULE$
                      : ThrottlerTransportAdapter.Unthrottled$.MODULE$));
    }
  }
}
