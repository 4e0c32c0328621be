package io.tidemark.migration.internal.sql;

import io.tidemark.internal.entityjournal.SerializedPayload;
import java.nio.ByteBuffer;
import akka.actor.typed.ActorSystem;
import com.typesafe.config.Config;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.migration.internal.journal.EntityEvent;
import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.PersistencePluginClient;
import io.tidemark.migration.internal.journal.ResultCursor;
import io.tidemark.migration.internal.sql.SqlDatabase.Update;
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

  private static final String INSERT =
      "insert into {table} (" + EVENT + ", {deleted}) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";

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
                    MigrationErrors.ofSettings(
                        "The migration needs the database's address. Set %s.slick.db.url, with user and password",
                        journalId));
    journal = table(database, journalId + ".tables.event_journal");
    tags = table(database, journalId + ".tables.event_tag");
    snapshots = optionalTable(snapshotStoreId, "snapshot");
    states = optionalTable(STATE_STORE, "durable_state");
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
    String path; if (config.hasPath(plugin + ".use-shared-db")) { path = "akka-persistence-jdbc.shared-databases."
                + config.getString(plugin + ".use-shared-db")
                + ".db"
            ; } else { path = plugin + ".slick.db"; }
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
        .map(url -> connect(path, new SqlDatabase.Address(url, properties)));
  }

  private PluginTable table(SqlDatabase database, String path) {
    Config table = config.getConfig(path);
    Map<String, String> columns = new HashMap<>();
    table
        .getObject("columnNames")
        .forEach((key, name) -> columns.put(key, database.quoted("" + name.unwrapped())));
    String schema = table.getString("schemaName");
    return PluginTable.find(
        database,
        PluginTable.qualified(
            schema.isBlank() ? "" : database.quoted(schema),
            database.quoted(table.getString("tableName"))),
        columns);
  }

  /** Finds the table of a plugin that the application may not use. If the plugin has no database URL, the table counts as missing, unless there are signs that it is in use: then this method throws, so that its data is not silently left behind. */
  private PluginTable optionalTable(String plugin, String key) {
    Optional<SqlDatabase> own = databaseOf(plugin);
    PluginTable table = table(own.orElse(journal.database()), plugin + ".tables." + key);
    if (own.isPresent()) {
      return table;
    }
    if (config.hasPath(plugin + ".slick.profile")
        || config.hasPath(plugin + ".use-shared-db")
        || table.number("select 1 from {table}") > 0) {
      throw MigrationErrors.ofSettings(
          "The table %s is in use, but the settings of %s lack its database. Set slick.db.url there",
          table.name(), plugin);
    }
    return new PluginTable(table.database(), table.name(), table.columns(), /* exists= */ false, /* detectsEdits= */ true);
  }

  /**
   * Returns a tag that several entities use, whose event order a partitioned target would not
   * preserve.
   */
  public Optional<String> sharedTag() {
    return tags.select(
            "select {tag} from {table} join "
                + journal.sql("{table} on {ordering}")
                + " = {eventId} group by {tag} having "
                + journal.sql("min({persistenceId}) <> max({persistenceId})"),
            row -> row.getString(1))
        .first();
  }

  @Override
  public Set<Characteristic> traits() {
    return Set.of(Characteristic.ORDERED, Characteristic.TIMESTAMPS);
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
  PluginTable journal() {
    return journal;
  }

  @Override
  PluginTable snapshots() {
    return snapshots;
  }

  @Override
  List<PluginTable> stateTables() {
    return List.of(states);
  }

  @Override
  PluginTable statesOf(String id) {
    return states;
  }

  @Override
  public Map<String, Boolean> projections() {
    return new JdbcProjectionOffsets(journal, tags, states).read(config);
  }

  @Override
  public Map<ProjectionRecordId, ProjectionRecord> portableProjectionRecords() {
    return new JdbcProjectionOffsets(journal, tags, states).portableRecords(config);
  }

  @Override
  String eventStamp() {
    String ofTags =
        tags.sql("select sum(%s) from {table} t where t.{eventId}".formatted(tags.stamp("t")));
    if (!showsEdits()) { return "0"; } return "%s + coalesce((%s = e.{ordering}), 0)".formatted(super.eventStamp(), ofTags)
        ;
  }

  @Override
  public boolean showsEdits() {
    return super.showsEdits() && tags.showsEdits();
  }

  /** Selects the matching events together with their tags. The join returns one row per tag, so consecutive rows of the same event are merged. */
  @Override
  ResultCursor<EntityEvent> eventsWhere(String condition, Object... parameters) {
    ResultCursor<EntityEvent> rows =
        journal.select(
            "select %s, %s from {table} left join %s = {ordering} where {deleted} = ? and %s"
                .formatted(EVENT, tags.sql("{tag}"), tags.sql("{table} on {eventId}"), condition),
            SqlJournal::event,
            Stream.concat(Stream.of(false), Arrays.stream(parameters)).toArray());
    EntityEvent[] ahead = {rows.next()};
    return ResultCursor.of(
        () -> {
          EntityEvent first = ahead[0]; if (first == null) { return null; }
          List<String> all = new ArrayList<>();
          while (ahead[0] != null
              && ahead[0].number() == first.number()
              && ahead[0].id().equals(first.id())) {
            all.addAll(ahead[0].event().tags());
            ahead[0] = rows.next();
          }
          return first.withTags(all);
        },
        rows::close);
  }

  @Override
  public void append(List<EntityEvent> events, Map<String, Long> highest) {
    List<Object[]> eventRows = new ArrayList<>();
    List<Object[]> tagRows = new ArrayList<>();
    for (EntityEvent one : events) {
      StoredEvent event = one.event();
      eventRows.add(
          row(
              one.id(),
              event.sequenceNr(),
              event.timestamp(),
              event.writer(),
              event.adapterManifest(),
              event.payload(),
              event.metadata(),
              false));
      event.tags().forEach(tag -> tagRows.add(row(tag, one.id(), event.sequenceNr())));
    }
    journal
        .database()
        .update(
            new Update(journal.sql(INSERT), eventRows),
            new Update(
                tags.sql("insert into {table} ({eventId}, {tag}) ")
                    + journal.sql(
                        "select {ordering}, ? from {table} where {persistenceId} = ? and {sequenceNumber} = ?"),
                tagRows));
  }

  @Override
  Update deletionMarker(String id, long number) {
    long timestamp = 0; String writer = ""; String adapterManifest = "";
var emptyPayload = new SerializedPayload(0, "", ByteBuffer.allocate(0));
Optional<SerializedPayload> metadata = Optional.empty(); boolean isDeleted = true;
return journal.update(INSERT, row(id, number, timestamp, writer, adapterManifest, emptyPayload, metadata, isDeleted));
  }

  @Override
  public void save(String id, Snapshot snapshot) {
    snapshots
        .database()
        .update(
            snapshots.update(
                "delete from {table} where {persistenceId} = ? and {sequenceNumber} = ?",
                id,
                snapshot.sequenceNr()),
            snapshots.update(
                "insert into {table} (" + SNAPSHOT + ") values (?, ?, ?, ?, ?, ?, ?, ?, ?)",
                row(
                    id,
                    snapshot.sequenceNr(),
                    snapshot.timestamp(),
                    snapshot.state(),
                    snapshot.metadata())));
  }

  @Override
  public void put(String id, State state) {
    if (state.value().isEmpty()) {
      states.remove(id);
      return;
    }
    states
        .database()
        .update(
            states.removal(id),
            states.update(
                "insert into {table} (" + STATE + ") values (?, ?, ?, ?, ?, ?, ?)",
                row(
                    id,
                    state.revision(),
                    state.timestamp(),
                    state.tag().isEmpty() ? null : state.tag(),
                    state.value())));
  }
}
