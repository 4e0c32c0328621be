package io.tidemark.migration.internal.sql;

import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.migration.internal.journal.EntityEvent;
import io.tidemark.migration.internal.journal.EntityFingerprint;
import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.ProjectionProgress;
import io.tidemark.migration.internal.journal.ResultCursor;
import io.tidemark.migration.internal.journal.StoredJournal;
import io.tidemark.migration.internal.sql.SqlDatabase.Update;
import java.nio.ByteBuffer;
import java.sql.Array;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The base class through which a journal migration reads and writes the tables of the Akka
 * Persistence JDBC and R2DBC plugins.
 *
 * <p>The migration uses SQL because Akka's API cannot list all entities and tags, or write an event
 * with its original timestamp. The two schemas are similar, so the shared statements are templates
 * here, and the subclasses supply the table names, column names and inserts.
 */
public abstract class SqlJournal implements StoredJournal {
  static final String METADATA_COLUMNS = "{metaSerId}, {metaSerManifest}, {metaPayload}";
  static final String EVENT_COLUMNS =
      "{persistenceId}, {sequenceNumber}, {writeTimestamp}, {writer}, {adapterManifest}, {eventSerId}, {eventSerManifest}, {eventPayload}, "
          + METADATA_COLUMNS;
  static final String SNAPSHOT_COLUMNS =
      "{persistenceId}, {sequenceNumber}, {created}, {snapshotSerId}, {snapshotSerManifest}, {snapshotPayload}, "
          + METADATA_COLUMNS;
  static final String STATE_COLUMNS =
      "{persistenceId}, {revision}, {stateTimestamp}, {tag}, {stateSerId}, {stateSerManifest}, {statePayload}";

  private final Map<SqlDatabase.Address, SqlDatabase> databases = new ConcurrentHashMap<>();

  abstract PluginTable eventTable();

  abstract PluginTable snapshotTable();

  abstract List<PluginTable> stateTables();

  abstract PluginTable stateTableOf(String persistenceId);

  /**
   * Selects the undeleted events that match an SQL condition, which includes the ORDER BY clause.
   */
  abstract ResultCursor<EntityEvent> selectEventsWhere(String condition, Object... parameters);

  /**
   * Builds the statement that inserts the row that preserves the highest deleted sequence number.
   * Replays and queries ignore that row.
   */
  abstract Update prepareDeletionMarker(String persistenceId, long sequenceNr);

  /**
   * Returns, by name, whether each projection with offsets in this database has processed all its
   * events.
   */
  public abstract Map<String, ProjectionProgress> checkProjectionsCaughtUp();

  /** Returns the projections' pause flags, and the offsets that are not positions in a journal. */
  public abstract Map<ProjectionRecordId, ProjectionRecord> portableProjectionRecords();

  /** Returns the connection pool for an address, which all tables in that database share. */
  SqlDatabase databaseAt(String configPath, SqlDatabase.Address address) {
    return databases.computeIfAbsent(address, it -> new SqlDatabase(configPath, it));
  }

  /** Throws if a row would not fit into the heap. Scans each table once. */
  public void checkRowSizes() {
    Stream.concat(Stream.of(eventTable(), snapshotTable()), stateTables().stream())
        .forEach(PluginTable::checkRowSizes);
  }

  @Override
  public String name() {
    return eventTable().database().name() + "/" + eventTable().name();
  }

  @Override
  public Map<String, EntityFingerprint> readFingerprints() {
    if (!eventTable().exists()) {
      throw MigrationErrors.invalidSettings(
          "The table %s does not exist. Check the plugin's settings", name());
    }
    Map<String, EntityFingerprint> fingerprints = new HashMap<>();
    eventTable()
        .select(
            "select {persistenceId}, max({sequenceNumber}), sum(case when {deleted} = ? then 1 else 0 end), max({writeTimestamp}), sum(%s) from {table} e group by {persistenceId}"
                .formatted(eventVersionHashSql()),
            row ->
                Map.entry(
                    row.getString(1),
                    new EntityFingerprint(
                            row.getLong(2), row.getLong(3), readEpochMillis(row, 4), 0)
                        .withRowVersions(row.getLong(5))),
            false)
        .forEach(it -> fingerprints.put(it.getKey(), it.getValue()));
    addToFingerprints(
        fingerprints,
        snapshotTable(),
        "select {persistenceId}, {sequenceNumber}, {created}, %s from {table} s where {sequenceNumber} = (select max({sequenceNumber}) from {table} t where t.{persistenceId} = s.{persistenceId})");
    for (PluginTable table : stateTables()) {
      addToFingerprints(
          fingerprints,
          table,
          "select {persistenceId}, {revision}, {stateTimestamp}, %s from {table} s");
    }
    return fingerprints;
  }

