package io.tidemark.migration.internal;

import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.StoredJournal;
import io.tidemark.migration.internal.sql.PluginTable;
import io.tidemark.migration.internal.sql.SqlJournal;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks the conditions that the source of a journal migration must meet before the application can
 * safely switch to the target.
 *
 * <p>A faithful copy is not enough. If the migration was pointed at the wrong snapshot table or
 * offset store, both journals would look equal although data is missing. And if the source stays
 * writable, a forgotten old node could write events that are never copied.
 *
 * @param projections the names of the projections that will process only new events after the
 *     migration. The source must have offsets for them, to prove that they have processed the old
 *     events
 * @param needsSnapshots whether a snapshot must cover the deleted events of each entity
 * @param closesSource whether the source must reject writes after the migration
 */
public record SourceRequirements(
    Set<String> projections, boolean needsSnapshots, boolean closesSource) {
  /**
   * Throws if the source must reject writes after the migration, but its database does not let the
   * migration enforce that.
   */
  void requireClosable(StoredJournal source) {
    if (closesSource
        && source instanceof SqlJournal it
        && !it.tablesToClose().allMatch(PluginTable::canClose)) {
      throw MigrationErrors.invalidSettings(
          "The migration cannot close %s, so an old node's later writes would be lost. That needs PostgreSQL, and the owner of the tables. Or take the old nodes' access away yourself, and add --leave-source-open",
          source.name());
    }
  }

  /** Throws if the source has no offsets for a projection that the user has named. */
  void requireProjectionOffsets(Set<String> projectionsWithOffsets) {
    List<String> missing =
        projections.stream().filter(it -> !projectionsWithOffsets.contains(it)).sorted().toList();
    if (!missing.isEmpty()) {
      throw MigrationErrors.invalidSettings(
          "The projections %s may skip events: the source has offsets only for %s. Check their old names, the settings of their offset store, and for JDBC that each projection_key is the tag. Otherwise rebuild them, or check yourself that they are at their end. Then leave them out of --projections",
          missing, projectionsWithOffsets);
    }
  }

  /**
   * Throws if there are entities whose deleted events no snapshot covers, unless the user has
   * accepted that risk.
   */
  void requireSnapshots(Stream<String> idsWithoutSnapshot) {
    List<String> examples = needsSnapshots ? idsWithoutSnapshot.limit(5).toList() : List.of();
    if (!examples.isEmpty()) {
      throw MigrationErrors.invalidSettings(
          "Entities such as %s have deleted events that no snapshot in the source covers. Check that the migration has the application's snapshot store and table. If the application deletes events without a snapshot, add --deleted-without-snapshot",
          examples);
    }
  }
}
