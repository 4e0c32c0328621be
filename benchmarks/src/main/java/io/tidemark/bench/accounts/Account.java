package io.tidemark.bench.accounts;

import akka.actor.AbstractActor;
import akka.actor.ActorRef;

/**
 * An entity that counts. The command {@code account-7 12} is the twelfth deposit; sent again it
 * changes nothing. The answer names the balance, the node, and the time.
 */
final class Account extends AbstractActor {
  /** Passes the mailbox, as a journal's confirmation does: the lease may end during a write. */
  private record Stored(String answer) {}

  private final String id = getSelf().path().name();
  private final String owner;
  private final StoreClient store;
  private long balance = -1;

  Account(String owner, StoreClient store) {
    this.owner = owner;
    this.store = store;
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .match(String.class, this::deposit)
        .match(Stored.class, this::answer)
        .build();
  }

  private void deposit(String command) {
    long number = Long.parseLong(command.substring(command.indexOf(' ') + 1));
    if (balance < 0) {
      balance = Long.parseLong(store.ask("load " + id));
    }
    if (number == balance + 1) {
      store.ask("write " + id + " " + number + " " + owner);
      balance = number;
    }
    getSelf().forward(new Stored(command + " " + balance + " " + owner), getContext());
  }

  private void answer(Stored stored) {
    getSender().tell(stored.answer() + " " + System.currentTimeMillis(), ActorRef.noSender());
  }
}
