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
  private static final String OFFSETS = "akka.projection.r2dbc";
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

  private final Config root;
  private final Config config;
  private final String block;
  private final PluginTable journal;
  private final PluginTable snapshots;
  private final PluginTable states;
  private final Map<String, PluginTable> statesByType = new TreeMap<>();
  private final PersistencePluginClient plugins;

  /**
   * Connects to the plugins' databases, and looks up their tables.
   *
   * @param block the path of the settings that the plugins share
   */
  public R2dbcJournal(ActorSystem<?> system, String block) {
    root = system.settings().config();
    config = root.getConfig(block);
    this.block = block;
    journal = table("journal", config.getString("journal.table"));
    snapshots = table("snapshot", config.getString("snapshot.table"));
    states = table("state", config.getString("state.table"));
    byType("custom-table")
        .forEach((type, name) -> statesByType.put(type, table("state", "" + name)));
    plugins =
        new PersistencePluginClient(
            system,
            block + ".journal",
            snapshots.exists() ? block + ".snapshot" : null,
            block + ".state");
  }

  private SqlDatabase databaseOf(String path) {
    return connect(path, addressOf(root.getConfig(path)));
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
    String rest = url.substring(url.indexOf("//") + 2);
    Matcher login = Pattern.compile("([^:/]*):?([^/]*)@").matcher(rest);
    if (login.lookingAt()) {
      properties.put("user", URLDecoder.decode(login.group(1), UTF_8));
      properties.put("password", URLDecoder.decode(login.group(2), UTF_8));
      rest = rest.substring(login.end());
    }
    // Translate the SSL and schema options from the R2DBC driver's spelling to the JDBC driver's.
    rest =
        Pattern.compile("[?&]ssl\\w+=")
            .matcher(rest)
            .replaceAll(it -> it.group().toLowerCase(Locale.ROOT))
            .replaceAll("([?&])schema=", "$1currentSchema=");
    return new SqlDatabase.Address("jdbc:postgresql://" + rest, properties);
  }

  /**
   * Finds a table where the plugin looks for it. Depending on its version, the plugin reads the
   * connection and the schema from the shared block, or from its own block such as "journal".
   */
  private PluginTable table(String plugin, String name) {
    String connection = setting(plugin + ".use-connection-factory", block + ".connection-factory");
    String schema = setting(plugin + ".schema", config.getString("schema"));
    return PluginTable.find(databaseOf(connection), PluginTable.qualified(schema, name), COLUMNS);
  }

  private String setting(String key, String fallback) {
    return config.hasPath(key) ? config.getString(key) : fallback;
  }

  /** Returns a durable state setting that has a value per entity type, such as {@code custom-table}. */
  private Map<String, Object> byType(String key) {
    return config.hasPath("state." + key) ? config.getObject("state." + key).unwrapped() : Map.of();
  }

  @Override
  public Set<Characteristic> traits() {
    Set<Characteristic> traits =
        EnumSet.of(Characteristic.TIMESTAMPS, Characteristic.RISING_TIMESTAMPS);
    // <!-- akka -->
    // Pekko's plugin removes the row of a deleted state, and would read an empty row as a state.
    traits.add(Characteristic.DELETED_STATES);
    // <!-- /akka -->
    return traits;
  }

  @Override
  public PersistencePluginClient plugins() {
    return plugins;
  }

  @Override
  PluginTable journal() {
    return journal;
  }

  @Override
  PluginTable snapshots() {
    return snapshots;
  }

  @Override
  List<PluginTable> stateTables() {
    return Stream.concat(Stream.of(states), statesByType.values().stream()).distinct().toList();
  }

  @Override
  PluginTable statesOf(String id) {
    return statesByType.getOrDefault(typeOf(id), states);
  }

  @Override
  public Map<String, Boolean> projections() {
    return projectionOffsets().read(journal, stateTables());
  }

  @Override
  public Map<ProjectionRecordId, ProjectionRecord> portableProjectionRecords() {
    return projectionOffsets().portableRecords();
  }

  private R2dbcProjectionOffsets projectionOffsets() {
    if (!root.hasPath(OFFSETS + ".use-connection-factory")) { return new R2dbcProjectionOffsets(journal.database(), R2dbcProjectionOffsets.DEFAULTS); }
SqlDatabase database = databaseOf(root.getString(OFFSETS + ".use-connection-factory"));
return new R2dbcProjectionOffsets(database, root.getConfig(OFFSETS + ".offset-store"));
  }

  @Override
  ResultCursor<EntityEvent> eventsWhere(String condition, Object... parameters) {
    return journal.select(
        "select " + EVENT + ", tags from {table} where not deleted and " + condition,
        SqlJournal::event,
        parameters);
  }

  /**
   * Inserts events, and raises their timestamps where necessary to keep them increasing for each
   * entity. Queries by slices sort by timestamp, and could otherwise reorder the events.
   */
  @Override
  public void append(List<EntityEvent> events, Map<String, Long> highest) {
    String sql =
        """
        insert into {table} (slice, entity_type, %s, tags) values (?, ?, ?, ?,
          greatest(?, (select db_timestamp + interval '1 microsecond' from {table}
            where persistence_id = ? and not deleted order by seq_nr desc limit 1)),
          ?, ?, ?, ?, %s, ?, ?, ?, ?)
        """
            .formatted(EVENT, bytesIn("journal"));
    List<Object[]> rows = new ArrayList<>();
    for (EntityEvent one : events) {
      String id = one.id();
      StoredEvent event = one.event();
      rows.add(
          row(
              sliceOf(id),
              typeOf(id),
              id,
              event.sequenceNr(),
              time(event.timestamp()),
              id,
              event.writer(),
              event.adapterManifest(),
              event.payload(),
              event.metadata(),
              event.tags().isEmpty() ? null : event.tags().toArray(String[]::new)));
    }
    journal.database().update(new Update(journal.sql(sql), rows));
  }

  @Override
  Update deletionMarker(String id, long number) {
    return journal.update(
        "insert into {table} (slice, entity_type, %s, deleted) values (?, ?, ?, ?, now(), '', '', ?, ?, %s, null, null, null, true)"
            .formatted(EVENT, bytesIn("journal")),
        row(sliceOf(id), typeOf(id), id, number, nothingIn("journal")));
  }

  @Override
  public void save(String id, Snapshot snapshot) {
    snapshots
        .database()
        .update(
            snapshots.removal(id),
            snapshots.update(
                "insert into {table} (slice, entity_type, %s) values (?, ?, ?, ?, ?, ?, ?, %s, ?, ?, ?)"
                    .formatted(SNAPSHOT, bytesIn("snapshot")),
                row(
                    sliceOf(id),
                    typeOf(id),
                    id,
                    snapshot.sequenceNr(),
                    snapshot.timestamp(),
                    snapshot.state(),
                    snapshot.metadata())));
  }

  @Override
  public void put(String id, State state) {
    for (String key : List.of("additional-columns", "change-handler")) {
      if (byType(key).containsKey(typeOf(id))) {
        throw MigrationErrors.ofSettings(
            "Entity %s: the migration does not run the code in state.%s. Remove that setting for the migration, and fill its data yourself",
            id, key);
      }
    }
    PluginTable table = statesOf(id);
    if (state.value().isEmpty() && !traits().contains(Characteristic.DELETED_STATES)) {
      table.remove(id);
      return;
    }
    table
        .database()
        .update(
            table.removal(id),
            table.update(
                "insert into {table} (slice, entity_type, %s) values (?, ?, ?, ?, ?, ?, ?, ?, %s)"
                    .formatted(STATE, bytesIn("state")),
                row(
                    sliceOf(id),
                    typeOf(id),
                    id,
                    state.revision(),
                    time(state.timestamp()),
                    state.tag().isEmpty() ? null : new String[] {state.tag()},
                    state.value().orElseGet(() -> nothingIn("state")))));
  }

  private boolean hasJson(String plugin) {
    String key = plugin + ".payload-column-type";
    return config.hasPath(key) && !config.getString(key).equalsIgnoreCase("bytea");
  }

  /** Returns the SQL expression that binds a payload's bytes, converting them if the plugin uses a JSON column. */
  private String bytesIn(String plugin) {
    return hasJson(plugin) ? "convert_from(?, 'UTF8')::jsonb" : "?";
  }

  /** Returns the placeholder payload for a deletion marker or a deleted state. */
  private SerializedPayload nothingIn(String plugin) {
    return new SerializedPayload(0, "", UTF_8.encode(hasJson(plugin) ? "{}" : ""));
  }

  private static Object time(long millis) {
    return Instant.ofEpochMilli(millis).atOffset(ZoneOffset.UTC);
  }

  private static int sliceOf(String id) {
    return StreamId.Kind.EVENTS.of(id).slice();
  }

  private static String typeOf(String id) {
    return StreamId.Kind.EVENTS.of(id).entityType();
  }
}
