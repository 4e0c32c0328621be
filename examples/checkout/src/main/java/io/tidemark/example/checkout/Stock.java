package io.tidemark.example.checkout;

import io.tidemark.machine.Command;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Query;

/** The free pieces of one article. */
final class Stock {
  record Reserve(int pieces) implements Command<Integer, Boolean> {}

  record Supply(int pieces) implements Command<Integer, Integer> {}

  record Free() implements Query<Integer, Integer> {}

  record Moved(int pieces) {}

  static final MachineType<Moved, Integer> TYPE =
      MachineType.<Moved, Integer>of("stock", 0)
          .onCommand(
              Reserve.class,
              (free, it, e) ->
                  free < it.pieces
                      ? e.reply(false)
                      : e.persist(new Moved(-it.pieces)).thenReply(after -> true))
          .onCommand(Supply.class, (s, it, e) -> e.persist(new Moved(it.pieces)).thenReply(n -> n))
          .onQuery(Free.class, (free, it) -> free)
          .onEvent(Moved.class, (free, it) -> free + it.pieces);
}
