package io.tidemark.sagas;

import akka.Done;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.ExternalCall;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.RequestFailure;

/** Processes any number of items, of which a limited number are pending at a time. */
record Batch(int items, int succeeded, int failed) {
  static final int WINDOW = 200;

  record Start(int items) implements Command<Batch, Done> {}

  record ProcessItem(String batchId, int index) implements ExternalCall<Done> {}

  static final MachineType<Batch, Batch> TYPE =
      MachineType.<Batch, Batch>of("batch", new Batch(0, 0, 0))
          .onCommand(Start.class, Batch::start)
          .onResult(ProcessItem.class, Batch::itemSucceeded)
          .onFailure(ProcessItem.class, Batch::itemFailed)
          .onEvent(Batch.class, (batch, next) -> next);

  Effect<Batch, Batch, Done> start(Start command, Effects<Batch, Batch> effects) {
    if (items > 0) {
      return effects.reply(Done.done());
    }
    Effect.Builder<Batch, Batch> effect = effects.persist(new Batch(command.items(), 0, 0));
    for (int index = 0; index < Math.min(WINDOW, command.items()); index++) {
      effect = effect.call(new ProcessItem(effects.machineId(), index));
    }
    return effect.thenReply(batch -> Done.done());
  }

  Effect.Builder<Batch, Batch> itemSucceeded(
      ProcessItem call, Done result, Effects<Batch, Batch> effects) {
    return startNext(new Batch(items, succeeded + 1, failed), effects);
  }

  Effect.Builder<Batch, Batch> itemFailed(
      ProcessItem call, RequestFailure failure, Effects<Batch, Batch> effects) {
    return startNext(new Batch(items, succeeded, failed + 1), effects);
  }

  private Effect.Builder<Batch, Batch> startNext(Batch updated, Effects<Batch, Batch> effects) {
    Effect.Builder<Batch, Batch> effect = effects.persist(updated);
    int next = WINDOW + succeeded + failed;
    return next < items ? effect.call(new ProcessItem(effects.machineId(), next)) : effect;
  }
}