  /**
   * Adds a table's snapshots or states to the fingerprints. Like the plugin, it ignores a state
   * that is not in the table configured for its entity type.
   */
  private void addToFingerprints(
      Map<String, EntityFingerprint> fingerprints, PluginTable table, String query) {
    table
        .select(
            query.formatted(table.rowVersionHashSql("s")),
            row ->
                Map.entry(
                    row.getString(1),
                    fingerprints
                        .getOrDefault(row.getString(1), EntityFingerprint.NONE)
                        .withSnapshotOrState(row.getLong(2), readEpochMillis(row, 3))
                        .withRowVersions(row.getLong(4))))
        .forEach(
            entity -> {
              if (table == snapshotTable() || table.equals(stateTableOf(entity.getKey()))) {
                fingerprints.put(entity.getKey(), entity.getValue());
              }
            });
  }

  /**
   * Returns an SQL expression that hashes the versions of an event's rows. The query must give the
   * event table the alias "e".
   */
  String eventVersionHashSql() {
    return eventTable().rowVersionHashSql("e");
  }

  @Override
  public boolean detectsEdits() {
    return eventTable().detectsEdits()
        && snapshotTable().detectsEdits()
        && stateTables().stream().allMatch(PluginTable::detectsEdits);
  }

  @Override
  public long readEditHash(String persistenceId, long toSequenceNr) {
    return eventTable()
        .selectLong(
            "select sum(%s) from {table} e where {persistenceId} = ? and {sequenceNumber} <= ?"
                .formatted(eventVersionHashSql()),
            persistenceId,
            toSequenceNr);
  }

  /**
   * Returns the tables in which a write after the migration would be lost data. Snapshots are
   * excluded, because they are derived from events.
   */
  public Stream<PluginTable> tablesToClose() {
    return Stream.concat(Stream.of(eventTable()), stateTables().stream())
        .filter(PluginTable::exists);
  }

  @Override
  public void setClosedToWrites(boolean isClosed) {
    tablesToClose().forEach(it -> it.setClosed(isClosed));
  }

  @Override
  public long readHighestSequenceNr(String persistenceId) {
    return eventTable()
        .selectLong(
            "select max({sequenceNumber}) from {table} where {persistenceId} = ?", persistenceId);
  }

  @Override
  public long readDeletedTo(String persistenceId, long highestSequenceNr) {
    long firstSequenceNr =
        eventTable()
            .selectLong(
                "select min({sequenceNumber}) from {table} where {persistenceId} = ? and {deleted} = ?",
                persistenceId,
                false);
    return firstSequenceNr == 0
        ? highestSequenceNr
        : Math.min(firstSequenceNr - 1, highestSequenceNr);
  }

  @Override
  public ResultCursor<EntityEvent> readEvents(
      String persistenceId, long fromSequenceNr, long toSequenceNr) {
    return selectEventsWhere(
        "{persistenceId} = ? and {sequenceNumber} between ? and ? order by {sequenceNumber}",
        persistenceId,
        fromSequenceNr,
        toSequenceNr);
  }

  @Override
  public ResultCursor<EntityEvent> readEventsInGlobalOrder(Map<String, Long> afterSequenceNrs) {
    String firstOrderingSql =
        "select {ordering} from {table} where {persistenceId} = ? and {sequenceNumber} = (select min({sequenceNumber}) from {table} where {persistenceId} = ? and {sequenceNumber} > ?)";
    return afterSequenceNrs.entrySet().stream()
        .flatMap(
            entity ->
                eventTable()
                    .select(
                        firstOrderingSql,
                        row -> row.getObject(1),
                        entity.getKey(),
                        entity.getKey(),
                        entity.getValue())
                    .first()
                    .stream())
        .sorted()
        .findFirst()
        .map(it -> selectEventsWhere("{ordering} >= ? order by {ordering}, {sequenceNumber}", it))
        .orElseGet(ResultCursor::empty);
  }

