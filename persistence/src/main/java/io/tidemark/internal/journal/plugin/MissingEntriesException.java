package io.tidemark.internal.journal.plugin;

import io.tidemark.internal.log.LogDamage;

/**
 * A log ends before its newest snapshot. Either somebody removed its folder, or restored an older
 * copy.
 */
final class MissingEntriesException extends IllegalStateException implements LogDamage {
  private static final long serialVersionUID = 1L;

  MissingEntriesException(String persistenceId, long highest, long needed) {
    super(
        ("Log of [%s] ends at sequence number %s, but a snapshot has sequence number %s. Entries are missing."
                + " A replica's log is restored from other replicas automatically. For any other log,"
                + " restore its folder below journal from a backup.")
            .formatted(persistenceId, highest, needed));
  }
}
