package io.tidemark.migration.internal.journal;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.dispatch.FailureCauses;

/**
 * Creates the exceptions of a journal migration, and tells apart two kinds: wrong settings, which
 * the user must correct, and differences in one entity, which may only mean that the application
 * wrote to it during the copy.
 */
public final class MigrationErrors {
  private MigrationErrors() {}

  public static JournalException invalidSettings(String format, Object... arguments) {
    return new JournalException(ErrorCode.INVALID_CONFIG, format.formatted(arguments));
  }

  public static JournalException entityMismatch(String persistenceId, String difference) {
    return new JournalException(
        ErrorCode.MIGRATION_MISMATCH, "Entity %s: %s".formatted(persistenceId, difference));
  }

  /** Returns whether the failure could result from an entity changing while it was being read. */
  public static boolean mayBeConcurrentChange(Throwable failure) {
    return FailureCauses.unwrap(failure) instanceof JournalException it
        && (it.error() == ErrorCode.MIGRATION_MISMATCH
            || it.error() == ErrorCode.EVENTS_DELETED
            || it.error() == ErrorCode.INVALID_REQUEST);
  }
}
