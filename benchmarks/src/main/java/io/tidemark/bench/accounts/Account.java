package io.tidemark.bench.accounts;

import akka.actor.AbstractActor;
import akka.actor.ActorRef;
import akka.actor.Props;

/**
 * An entity that counts. The command {@code account-7 12} is the twelfth deposit; sent again it
 * changes nothing. The answer names the balance, the node, the time, and the time of the actor's
 * first message.
 */
final class Account extends AbstractActor {
  /** Passes the mailbox, as a journal's confirmation does: the lease may end during a write. */
  private record Stored(String answer) {}

  private final String id = getSelf().path().name();
  private final String owner;
  private final StoreClient store;
  private long balance = -1;
  private long incarnation;

  private Account(String owner, StoreClient store) {
    this.owner = owner;
    this.store = store;
  }

  static Props props(String owner, StoreClient store) {
    return Props.create(Account.class, () -> new Account(owner, store));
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
      incarnation = System.nanoTime();
      balance = Long.parseLong(store.ask("load " + id + " " + incarnation));
    }
    if (number == balance + 1) {
      store.ask("write " + id + " " + number + " " + owner + " " + incarnation);
      balance = number;
    }
    getSelf().forward(new Stored(command + " " + balance + " " + owner), getContext());
  }

  private void answer(Stored stored) {
    getSender()
        .tell(stored.answer() + " " + System.nanoTime() + " " + incarnation, ActorRef.noSender());
  }
}
