package io.tidemark.migration.internal.sql;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.migration.internal.journal.ProjectionProgress;
import io.tidemark.migration.internal.journal.ResultCursor;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether the Akka Projections that read an R2DBC journal have processed all their
 * events. A journal migration must wait for that, because the old offsets mean nothing in the new
 * journal.
 *
 * <p>These offsets are timestamps, but transactions can commit out of timestamp order, so a recent
 * offset does not prove that all earlier events were seen. This class instead compares each
 * entity's highest sequence number with the one in the offset store. An entity without an entry
 * counts as processed if its last change is old enough for the store to have evicted the entry.
 */
final class R2dbcProjectionOffsets {
  static final Config DEFAULTS =
      ConfigFactory.parseMap(
          Map.of(
              "schema",
              "",
              "timestamp-offset-table",
              "akka_projection_timestamp_offset_store",
              "offset-table",
              "akka_projection_offset_store",
              "management-table",
              "akka_projection_management",
              "time-window",
              "5m"));

  /**
   * The slices of one projection instance, and the time before which its offsets may have been
   * evicted.
   */
  private record RetentionWindow(int minSlice, int maxSlice, Instant start) {}

  /**
   * An entity's latest event or revision. The time is null if all its events are deleted, which may
   * have happened before the projection began.
   */
  private record LastChange(
      String persistenceId, int slice, long sequenceNr, @Nullable Timestamp time) {
    /**
     * Returns whether a projection instance may lack an offset for this change without being
     * behind, because the change precedes its time window or the events are deleted.
     */
    boolean mayLackOffset(RetentionWindow retained) {
      if (time == null) {
        return true;
      }
      return retained.minSlice() <= slice
          && slice <= retained.maxSlice()
          && time.toInstant().isBefore(retained.start());
    }
  }

  private record EntityOffset(String projectionName, String persistenceId, long sequenceNr) {}

  private final PluginTable offsets;
  private final Duration timeWindow;
  private final Config storeConfig;

  R2dbcProjectionOffsets(SqlDatabase database, Config storeConfig) {
    offsets =
        PluginTable.find(
            database,
            PluginTable.qualifiedName(
                storeConfig.getString("schema"), storeConfig.getString("timestamp-offset-table")),
            Map.of());
    timeWindow = storeConfig.getDuration("time-window");
    this.storeConfig = storeConfig;
  }

  /** Returns the pause flags, and the offsets that are not positions in the journal. */
  Map<ProjectionRecordId, ProjectionRecord> portableRecords() {
    return new ProjectionTables(
            offsets.database(),
            configuredTableName("offset-table"),
            configuredTableName("management-table"))
        .readPortableRecords();
  }

  /**
   * Returns the qualified name of a configured table. If the application has disabled the table
   * with an empty name, returns the default table, in which the application then has no rows.
   */
  private String configuredTableName(String setting) {
    String name = storeConfig.getString(setting);
    return PluginTable.qualifiedName(
        storeConfig.getString("schema"), name.isEmpty() ? DEFAULTS.getString(setting) : name);
  }

  /** Returns, by name, whether each projection has processed all changes of its entity types. */
  Map<String, ProjectionProgress> checkCaughtUp(PluginTable journal, List<PluginTable> states) {
    Map<String, Map<String, Long>> byName = new HashMap<>();
    offsets
        .select(
            "select projection_name, persistence_id, max(seq_nr) from {table} group by projection_name, persistence_id",
            row -> new EntityOffset(row.getString(1), row.getString(2), row.getLong(3)))
        .forEach(
            it ->
                byName
                    .computeIfAbsent(it.projectionName(), name -> new HashMap<>())
                    .put(it.persistenceId(), it.sequenceNr()));
    Map<String, ProjectionProgress> result = new TreeMap<>();
    byName.forEach(
        (name, processed) -> {
          boolean isCaughtUp =
              isCaughtUp(name, processed, journal, "seq_nr", "filter (where not deleted)")
                  && states.stream()
                      .allMatch(it -> isCaughtUp(name, processed, it, "revision", ""));
          result.put(
              name,
              ProjectionProgress.inDatabase(
                  isCaughtUp, IndexKey.Attribute.TYPE, entityTypesOf(processed)));
        });
    return result;
  }

  private static List<String> entityTypesOf(Map<String, Long> processedSequenceNrs) {
    return processedSequenceNrs.keySet().stream()
        .map(it -> StreamId.Kind.EVENTS.of(it).entityType())
        .distinct()
        .toList();
  }

  /**
   * Returns whether a projection has processed the last change of each entity in one table. Only
   * entity types for which it has offsets are considered.
   *
   * @param sequenceNrColumn the column with the sequence number or revision
   * @param timestampFilter an SQL FILTER clause that selects the rows whose timestamps count, or
   *     empty for all
   */
  private boolean isCaughtUp(
      String projectionName,
      Map<String, Long> processedSequenceNrs,
      PluginTable changes,
      String sequenceNrColumn,
      String timestampFilter) {
    List<RetentionWindow> windows =
        offsets
            .select(
                "select min(slice), max(slice), max(timestamp_offset) from {table} where projection_name = ? group by projection_key",
                row ->
                    new RetentionWindow(
                        row.getInt(1),
                        row.getInt(2),
                        row.getTimestamp(3).toInstant().minus(timeWindow)),
                projectionName)
            .toList();
    Object entityTypes = entityTypesOf(processedSequenceNrs).toArray(String[]::new);
    try (ResultCursor<LastChange> lastChanges =
        changes.select(
            "select persistence_id, min(slice), max(%s), max(db_timestamp) %s from {table} where entity_type = any (?) group by persistence_id"
                .formatted(sequenceNrColumn, timestampFilter),
            row ->
                new LastChange(
                    row.getString(1), row.getInt(2), row.getLong(3), row.getTimestamp(4)),
            entityTypes)) {
      for (LastChange change = lastChanges.next(); change != null; change = lastChanges.next()) {
        Long processedSequenceNr = processedSequenceNrs.get(change.persistenceId());
        boolean isBehind;
        if (processedSequenceNr == null) {
          isBehind = windows.stream().noneMatch(change::mayLackOffset);
        } else {
          isBehind = processedSequenceNr < change.sequenceNr();
        }
        if (isBehind) {
          return false;
        }
      }
    }
    return true;
  }
}
