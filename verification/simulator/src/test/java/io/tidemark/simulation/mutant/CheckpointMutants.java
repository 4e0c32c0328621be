package io.tidemark.simulation.mutant;

import io.tidemark.internal.stream.StateCheckpoint.Origin;
import io.tidemark.simulation.MutationPoints;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;

/**
 * Deliberate bugs that make a replica load a checkpoint (its saved in-memory state) although it
 * belongs to another log, another release of the application, or records that were since truncated.
 * Tests enable one {@link Mutant} at a time, to prove that the simulator detects it.
 */
final class CheckpointMutants {
  private CheckpointMutants() {}

  static MutationPoints ignoresLog() {
    return seeing(
        (stored, fitting) ->
            new Origin(fitting.log(), stored.schema(), stored.offset(), stored.leaderEpoch()));
  }

  static MutationPoints ignoresSchema() {
    return seeing(
        (stored, fitting) ->
            new Origin(stored.log(), fitting.schema(), stored.offset(), stored.leaderEpoch()));
  }

  static MutationPoints ignoresEpoch() {
    return seeing(
        (stored, fitting) ->
            new Origin(stored.log(), stored.schema(), stored.offset(), fitting.leaderEpoch()));
  }

  private static MutationPoints seeing(BinaryOperator<Origin> seen) {
    return new MutationPoints() {
      @Override
      public Origin checkpointOrigin(Origin stored, Supplier<Origin> fitting) {
        return seen.apply(stored, fitting.get());
      }
    };
  }
}
