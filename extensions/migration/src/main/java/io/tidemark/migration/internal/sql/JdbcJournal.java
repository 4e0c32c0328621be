package io.tidemark.migration.internal.sql;

import akka.actor.typed.ActorSystem;
import com.typesafe.config.Config;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.migration.internal.journal.EntityEvent;
import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.PersistencePluginClient;
import io.tidemark.migration.internal.journal.ProjectionProgress;
import io.tidemark.migration.internal.journal.ResultCursor;
import io.tidemark.migration.internal.sql.SqlDatabase.Update;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The database of the Akka Persistence JDBC plugin as the source or target of a journal migration.
 * It reads and writes the plugin's tables directly, which preserves tags, timestamps and the order
 * of events. The connections and the names of tables and columns come from the plugin's own
 * configuration.
 */
public final class JdbcJournal extends SqlJournal {
  /** The only configuration path from which the JDBC plugin reads its durable state settings. */
  private static final String STATE_STORE = "jdbc-durable-state-store";

  private static final String INSERT_EVENT =
      "insert into {table} ("
          + EVENT_COLUMNS
          + ", {deleted}) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";

  private final Config config;
  private final PluginTable journal;
  private final PluginTable tags;
  private final PluginTable snapshots;
  private final PluginTable states;
  private final PersistencePluginClient plugins;

  public JdbcJournal(ActorSystem<?> system, String journalId, String snapshotStoreId) {
    config = system.settings().config();
    SqlDatabase database =
        databaseOf(journalId)
            .orElseThrow(
                () ->
                    MigrationErrors.invalidSettings(
                        "The migration needs the database's address. Set %s.slick.db.url, with user and password",
                        journalId));
    journal = findTable(database, journalId + ".tables.event_journal");
    tags = findTable(database, journalId + ".tables.event_tag");
    snapshots = findOptionalTable(snapshotStoreId, "snapshot");
    states = findOptionalTable(STATE_STORE, "durable_state");
    plugins =
        new PersistencePluginClient(
            system, journalId, snapshots.exists() ? snapshotStoreId : null, STATE_STORE);
  }

  /** Returns whether the plugin exists, and its settings contain a database URL. */
  public boolean hasDatabase(String plugin) {
    return config.hasPath(plugin + ".class") && databaseOf(plugin).isPresent();
  }

  /** Returns the database that a plugin's Slick settings name, or nothing if they have no URL. */
  private Optional<SqlDatabase> databaseOf(String plugin) {
    String path;
    if (config.hasPath(plugin + ".use-shared-db")) {
      path =
          "akka-persistence-jdbc.shared-databases."
              + config.getString(plugin + ".use-shared-db")
              + ".db";
    } else {
      path = plugin + ".slick.db";
    }
    Config db = config.getConfig(path);
    Map<String, String> properties = new HashMap<>();
    if (db.hasPath("properties")) {
      db.getConfig("properties")
          .entrySet()
          .forEach(it -> properties.put(it.getKey(), "" + it.getValue().unwrapped()));
    }
    Map.of(
            "url",
            "url",
            "jdbcUrl",
            "url",
            "user",
            "user",
            "username",
            "user",
            "password",
            "password")
        .forEach(
            (key, property) -> {
              if (db.hasPath(key)) {
                properties.put(property, db.getString(key));
              }
            });
    return Optional.ofNullable(properties.remove("url"))
        .map(url -> databaseAt(path, new SqlDatabase.Address(url, properties)));
  }

  private PluginTable findTable(SqlDatabase database, String path) {
    Config table = config.getConfig(path);
    Map<String, String> columns = new HashMap<>();
    table
        .getObject("columnNames")
        .forEach((key, name) -> columns.put(key, database.quoteIdentifier("" + name.unwrapped())));
    String schema = table.getString("schemaName");
    return PluginTable.find(
        database,
        PluginTable.qualifiedName(
            schema.isBlank() ? "" : database.quoteIdentifier(schema),
            database.quoteIdentifier(table.getString("tableName"))),
        columns);
  }

  /**
   * Finds the table of a plugin that the application may not use. If the plugin has no database
   * URL, the table counts as missing, unless there are signs that it is in use: then this method
   * throws, so that its data is not silently left behind.
   */
  private PluginTable findOptionalTable(String plugin, String key) {
    Optional<SqlDatabase> pluginDatabase = databaseOf(plugin);
    PluginTable table =
        findTable(pluginDatabase.orElse(journal.database()), plugin + ".tables." + key);
    if (pluginDatabase.isPresent()) {
      return table;
    }
    if (config.hasPath(plugin + ".slick.profile")
        || config.hasPath(plugin + ".use-shared-db")
        || table.selectLong("select 1 from {table}") > 0) {
      throw MigrationErrors.invalidSettings(
          "The table %s is in use, but the settings of %s lack its database. Set slick.db.url there",
          table.name(), plugin);
    }
    return new PluginTable(
        table.database(),
        table.name(),
        table.columns(),
        /* exists= */ false,
        /* detectsEdits= */ true);
  }

  /**
   * Returns a tag that several entities use, whose event order a partitioned target would not
   * preserve.
   */
  public Optional<String> findSharedTag() {
    return tags.select(
            "select {tag} from {table} join "
                + journal.sql("{table} on {ordering}")
                + " = {eventId} group by {tag} having "
                + journal.sql("min({persistenceId}) <> max({persistenceId})"),
            row -> row.getString(1))
        .first();
  }

