package io.tidemark.example.cart;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.persistence.query.typed.EventEnvelope;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.Machines;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Updates the {@link Popularity} of each item from the carts' events, and answers queries. */
final class PopularityModel {
  private final MachineSet<?, Popularity> items;

  PopularityModel(ActorSystem<?> system) {
    this.items = Machines.get(system).init(Popularity.TYPE);
  }

  CompletionStage<Done> update(EventEnvelope<Cart.Event> envelope) {
    if (!(envelope.event() instanceof Cart.QuantitySet event)) {
      return CompletableFuture.completedFuture(Done.done());
    }
    int difference = event.quantity() - event.previousQuantity();
    return items
        .refFor(event.item())
        .ask(new Popularity.Adjust(difference, envelope.persistenceId(), envelope.sequenceNr()));
  }

  CompletionStage<Long> quantityOf(String item) {
    return items.refFor(item).ask(new Popularity.GetQuantity());
  }
}
