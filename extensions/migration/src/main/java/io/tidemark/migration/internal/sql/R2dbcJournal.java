package io.tidemark.migration.internal.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.typed.ActorSystem;
import com.typesafe.config.Config;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.migration.internal.journal.EntityEvent;
import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.PersistencePluginClient;
import io.tidemark.migration.internal.journal.ProjectionProgress;
import io.tidemark.migration.internal.journal.ResultCursor;
import io.tidemark.migration.internal.sql.SqlDatabase.Update;
import java.net.URLDecoder;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The PostgreSQL database of the Akka Persistence R2DBC plugin as the source or target of a journal
 * migration. It reads and writes the plugin's tables directly, which preserves tags and timestamps.
 * To share its code with {@link JdbcJournal}, it translates the plugin's connection settings and
 * connects through JDBC.
 */
public final class R2dbcJournal extends SqlJournal {
  private static final String PROJECTION_CONFIG_PATH = "akka.projection.r2dbc";
  private static final Map<String, String> COLUMNS =
      Pattern.compile("(\\w+)=(\\w+)")
          .matcher(
              """
          persistenceId=persistence_id sequenceNumber=seq_nr ordering=db_timestamp deleted=deleted
          writeTimestamp=db_timestamp writer=writer adapterManifest=adapter_manifest
          eventSerId=event_ser_id eventSerManifest=event_ser_manifest eventPayload=event_payload
          metaSerId=meta_ser_id metaSerManifest=meta_ser_manifest metaPayload=meta_payload
          created=write_timestamp snapshotSerId=ser_id snapshotSerManifest=ser_manifest
          snapshotPayload=snapshot revision=revision stateTimestamp=db_timestamp tag=tags
          stateSerId=state_ser_id stateSerManifest=state_ser_manifest statePayload=state_payload
          """)
          .results()
          .collect(Collectors.toUnmodifiableMap(it -> it.group(1), it -> it.group(2)));

  private final Config rootConfig;
  private final Config config;
  private final String configPath;
  private final PluginTable journal;
  private final PluginTable snapshots;
  private final PluginTable states;
  private final Map<String, PluginTable> statesByType = new TreeMap<>();
  private final PersistencePluginClient plugins;

  /**
   * Connects to the plugins' databases, and looks up their tables.
   *
   * @param configPath the path of the settings that the plugins share
   */
  public R2dbcJournal(ActorSystem<?> system, String configPath) {
    rootConfig = system.settings().config();
    config = rootConfig.getConfig(configPath);
    this.configPath = configPath;
    journal = findTable("journal", config.getString("journal.table"));
    snapshots = findTable("snapshot", config.getString("snapshot.table"));
    states = findTable("state", config.getString("state.table"));
    stateSettingByEntityType("custom-table")
        .forEach((type, name) -> statesByType.put(type, findTable("state", "" + name)));
    plugins =
        new PersistencePluginClient(
            system,
            configPath + ".journal",
            snapshots.exists() ? configPath + ".snapshot" : null,
            configPath + ".state");
  }

  private SqlDatabase databaseOf(String path) {
    return databaseAt(path, addressOf(rootConfig.getConfig(path)));
  }

  /** Translates the settings of an R2DBC connection factory to a JDBC URL and its properties. */
  static SqlDatabase.Address addressOf(Config factory) {
    Map<String, String> properties = new HashMap<>();
    if (factory.getBoolean("ssl.enabled")) {
      properties.put("ssl", "true");
      for (String key : List.of("mode", "root-cert", "cert", "key", "password")) {
        if (factory.hasPath("ssl." + key) && !factory.getString("ssl." + key).isEmpty()) {
          properties.put("ssl" + key.replace("-", ""), factory.getString("ssl." + key));
        }
      }
    }
    String url = factory.getString("url");
    if (url.isBlank()) {
      List.of("user", "password").forEach(it -> properties.put(it, factory.getString(it)));
      return new SqlDatabase.Address(
          "jdbc:postgresql://%s:%s/%s"
              .formatted(
                  factory.getString("host"),
                  factory.getString("port"),
                  factory.getString("database")),
          properties);
    }
    if (url.startsWith("r2dbcs:")) {
      properties.put("ssl", "true");
    }
    String location = url.substring(url.indexOf("//") + 2);
    Matcher credentials = Pattern.compile("([^:/]*):?([^/]*)@").matcher(location);
    if (credentials.lookingAt()) {
      properties.put("user", URLDecoder.decode(credentials.group(1), UTF_8));
      properties.put("password", URLDecoder.decode(credentials.group(2), UTF_8));
      location = location.substring(credentials.end());
    }
    // Translate the SSL and schema options from the R2DBC driver's spelling to the JDBC driver's.
    location =
        Pattern.compile("[?&]ssl\\w+=")
            .matcher(location)
            .replaceAll(it -> it.group().toLowerCase(Locale.ROOT))
            .replaceAll("([?&])schema=", "$1currentSchema=");
    return new SqlDatabase.Address("jdbc:postgresql://" + location, properties);
  }