  @Override
  public Set<Characteristic> characteristics() {
    return Set.of(Characteristic.GLOBAL_ORDER, Characteristic.KEEPS_TIMESTAMPS);
  }

  @Override
  public PersistencePluginClient plugins() {
    return plugins;
  }

  @Override
  public void checkRowSizes() {
    super.checkRowSizes();
    tags.checkRowSizes();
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
    return List.of(states);
  }

  @Override
  PluginTable stateTableOf(String persistenceId) {
    return states;
  }

  @Override
  public Map<String, ProjectionProgress> checkProjectionsCaughtUp() {
    return new JdbcProjectionOffsets(journal, tags, states).checkCaughtUp(config);
  }

  @Override
  public Map<ProjectionRecordId, ProjectionRecord> portableProjectionRecords() {
    return new JdbcProjectionOffsets(journal, tags, states).portableRecords(config);
  }

  @Override
  String eventVersionHashSql() {
    String tagHashSql =
        tags.sql(
            "select sum(%s) from {table} t where t.{eventId}"
                .formatted(tags.rowVersionHashSql("t")));
    if (!detectsEdits()) {
      return "0";
    }
    return "%s + coalesce((%s = e.{ordering}), 0)"
        .formatted(super.eventVersionHashSql(), tagHashSql);
  }

  @Override
  public boolean detectsEdits() {
    return super.detectsEdits() && tags.detectsEdits();
  }

  /**
   * Selects the matching events together with their tags. The join returns one row per tag, so
   * consecutive rows of the same event are merged.
   */
  @Override
  ResultCursor<EntityEvent> selectEventsWhere(String condition, Object... parameters) {
    ResultCursor<EntityEvent> rows =
        journal.select(
            "select %s, %s from {table} left join %s = {ordering} where {deleted} = ? and %s"
                .formatted(
                    EVENT_COLUMNS, tags.sql("{tag}"), tags.sql("{table} on {eventId}"), condition),
            SqlJournal::readEvent,
            Stream.concat(Stream.of(false), Arrays.stream(parameters)).toArray());
    EntityEvent[] lookahead = {rows.next()};
    return ResultCursor.of(
        () -> {
          EntityEvent first = lookahead[0];
          if (first == null) {
            return null;
          }
          List<String> eventTags = new ArrayList<>();
          while (lookahead[0] != null
              && lookahead[0].sequenceNr() == first.sequenceNr()
              && lookahead[0].persistenceId().equals(first.persistenceId())) {
            eventTags.addAll(lookahead[0].event().tags());
            lookahead[0] = rows.next();
          }
          return first.withTags(eventTags);
        },
        rows::close);
  }

  @Override
  public void append(List<EntityEvent> events, Map<String, Long> previousSequenceNrs) {
    List<Object[]> eventRows = new ArrayList<>();
    List<Object[]> tagRows = new ArrayList<>();
    for (EntityEvent entityEvent : events) {
      StoredEvent event = entityEvent.event();
      eventRows.add(
          toParameters(
              entityEvent.persistenceId(),
              event.sequenceNr(),
              event.timestamp(),
              event.writer(),
              event.adapterManifest(),
              event.payload(),
              event.metadata(),
              false));
      event
          .tags()
          .forEach(
              tag ->
                  tagRows.add(toParameters(tag, entityEvent.persistenceId(), event.sequenceNr())));
    }
    journal
        .database()
        .update(
            new Update(journal.sql(INSERT_EVENT), eventRows),
            new Update(
                tags.sql("insert into {table} ({eventId}, {tag}) ")
                    + journal.sql(
                        "select {ordering}, ? from {table} where {persistenceId} = ? and {sequenceNumber} = ?"),
                tagRows));
  }

  @Override
  Update prepareDeletionMarker(String persistenceId, long sequenceNr) {
    long timestamp = 0;
    String writer = "";
    String adapterManifest = "";
    var emptyPayload = new SerializedPayload(0, "", ByteBuffer.allocate(0));
    Optional<SerializedPayload> metadata = Optional.empty();
    boolean isDeleted = true;
    return journal.prepareUpdate(
        INSERT_EVENT,
        toParameters(
            persistenceId,
            sequenceNr,
            timestamp,
            writer,
            adapterManifest,
            emptyPayload,
            metadata,
            isDeleted));
  }

  @Override
  public void saveSnapshot(String persistenceId, Snapshot snapshot) {
    snapshots
        .database()
        .update(
            snapshots.prepareUpdate(
                "delete from {table} where {persistenceId} = ? and {sequenceNumber} = ?",
                persistenceId,
                snapshot.sequenceNr()),
            snapshots.prepareUpdate(
                "insert into {table} (" + SNAPSHOT_COLUMNS + ") values (?, ?, ?, ?, ?, ?, ?, ?, ?)",
                toParameters(
                    persistenceId,
                    snapshot.sequenceNr(),
                    snapshot.timestamp(),
                    snapshot.state(),
                    snapshot.metadata())));
  }

  @Override
  public void saveState(String persistenceId, State state) {
    if (state.value().isEmpty()) {
      states.removeEntity(persistenceId);
      return;
    }
    states
        .database()
        .update(
            states.prepareRemoval(persistenceId),
            states.prepareUpdate(
                "insert into {table} (" + STATE_COLUMNS + ") values (?, ?, ?, ?, ?, ?, ?)",
                toParameters(
                    persistenceId,
                    state.revision(),
                    state.timestamp(),
                    state.tag().isEmpty() ? null : state.tag(),
                    state.value())));
  }
}
