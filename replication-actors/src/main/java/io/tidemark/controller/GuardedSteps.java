package io.tidemark.controller;

import io.tidemark.protocol.ControllerResponse;
import java.util.List;

/** Runs steps of the controller. If one throws, a fault replaces its records and effects. */
final class GuardedSteps {
  private GuardedSteps() {}

  static ControllerResponse answer(
      MetadataBatchBuilder changes, List<ControllerEffect> effects, Decision decision) {
    Runnable rollBack = changes.savepoint();
    int earlier = effects.size();
    try {
      return decision.decide(changes);
    } catch (RuntimeException e) {
      rollBack.run();
      effects.subList(earlier, effects.size()).clear();
      effects.add(new ControllerEffect.Fault(e));
      return Refusal.after(e);
    }
  }

  /** For a step that nobody has requested. */
  static void attempt(MetadataBatchBuilder changes, List<ControllerEffect> effects, Runnable step) {
    answer(
        changes,
        effects,
        it -> {
          step.run();
          return null;
        });
  }
}
