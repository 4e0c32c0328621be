package io.tidemark.internal.storage.plugin;

import io.tidemark.internal.log.LogDamage;

/**
 * Thrown during a persistent actor's recovery if its journal ends at a lower sequence number than
 * its snapshot, which means that events have been lost. This happens if the journal's folder was
 * removed or replaced with an older copy.
 */
final class MissingEntriesException extends IllegalStateException implements LogDamage {
  private static final long serialVersionUID = 1L;

  MissingEntriesException(String persistenceId, long highestSequenceNr, long snapshotSequenceNr) {
    super(
        ("Log of [%s] ends at sequence number %s, but a snapshot has sequence number %s. Entries are missing."
                + " A replica's log is restored from other replicas automatically. For any other log,"
                + " restore its folder below journal from a backup.")
            .formatted(persistenceId, highestSequenceNr, snapshotSequenceNr));
  }
}
