package io.tidemark.simulation.mutant;

import io.tidemark.internal.stream.StateCheckpoint.Origin;
import io.tidemark.simulation.MutationPoints;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;

/** Mistakes in deciding whether a checkpoint fits a replica's log and code. */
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
