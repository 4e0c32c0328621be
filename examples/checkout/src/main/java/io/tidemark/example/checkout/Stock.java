package io.tidemark.example.checkout;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;

/** A state machine that counts the available items of one article, and refuses to oversell. */
record Stock(int available) {
  enum ReserveResult {
    RESERVED,
    OUT_OF_STOCK
  }

  record Reserve(int quantity) implements Command<Stock, ReserveResult> {}

  record Restock(int quantity) implements Command<Stock, Done> {}

  record GetAvailable() implements Query<Stock, Integer> {}

  record Adjusted(int difference) {}

  static final MachineType<Adjusted, Stock> TYPE =
      MachineType.<Adjusted, Stock>of("stock", new Stock(0))
          .onCommand(Reserve.class, Stock::reserve)
          .onCommand(Restock.class, Stock::restock)
          .onQuery(GetAvailable.class, (stock, query) -> stock.available())
          .onEvent(Adjusted.class, Stock::adjusted);

  private Effect<Adjusted, Stock, ReserveResult> reserve(
      Reserve command, Effects<Adjusted, Stock> effects) {
    if (available < command.quantity()) {
      return effects.reply(ReserveResult.OUT_OF_STOCK);
    }
    return effects
        .persist(new Adjusted(-command.quantity()))
        .thenReply(stock -> ReserveResult.RESERVED);
  }

  private Effect<Adjusted, Stock, Done> restock(Restock command, Effects<Adjusted, Stock> effects) {
    return effects.persist(new Adjusted(command.quantity())).thenReply(stock -> Done.done());
  }

  private Stock adjusted(Adjusted event) {
    return new Stock(available + event.difference());
  }
}
