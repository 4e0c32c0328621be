package io.tidemark.internal.controller;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerRejections;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import java.util.List;

/**
 * Keeps a bug in one decision from crashing the active controller or leaving a partial change in
 * the metadata. If the decision throws, its records and effects are discarded, the exception is
 * reported, and the requester gets an error.
 */
final class ControllerExceptionGuard {
  private ControllerExceptionGuard() {}

  /**
   * Runs the decision and returns its response. If it throws, this removes the records and effects
   * that it has added, and returns an error response.
   */
  static ControllerResponse decideOrRollBack(
      MetadataBatchBuilder changes, List<ControllerEffect> effects, MetadataDecision decision) {
    Runnable rollBack = changes.savepoint();
    int effectCountBefore = effects.size();
    try {
      return decision.decide(changes);
    } catch (RuntimeException e) {
      rollBack.run();
      effects.subList(effectCountBefore, effects.size()).clear();
      effects.add(new ControllerEffect.Fault(e));
      return ControllerRejections.fromException(e);
    }
  }

  /**
   * Runs work that computes no response itself, and undoes it if it throws. Returns whether it has
   * succeeded, in the form of a response.
   */
  static ControllerResponse runOrRollBack(
      MetadataBatchBuilder changes, List<ControllerEffect> effects, Runnable step) {
    return decideOrRollBack(
        changes,
        effects,
        it -> {
          step.run();
          return new ControllerResponse.Done(ErrorCode.NONE);
        });
  }
}
