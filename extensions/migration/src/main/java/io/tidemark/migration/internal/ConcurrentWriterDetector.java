package io.tidemark.migration.internal;

import io.tidemark.migration.internal.journal.EntityFingerprint;
import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.StoredJournal;
import io.tidemark.migration.internal.sql.SqlJournal;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Fails a journal migration if another process writes to the target database during the copy.
 *
 * <p>A SQL database must stay writable for the migration, so an application that was started too
 * early could change entities that have already been verified. This class compares a summary of
 * each entity's stored data ({@link EntityFingerprint}) between checks, and tolerates changes only
 * to the entities being copied. It does nothing for other kinds of target.
 */
final class ConcurrentWriterDetector {
  private final StoredJournal target;
  private final Optional<Set<String>> watchedIds;
  private final Set<String> idsBeingCopied = new HashSet<>();
  private Map<String, EntityFingerprint> lastFingerprints;

  /**
   * Reads the target's fingerprints as the baseline for the first check.
   *
   * @param watchedIds the entities to watch; empty for all
   */
  ConcurrentWriterDetector(StoredJournal target, Optional<Set<String>> watchedIds) {
    this.target = target;
    this.watchedIds = watchedIds;
    lastFingerprints = readFingerprints();
  }

  /** Permits changes to these entities until the next call of {@link #requireUnchanged}. */
  void allowChangesTo(Collection<String> entities) {
    idsBeingCopied.addAll(entities);
  }

  /**
   * Throws if an entity that was not being copied has changed in the target since the last check.
   */
  void requireUnchanged() {
    Map<String, EntityFingerprint> current = readFingerprints();
    List<String> changed =
        Stream.concat(lastFingerprints.keySet().stream(), current.keySet().stream())
            .filter(id -> watchedIds.map(it -> it.contains(id)).orElse(true))
            .filter(
                id ->
                    !idsBeingCopied.contains(id)
                        && !Objects.equals(lastFingerprints.get(id), current.get(id)))
            .distinct()
            .sorted()
            .limit(5)
            .toList();
    if (!changed.isEmpty()) {
      throw MigrationErrors.invalidSettings(
          "Another writer has changed entities such as %s in the target %s. Stop it, and run the migration again",
          changed, target.name());
    }
    lastFingerprints = current;
    idsBeingCopied.clear();
  }

  private Map<String, EntityFingerprint> readFingerprints() {
    return target instanceof SqlJournal ? target.readFingerprints() : Map.of();
  }
}
