package io.tidemark.internal.storage.repair;

import io.tidemark.internal.log.LogDamage;
import java.io.IOException;

/**
 * Thrown when a persistent actor cannot recover, because some of its events have been deleted or
 * cannot be replayed, and no readable snapshot covers them. Continuing with the remaining events
 * would produce a wrong state.
 */
public final class MissingSnapshotException extends IOException implements LogDamage {
  private static final long serialVersionUID = 1L;

  public MissingSnapshotException(
      String persistenceId, long deletedSequenceNr, String snapshotProblem) {
    super(
        ("Events of [%s] are deleted up to sequence number %s, and %s. A replica's log is restored"
                + " from other replicas automatically. For any other log, restore its snapshots from a backup.")
            .formatted(persistenceId, deletedSequenceNr, snapshotProblem));
  }

  MissingSnapshotException(String persistenceId, IllegalStateException replayFailure) {
    super(
        "Events of [%s] cannot be replayed, and no snapshot covers them: %s"
            .formatted(persistenceId, replayFailure.getMessage()));
  }
}
