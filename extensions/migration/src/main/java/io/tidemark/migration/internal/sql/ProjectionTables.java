package io.tidemark.migration.internal.sql;

import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Phase;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.SerializedOffset;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Reads what stays valid in the tables of Akka Projections when the entities move to another
 * journal: the pause flags, and the offsets of projections that read something else, such as a
 * topic.
 */
record ProjectionTables(SqlDatabase database, String offsetTable, String managementTable) {
  private record OffsetRow(
      String name, String key, String manifest, String value, boolean isMergeable) {}

  /** Returns the rows as the records that {@code TidemarkProjection} would have stored. */
  Map<ProjectionRecordId, ProjectionRecord> readPortableRecords() {
    Map<ProjectionRecordId, ProjectionRecord> records = new HashMap<>();
    // A Sequence and a JournalOffset, whose serializer has the ID 77, are positions in a journal.
    findTable(offsetTable)
        .select(
            "select projection_name, projection_key, manifest, current_offset, mergeable from {table} where manifest <> 'SEQ' and manifest not like '77:%'",
            row ->
                new OffsetRow(
                    row.getString(1),
                    row.getString(2),
                    row.getString(3),
                    row.getString(4),
                    row.getBoolean(5)))
        .forEach(row -> addOffset(row, records));
    findTable(managementTable)
        .select(
            "select projection_name, projection_key from {table} where paused = ?",
            row -> new ProjectionRecordId.Instance(row.getString(1), row.getString(2)),
            true)
        .forEach(
            id -> records.put(id, records.getOrDefault(id, ProjectionRecord.NEW).withPaused(true)));
    return records;
  }

  private static void addOffset(OffsetRow row, Map<ProjectionRecordId, ProjectionRecord> records) {
    // The key of a MergeableOffset's row is that of one entry, and does not identify an instance.
    ProjectionRecordId id =
        row.isMergeable()
            ? new ProjectionRecordId.Migrated(row.name())
            : new ProjectionRecordId.Instance(row.name(), row.key());
    var entry =
        new SerializedOffset(row.isMergeable() ? row.key() : "", row.manifest(), row.value());
    ProjectionRecord old = records.getOrDefault(id, ProjectionRecord.NEW);
    List<SerializedOffset> entries =
        Stream.concat(old.offset().stream(), Stream.of(entry)).toList();
    records.put(id, old.withProgress(Phase.SAVED, List.of(), entries));
  }

  private PluginTable findTable(String name) {
    return PluginTable.find(database, name, Map.of());
  }
}
