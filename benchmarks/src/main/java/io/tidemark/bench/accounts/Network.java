package io.tidemark.bench.accounts;

import akka.actor.AbstractActor;
import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.remote.RemoteActorRefProvider;
import akka.remote.testkit.Blackhole;
import akka.remote.testkit.Direction;
import akka.remote.testkit.SetThrottle;
import akka.remote.testkit.Unthrottled;

/** Cuts the node off from others, by Akka's own transport for tests. */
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
              new SetThrottle(
                  peer,
                  Direction.bothDirection(),
                  words[0].equals("cut") ? Blackhole.getInstance() : Unthrottled.getInstance()));
    }
  }
}