  /**
   * Finds a table where the plugin looks for it. Depending on its version, the plugin reads the
   * connection and the schema from the shared block, or from its own block such as "journal".
   */
  private PluginTable findTable(String plugin, String name) {
    String connection =
        settingOrDefault(plugin + ".use-connection-factory", configPath + ".connection-factory");
    String schema = settingOrDefault(plugin + ".schema", config.getString("schema"));
    return PluginTable.find(
        databaseOf(connection), PluginTable.qualifiedName(schema, name), COLUMNS);
  }

  private String settingOrDefault(String key, String fallback) {
    return config.hasPath(key) ? config.getString(key) : fallback;
  }

  /**
   * Returns a durable state setting that has a value per entity type, such as {@code custom-table}.
   */
  private Map<String, Object> stateSettingByEntityType(String key) {
    return config.hasPath("state." + key) ? config.getObject("state." + key).unwrapped() : Map.of();
  }

  @Override
  public Set<Characteristic> characteristics() {
    Set<Characteristic> characteristics =
        EnumSet.of(Characteristic.KEEPS_TIMESTAMPS, Characteristic.INCREASING_TIMESTAMPS);
    // <!-- akka -->
    // Pekko's plugin removes the row of a deleted state, and would read an empty row as a state.
    characteristics.add(Characteristic.KEEPS_DELETED_STATES);
    // <!-- /akka -->
    return characteristics;
  }

  @Override
  public PersistencePluginClient plugins() {
    return plugins;
  }

  @Override
  PluginTable eventTable() {
    return journal;
  }

  @Override
  PluginTable snapshotTable() {
    return snapshots;
  }

  @Override
  List<PluginTable> stateTables() {
    return Stream.concat(Stream.of(states), statesByType.values().stream()).distinct().toList();
  }

  @Override
  PluginTable stateTableOf(String persistenceId) {
    return statesByType.getOrDefault(entityTypeOf(persistenceId), states);
  }

  @Override
  public Map<String, ProjectionProgress> checkProjectionsCaughtUp() {
    return projectionOffsets().checkCaughtUp(journal, stateTables());
  }

  @Override
  public Map<ProjectionRecordId, ProjectionRecord> portableProjectionRecords() {
    return projectionOffsets().portableRecords();
  }

  private R2dbcProjectionOffsets projectionOffsets() {
    if (!rootConfig.hasPath(PROJECTION_CONFIG_PATH + ".use-connection-factory")) {
      return new R2dbcProjectionOffsets(journal.database(), R2dbcProjectionOffsets.DEFAULTS);
    }
    SqlDatabase database =
        databaseOf(rootConfig.getString(PROJECTION_CONFIG_PATH + ".use-connection-factory"));
    return new R2dbcProjectionOffsets(
        database, rootConfig.getConfig(PROJECTION_CONFIG_PATH + ".offset-store"));
  }

  @Override
  ResultCursor<EntityEvent> selectEventsWhere(String condition, Object... parameters) {
    return journal.select(
        "select " + EVENT_COLUMNS + ", tags from {table} where not deleted and " + condition,
        SqlJournal::readEvent,
        parameters);
  }

  /**
   * Inserts events, and raises their timestamps where necessary to keep them increasing for each
   * entity. Queries by slices sort by timestamp, and could otherwise reorder the events.
   */
  @Override
  public void append(List<EntityEvent> events, Map<String, Long> previousSequenceNrs) {
    String sql =
        """
        insert into {table} (slice, entity_type, %s, tags) values (?, ?, ?, ?,
          greatest(?, (select db_timestamp + interval '1 microsecond' from {table}
            where persistence_id = ? and not deleted order by seq_nr desc limit 1)),
          ?, ?, ?, ?, %s, ?, ?, ?, ?)
        """
            .formatted(EVENT_COLUMNS, payloadParameterSql("journal"));
    List<Object[]> rows = new ArrayList<>();
    for (EntityEvent entityEvent : events) {
      String persistenceId = entityEvent.persistenceId();
      StoredEvent event = entityEvent.event();
      rows.add(
          toParameters(
              sliceOf(persistenceId),
              entityTypeOf(persistenceId),
              persistenceId,
              event.sequenceNr(),
              toSqlTimestamp(event.timestamp()),
              persistenceId,
              event.writer(),
              event.adapterManifest(),
              event.payload(),
              event.metadata(),
              event.tags().isEmpty() ? null : event.tags().toArray(String[]::new)));
    }
    journal.database().update(new Update(journal.sql(sql), rows));
  }