  @Override
  public Optional<Snapshot> readLatestSnapshot(String persistenceId) {
    return snapshotTable()
        .select(
            "select "
                + SNAPSHOT_COLUMNS
                + " from {table} where {persistenceId} = ? and {sequenceNumber} = (select max({sequenceNumber}) from {table} where {persistenceId} = ?)",
            row ->
                new Snapshot(
                    row.getLong(2),
                    row.getLong(3),
                    readPayload(row, 4).orElseThrow(),
                    readPayload(row, 7)),
            persistenceId,
            persistenceId)
        .first();
  }

  @Override
  public boolean canStoreStateOf(String persistenceId) {
    return stateTableOf(persistenceId).exists();
  }

  @Override
  public Optional<State> readState(String persistenceId) {
    return stateTableOf(persistenceId)
        .select(
            "select " + STATE_COLUMNS + " from {table} where {persistenceId} = ?",
            row ->
                new State(
                    0,
                    row.getLong(2),
                    readEpochMillis(row, 3),
                    readTags(row, 4).stream().findFirst().orElse(""),
                    readPayload(row, 5).filter(it -> it.serializerId() != 0)),
            persistenceId)
        .first();
  }

  @Override
  public void deleteEventsTo(String persistenceId, long toSequenceNr) {
    eventTable()
        .database()
        .update(
            eventTable()
                .prepareUpdate(
                    "delete from {table} where {persistenceId} = ? and {sequenceNumber} <= ?",
                    persistenceId,
                    toSequenceNr),
            prepareDeletionMarker(persistenceId, toSequenceNr));
  }

  @Override
  public void removeSnapshots(String persistenceId) {
    snapshotTable().removeEntity(persistenceId);
  }

  @Override
  public void removeEntity(String persistenceId) {
    List.of(snapshotTable(), eventTable(), stateTableOf(persistenceId))
        .forEach(it -> it.removeEntity(persistenceId));
  }

  @Override
  public void disconnect() {
    databases.values().forEach(SqlDatabase::disconnect);
  }

  /**
   * Reads an event from a row that has the columns of {@link #EVENT_COLUMNS}, followed by a column
   * with the tags.
   */
  static EntityEvent readEvent(ResultSet row) throws SQLException {
    return new EntityEvent(
        row.getString(1),
        new StoredEvent(
            row.getLong(2),
            readEpochMillis(row, 3),
            readStringOrEmpty(row, 4),
            readStringOrEmpty(row, 5),
            readTags(row, 12),
            readPayload(row, 6).orElseThrow(),
            readPayload(row, 9)));
  }

  /**
   * Builds a statement's parameters, expanding each payload into serializer ID, manifest and bytes.
   */
  static Object[] toParameters(@Nullable Object... values) {
    List<Object> parameters = new ArrayList<>();
    for (Object value : values) {
      Object content = value instanceof Optional<?> optional ? optional.orElse(null) : value;
      if (content instanceof SerializedPayload payload) {
        byte[] bytes = new byte[payload.bytes().remaining()];
        payload.bytes().duplicate().get(bytes);
        Collections.addAll(parameters, payload.serializerId(), payload.manifest(), bytes);
      } else if (value instanceof Optional) {
        // An absent payload leaves all three of its columns null.
        parameters.addAll(Collections.nCopies(3, null));
      } else {
        parameters.add(value);
      }
    }
    return parameters.toArray();
  }

  /**
   * Reads a payload from three consecutive columns: serializer ID, manifest and bytes. Returns
   * nothing if the bytes are null.
   */
  private static Optional<SerializedPayload> readPayload(ResultSet row, int firstColumn)
      throws SQLException {
    byte[] bytes = row.getBytes(firstColumn + 2);
    if (bytes == null) {
      return Optional.empty();
    }
    return Optional.of(
        new SerializedPayload(
            row.getInt(firstColumn),
            readStringOrEmpty(row, firstColumn + 1),
            ByteBuffer.wrap(bytes)));
  }

  private static List<String> readTags(ResultSet row, int column) throws SQLException {
    Object tags = row.getObject(column);
    if (tags instanceof Array array) {
      return List.of((String[]) array.getArray());
    }
    return tags == null ? List.of() : List.of(row.getString(column));
  }

  private static long readEpochMillis(ResultSet row, int column) throws SQLException {
    return row.getObject(column) instanceof Timestamp it
        ? it.toInstant().toEpochMilli()
        : row.getLong(column);
  }

  private static String readStringOrEmpty(ResultSet row, int column) throws SQLException {
    return Objects.requireNonNullElse(row.getString(column), "");
  }
}
