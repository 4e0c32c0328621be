package io.tidemark.migration.internal.sql;

import org.jspecify.annotations.Nullable;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.migration.internal.journal.ResultCursor;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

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
  private record Window(int minSlice, int maxSlice, Instant start) {}

  /**
   * An entity's latest event or revision. The time is null if all its events are deleted, which may
   * have happened before the projection began.
   */
  private record LastChange(String id, int slice, long number, @Nullable Timestamp time) {
    /** Returns whether a projection instance may lack an offset for this change without being behind, because the change precedes its time window or the events are deleted. */
    boolean isBefore(Window retained) {
      if (time == null) { return true; } return retained.minSlice() <= slice
              && slice <= retained.maxSlice()
              && time.toInstant().isBefore(retained.start());
    }
  }

  private final PluginTable offsets;
  private final Duration window;
  private final Config store;

  R2dbcProjectionOffsets(SqlDatabase database, Config store) {
    offsets =
        PluginTable.find(
            database,
            PluginTable.qualified(
                store.getString("schema"), store.getString("timestamp-offset-table")),
            Map.of());
    window = store.getDuration("time-window");
    this.store = store;
  }

  /** Returns the pause flags, and the offsets that are not positions in the journal. */
  Map<ProjectionRecordId, ProjectionRecord> portableRecords() {
    return new ProjectionTables(
            offsets.database(), tableOf("offset-table"), tableOf("management-table"))
        .read();
  }

  /** Returns the qualified name of a configured table. If the application has disabled the table with an empty name, returns the default table, in which the application then has no rows. */
  private String tableOf(String setting) {
    String name = store.getString(setting);
    return PluginTable.qualified(
        store.getString("schema"), name.isEmpty() ? DEFAULTS.getString(setting) : name);
  }

  /** Returns, by name, whether each projection has processed all changes of its entity types. */
  Map<String, Boolean> read(PluginTable journal, List<PluginTable> states) {
    Map<String, Boolean> result = new TreeMap<>();
    offsets
        .select("select distinct projection_name from {table}", row -> row.getString(1))
        .forEach(
            name ->
                result.put(
                    name,
                    isAtEnd(name, journal, "seq_nr", "filter (where not deleted)")
                        && states.stream().allMatch(it -> isAtEnd(name, it, "revision", ""))));
    return result;
  }

  /**
   * Returns whether a projection has processed the last change of each entity in one table. Only entity types for which it has offsets are considered.
   *
   * @param number the column with the sequence number or revision
   * @param condition an SQL FILTER clause that selects the rows whose timestamps count, or empty for all
   */
  private boolean isAtEnd(String name, PluginTable changes, String number, String condition) {
    Map<String, Long> handled = new HashMap<>();
    offsets
        .select(
            "select persistence_id, seq_nr from {table} where projection_name = ?",
            row -> Map.entry(row.getString(1), row.getLong(2)),
            name)
        .forEach(it -> handled.merge(it.getKey(), it.getValue(), Math::max));
    List<Window> windows =
        offsets
            .select(
                "select min(slice), max(slice), max(timestamp_offset) from {table} where projection_name = ? group by projection_key",
                row ->
                    new Window(
                        row.getInt(1),
                        row.getInt(2),
                        row.getTimestamp(3).toInstant().minus(window)),
                name)
            .toList();
    Object types =
        handled.keySet().stream()
            .map(it -> StreamId.Kind.EVENTS.of(it).entityType())
            .distinct()
            .toArray(String[]::new);
    try (ResultCursor<LastChange> all =
        changes.select(
            "select persistence_id, min(slice), max(%s), max(db_timestamp) %s from {table} where entity_type = any (?) group by persistence_id"
                .formatted(number, condition),
            row ->
                new LastChange(
                    row.getString(1), row.getInt(2), row.getLong(3), row.getTimestamp(4)),
            types)) {
      for (LastChange change = all.next(); change != null; change = all.next()) {
        Long known = handled.get(change.id());
        boolean isBehind;
if (known == null) { isBehind = windows.stream().noneMatch(change::isBefore); } else { isBehind = known < change.number(); }
if (isBehind) {
          return false;
        }
      }
    }
    return true;
  }
}