  @Override
  Update prepareDeletionMarker(String persistenceId, long sequenceNr) {
    return journal.prepareUpdate(
        "insert into {table} (slice, entity_type, %s, deleted) values (?, ?, ?, ?, now(), '', '', ?, ?, %s, null, null, null, true)"
            .formatted(EVENT_COLUMNS, payloadParameterSql("journal")),
        toParameters(
            sliceOf(persistenceId),
            entityTypeOf(persistenceId),
            persistenceId,
            sequenceNr,
            emptyPayloadFor("journal")));
  }

  @Override
  public void saveSnapshot(String persistenceId, Snapshot snapshot) {
    snapshots
        .database()
        .update(
            snapshots.prepareRemoval(persistenceId),
            snapshots.prepareUpdate(
                "insert into {table} (slice, entity_type, %s) values (?, ?, ?, ?, ?, ?, ?, %s, ?, ?, ?)"
                    .formatted(SNAPSHOT_COLUMNS, payloadParameterSql("snapshot")),
                toParameters(
                    sliceOf(persistenceId),
                    entityTypeOf(persistenceId),
                    persistenceId,
                    snapshot.sequenceNr(),
                    snapshot.timestamp(),
                    snapshot.state(),
                    snapshot.metadata())));
  }

  @Override
  public void saveState(String persistenceId, State state) {
    for (String key : List.of("additional-columns", "change-handler")) {
      if (stateSettingByEntityType(key).containsKey(entityTypeOf(persistenceId))) {
        throw MigrationErrors.invalidSettings(
            "Entity %s: the migration does not run the code in state.%s. Remove that setting for the migration, and fill its data yourself",
            persistenceId, key);
      }
    }
    PluginTable table = stateTableOf(persistenceId);
    if (state.value().isEmpty()
        && !characteristics().contains(Characteristic.KEEPS_DELETED_STATES)) {
      table.removeEntity(persistenceId);
      return;
    }
    table
        .database()
        .update(
            table.prepareRemoval(persistenceId),
            table.prepareUpdate(
                "insert into {table} (slice, entity_type, %s) values (?, ?, ?, ?, ?, ?, ?, ?, %s)"
                    .formatted(STATE_COLUMNS, payloadParameterSql("state")),
                toParameters(
                    sliceOf(persistenceId),
                    entityTypeOf(persistenceId),
                    persistenceId,
                    state.revision(),
                    toSqlTimestamp(state.timestamp()),
                    state.tag().isEmpty() ? null : new String[] {state.tag()},
                    state.value().orElseGet(() -> emptyPayloadFor("state")))));
  }

  private boolean usesJsonColumn(String plugin) {
    String key = plugin + ".payload-column-type";
    return config.hasPath(key) && !config.getString(key).equalsIgnoreCase("bytea");
  }

  /**
   * Returns the SQL expression that binds a payload's bytes, converting them if the plugin uses a
   * JSON column.
   */
  private String payloadParameterSql(String plugin) {
    return usesJsonColumn(plugin) ? "convert_from(?, 'UTF8')::jsonb" : "?";
  }

  /** Returns the placeholder payload for a deletion marker or a deleted state. */
  private SerializedPayload emptyPayloadFor(String plugin) {
    return new SerializedPayload(0, "", UTF_8.encode(usesJsonColumn(plugin) ? "{}" : ""));
  }

  private static Object toSqlTimestamp(long millis) {
    return Instant.ofEpochMilli(millis).atOffset(ZoneOffset.UTC);
  }

  private static int sliceOf(String persistenceId) {
    return StreamId.Kind.EVENTS.of(persistenceId).slice();
  }

  private static String entityTypeOf(String persistenceId) {
    return StreamId.Kind.EVENTS.of(persistenceId).entityType();
  }
}
