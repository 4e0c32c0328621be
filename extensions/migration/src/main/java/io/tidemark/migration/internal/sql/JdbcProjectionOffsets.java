package io.tidemark.migration.internal.sql;

import com.typesafe.config.Config;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.migration.internal.journal.ProjectionProgress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Determines whether the Akka Projections that read a JDBC journal have processed all their events.
 * A journal migration must wait for that, because the old offsets mean nothing in the new journal.
 *
 * <p>It compares each stored offset with the last offset of the projection's tag. The offset store
 * does not record the tag, but by convention it is the projection's key. If the key matches no tag
 * in the journal, even when the numbers in both are ignored, the event at the stored offset shows
 * the tag, provided that it has only one. A projection whose tag remains unknown is left out, so
 * the migration refuses to carry it over.
 */
record JdbcProjectionOffsets(PluginTable journal, PluginTable tags, PluginTable states) {
  private record InstanceOffset(String name, String key, long offset) {}

  /** Returns, by name, whether each projection has reached the last offset of all its tags. */
  Map<String, ProjectionProgress> checkCaughtUp(Config config) {
    List<InstanceOffset> instances = new ArrayList<>();
    for (String table : projectionTables(config).map(ProjectionTables::offsetTable).toList()) {
      PluginTable.find(journal.database(), table, Map.of())
          .select(
              "select projection_name, projection_key, current_offset from {table} where manifest = 'SEQ'",
              row ->
                  new InstanceOffset(
                      row.getString(1), row.getString(2), Long.parseLong(row.getString(3))))
          .forEach(instances::add);
    }
    Map<String, Long> lastOffsets = instances.isEmpty() ? Map.of() : readLastOffsetsByTag();
    Set<String> patterns = tagPatternsOf(lastOffsets.keySet());
    Map<String, Map<String, Long>> byName = new HashMap<>();
    Set<String> unknown = new HashSet<>();
    for (InstanceOffset instance : instances) {
      List<String> candidates =
          patterns.contains(tagPatternOf(instance.key()))
              ? List.of(instance.key())
              : tagsAt(instance.offset());
      if (candidates.size() == 1) {
        byName
            .computeIfAbsent(instance.name(), name -> new HashMap<>())
            .merge(candidates.get(0), instance.offset(), Math::min);
      } else {
        unknown.add(instance.name());
      }
    }
    byName.keySet().removeAll(unknown);
    Map<String, ProjectionProgress> result = new TreeMap<>();
    byName.forEach(
        (name, byTag) ->
            result.put(
                name,
                ProjectionProgress.inDatabase(
                    isCaughtUp(byTag, lastOffsets), IndexKey.Attribute.TAG, byTag.keySet())));
    return result;
  }

  /** Returns the pause flags, and the offsets that are not positions in the journal. */
  Map<ProjectionRecordId, ProjectionRecord> portableRecords(Config config) {
    Map<ProjectionRecordId, ProjectionRecord> records = new HashMap<>();
    projectionTables(config).forEach(tables -> records.putAll(tables.readPortableRecords()));
    return records;
  }

  private Stream<ProjectionTables> projectionTables(Config config) {
    return Stream.of("jdbc", "slick")
        .map(module -> "akka.projection." + module + ".offset-store")
        .map(
            store ->
                new ProjectionTables(
                    journal.database(),
                    configuredTableName(config, store, "table", "akka_projection_offset_store"),
                    configuredTableName(
                        config, store, "management-table", "akka_projection_management")))
        .distinct();
  }

  private static String configuredTableName(
      Config config, String store, String setting, String defaultName) {
    if (!config.hasPath(store + "." + setting) || !config.hasPath(store + ".schema")) {
      return defaultName;
    }
    return PluginTable.qualifiedName(
        config.getString(store + ".schema"), config.getString(store + "." + setting));
  }

  /** Reads the last offset of each tag, among both events and durable states. */
  private Map<String, Long> readLastOffsetsByTag() {
    Map<String, Long> lastOffsets = new HashMap<>();
    SqlDatabase.RowReader<Map.Entry<String, Long>> reader =
        row -> Map.entry(row.getString(1), row.getLong(2));
    tags.select(
            "select {tag}, max({eventId}) from {table} join "
                + journal.sql("{table} on {deleted} = ? and {ordering}")
                + " = {eventId} group by {tag}",
            reader,
            false)
        .forEach(it -> lastOffsets.put(it.getKey(), it.getValue()));
    states
        .select(
            "select {tag}, max({globalOffset}) from {table} where {tag} is not null group by {tag}",
            reader)
        .forEach(it -> lastOffsets.merge(it.getKey(), it.getValue(), Math::max));
    return lastOffsets;
  }

  /**
   * Returns whether a projection's instances have reached the last offset of every tag that they
   * might read.
   */
  private static boolean isCaughtUp(
      Map<String, Long> processedOffsets, Map<String, Long> lastOffsets) {
    // An instance that has processed nothing has no stored offset. So if a projection reads
    // "carts-1", assume that it must also read "carts-2".
    Set<String> projectionPatterns = tagPatternsOf(processedOffsets.keySet());
    return lastOffsets.entrySet().stream()
        .allMatch(
            tagEnd ->
                !projectionPatterns.contains(tagPatternOf(tagEnd.getKey()))
                    || processedOffsets.getOrDefault(tagEnd.getKey(), 0L) >= tagEnd.getValue());
  }

  /** Returns the tags of the event or durable state at this offset. */
  private List<String> tagsAt(long offset) {
    List<String> tagsAtOffset =
        tags.select(
                "select {tag} from {table} where {eventId} = ?", row -> row.getString(1), offset)
            .toList();
    states
        .select(
            "select {tag} from {table} where {globalOffset} = ? and {tag} is not null",
            row -> row.getString(1),
            offset)
        .forEach(tagsAtOffset::add);
    return tagsAtOffset;
  }

  private static Set<String> tagPatternsOf(Set<String> names) {
    return names.stream().map(JdbcProjectionOffsets::tagPatternOf).collect(Collectors.toSet());
  }

  /**
   * Replaces the numbers in a tag with a placeholder, so that "carts-1" and "carts-2" have the same
   * pattern.
   */
  private static String tagPatternOf(String tag) {
    return tag.replaceAll("\\d+", "#");
  }
}
