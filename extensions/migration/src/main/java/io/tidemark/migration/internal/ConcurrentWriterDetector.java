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
  private final Optional<Set<String>> ids;
  private final Set<String> written = new HashSet<>();
  private Map<String, EntityFingerprint> seen;

  /**
   * Reads the target's fingerprints as the baseline for the first check.
   *
   * @param ids the entities to watch; empty for all
   */
  ConcurrentWriterDetector(StoredJournal target, Optional<Set<String>> ids) {
    this.target = target;
    this.ids = ids;
    seen = versions();
  }

  /** Permits changes to these entities until the next call of {@link #requireUnchanged}. */
  void allow(Collection<String> entities) {
    written.addAll(entities);
  }

  /** Throws if an entity that was not being copied has changed in the target since the last check. */
  void requireUnchanged() {
    Map<String, EntityFingerprint> now = versions();
    List<String> changed =
        Stream.concat(seen.keySet().stream(), now.keySet().stream())
            .filter(id -> ids.map(it -> it.contains(id)).orElse(true))
            .filter(id -> !written.contains(id) && !Objects.equals(seen.get(id), now.get(id)))
            .distinct()
            .sorted()
            .limit(5)
            .toList();
    if (!changed.isEmpty()) {
      throw MigrationErrors.ofSettings(
          "Another writer has changed entities such as %s in the target %s. Stop it, and run the migration again",
          changed, target.name());
    }
    seen = now;
    written.clear();
  }

  private Map<String, EntityFingerprint> versions() {
    return target instanceof SqlJournal ? target.versions() : Map.of();
  }
}
