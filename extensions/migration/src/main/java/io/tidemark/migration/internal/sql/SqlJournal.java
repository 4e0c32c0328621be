package io.tidemark.migration.internal.sql;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.migration.internal.journal.EntityEvent;
import io.tidemark.migration.internal.journal.EntityFingerprint;
import io.tidemark.migration.internal.journal.MigrationErrors;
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

/**
 * The base class through which a journal migration reads and writes the tables of the Akka
 * Persistence JDBC and R2DBC plugins.
 *
 * <p>The migration uses SQL because Akka's API cannot list all entities and tags, or write an event
 * with its original timestamp. The two schemas are similar, so the shared statements are templates
 * here, and the subclasses supply the table names, column names and inserts.
 */
public abstract class SqlJournal implements StoredJournal {
  static final String METADATA = "{metaSerId}, {metaSerManifest}, {metaPayload}";
  static final String EVENT =
      "{persistenceId}, {sequenceNumber}, {writeTimestamp}, {writer}, {adapterManifest}, {eventSerId}, {eventSerManifest}, {eventPayload}, "
          + METADATA;
  static final String SNAPSHOT =
      "{persistenceId}, {sequenceNumber}, {created}, {snapshotSerId}, {snapshotSerManifest}, {snapshotPayload}, "
          + METADATA;
  static final String STATE =
      "{persistenceId}, {revision}, {stateTimestamp}, {tag}, {stateSerId}, {stateSerManifest}, {statePayload}";

  private final Map<SqlDatabase.Address, SqlDatabase> databases = new ConcurrentHashMap<>();

  abstract PluginTable journal();

  abstract PluginTable snapshots();

  abstract List<PluginTable> stateTables();

  abstract PluginTable statesOf(String id);

  /**
   * Selects the undeleted events that match an SQL condition, which includes the ORDER BY clause.
   */
  abstract ResultCursor<EntityEvent> eventsWhere(String condition, Object... parameters);

  /**
   * Builds the statement that inserts the row that preserves the highest deleted sequence number. Replays and queries ignore that row.
   */
  abstract Update deletionMarker(String id, long number);

  /** Returns, by name, whether each projection with offsets in this database has processed all its events. */
  public abstract Map<String, Boolean> projections();

  /** Returns the projections' pause flags, and the offsets that are not positions in a journal. */
  public abstract Map<ProjectionRecordId, ProjectionRecord> portableProjectionRecords();

  /** Returns the connection pool for an address, which all tables in that database share. */
  SqlDatabase connect(String setting, SqlDatabase.Address address) {
    return databases.computeIfAbsent(address, it -> new SqlDatabase(setting, it));
  }

  /** Throws if a row would not fit into the heap. Scans each table once. */
  public void checkRowSizes() {
    Stream.concat(Stream.of(journal(), snapshots()), stateTables().stream())
        .forEach(PluginTable::checkRowSizes);
  }

  @Override
  public String name() {
    return journal().database().name() + "/" + journal().name();
  }

  @Override
  public Map<String, EntityFingerprint> versions() {
    if (!journal().exists()) {
      throw MigrationErrors.ofSettings(
          "The table %s does not exist. Check the plugin's settings", name());
    }
    Map<String, EntityFingerprint> all = new HashMap<>();
    journal()
        .select(
            "select {persistenceId}, max({sequenceNumber}), sum(case when {deleted} = ? then 1 else 0 end), max({writeTimestamp}), sum(%s) from {table} e group by {persistenceId}"
                .formatted(eventStamp()),
            row ->
                Map.entry(
                    row.getString(1),
                    new EntityFingerprint(row.getLong(2), row.getLong(3), millis(row, 4), 0)
                        .stamped(row.getLong(5))),
            false)
        .forEach(it -> all.put(it.getKey(), it.getValue()));
    addToFingerprints(
        all,
        snapshots(),
        "select {persistenceId}, {sequenceNumber}, {created}, %s from {table} s where {sequenceNumber} = (select max({sequenceNumber}) from {table} t where t.{persistenceId} = s.{persistenceId})");
    stateTables()
        .forEach(
            table ->
                addToFingerprints(
                    all,
                    table,
                    "select {persistenceId}, {revision}, {stateTimestamp}, %s from {table} s"));
    return all;
  }

  /**
   * Adds a table's snapshots or states to the fingerprints. Like the plugin, it ignores a state
   * that is not in the table configured for its entity type.
   */
  private void addToFingerprints(
      Map<String, EntityFingerprint> all, PluginTable table, String query) {
    table
        .select(
            query.formatted(table.stamp("s")),
            row ->
                Map.entry(
                    row.getString(1),
                    all.getOrDefault(row.getString(1), EntityFingerprint.NONE)
                        .with(row.getLong(2), millis(row, 3))
                        .stamped(row.getLong(4))))
        .forEach(
            entity -> {
              if (table == snapshots() || table.equals(statesOf(entity.getKey()))) {
                all.put(entity.getKey(), entity.getValue());
              }
            });
  }

  /**
   * Returns an SQL expression that hashes the versions of an event's rows. The query must give the
   * event table the alias "e".
   */
  String eventStamp() {
    return journal().stamp("e");
  }

  @Override
  public boolean showsEdits() {
    return journal().showsEdits()
        && snapshots().showsEdits()
        && stateTables().stream().allMatch(PluginTable::showsEdits);
  }

  @Override
  public long stamp(String id, long to) {
    return journal()
        .number(
            "select sum(%s) from {table} e where {persistenceId} = ? and {sequenceNumber} <= ?"
                .formatted(eventStamp()),
            id,
            to);
  }

  /**
   * Returns the tables in which a write after the migration would be lost data. Snapshots are
   * excluded, because they are derived from events.
   */
  public Stream<PluginTable> tablesToClose() {
    return Stream.concat(Stream.of(journal()), stateTables().stream()).filter(PluginTable::exists);
  }

  @Override
  public void setClosed(boolean isClosed) {
    tablesToClose().forEach(it -> it.setClosed(isClosed));
  }

  @Override
  public long highest(String id) {
    return journal()
        .number("select max({sequenceNumber}) from {table} where {persistenceId} = ?", id);
  }

  @Override
  public long deletedTo(String id, long highest) {
    long first =
        journal()
            .number(
                "select min({sequenceNumber}) from {table} where {persistenceId} = ? and {deleted} = ?",
                id,
                false);
    return first == 0 ? highest : Math.min(first - 1, highest);
  }

  @Override
  public ResultCursor<EntityEvent> events(String id, long from, long to) {
    return eventsWhere(
        "{persistenceId} = ? and {sequenceNumber} between ? and ? order by {sequenceNumber}",
        id,
        from,
        to);
  }

  @Override
  public ResultCursor<EntityEvent> inOrder(Map<String, Long> after) {
    String first =
        "select {ordering} from {table} where {persistenceId} = ? and {sequenceNumber} = (select min({sequenceNumber}) from {table} where {persistenceId} = ? and {sequenceNumber} > ?)";
    return after.entrySet().stream()
        .flatMap(
            entity ->
                journal()
                    .select(
                        first,
                        row -> row.getObject(1),
                        entity.getKey(),
                        entity.getKey(),
                        entity.getValue())
                    .first()
                    .stream())
        .sorted()
        .findFirst()
        .map(it -> eventsWhere("{ordering} >= ? order by {ordering}, {sequenceNumber}", it))
        .orElseGet(ResultCursor::empty);
  }

  @Override
  public Optional<Snapshot> latestSnapshot(String id) {
    return snapshots()
        .select(
            "select "
                + SNAPSHOT
                + " from {table} where {persistenceId} = ? and {sequenceNumber} = (select max({sequenceNumber}) from {table} where {persistenceId} = ?)",
            row ->
                new Snapshot(
                    row.getLong(2), row.getLong(3), payload(row, 4).orElseThrow(), payload(row, 7)),
            id,
            id)
        .first();
  }

  @Override
  public boolean storesStateOf(String id) {
    return statesOf(id).exists();
  }

  @Override
  public Optional<State> state(String id) {
    return statesOf(id)
        .select(
            "select " + STATE + " from {table} where {persistenceId} = ?",
            row ->
                new State(
                    0,
                    row.getLong(2),
                    millis(row, 3),
                    tags(row, 4).stream().findFirst().orElse(""),
                    payload(row, 5).filter(it -> it.serializerId() != 0)),
            id)
        .first();
  }

  @Override
  public void deleteTo(String id, long number) {
    journal()
        .database()
        .update(
            journal()
                .update(
                    "delete from {table} where {persistenceId} = ? and {sequenceNumber} <= ?",
                    id,
                    number),
            deletionMarker(id, number));
  }

  @Override
  public void removeSnapshots(String id) {
    snapshots().remove(id);
  }

  @Override
  public void remove(String id) {
    List.of(snapshots(), journal(), statesOf(id)).forEach(it -> it.remove(id));
  }

  @Override
  public void disconnect() {
    databases.values().forEach(SqlDatabase::disconnect);
  }

  /** Reads an event from a row that has the columns of {@link #EVENT}, followed by a column with the tags. */
  static EntityEvent event(ResultSet row) throws SQLException {
    return new EntityEvent(
        row.getString(1),
        new StoredEvent(
            row.getLong(2),
            millis(row, 3),
            text(row, 4),
            text(row, 5),
            tags(row, 12),
            payload(row, 6).orElseThrow(),
            payload(row, 9)));
  }

  /**
   * Builds a statement's parameters, expanding each payload into serializer ID, manifest and bytes.
   */
  static Object[] row(@Nullable Object... values) {
    List<Object> all = new ArrayList<>();
    for (Object value : values) {
      Object content = value instanceof Optional<?> optional ? optional.orElse(null) : value;
if (content instanceof SerializedPayload payload) {
        byte[] bytes = new byte[payload.bytes().remaining()];
        payload.bytes().duplicate().get(bytes);
        Collections.addAll(all, payload.serializerId(), payload.manifest(), bytes);
      } else if (value instanceof Optional) {
        // An absent payload leaves all three of its columns null.
all.addAll(Collections.nCopies(3, null));
      } else {
        all.add(value);
      }
    }
    return all.toArray();
  }

  /** Reads a payload from three consecutive columns: serializer ID, manifest and bytes. Returns nothing if the bytes are null. */
  private static Optional<SerializedPayload> payload(ResultSet row, int first) throws SQLException {
    byte[] bytes = row.getBytes(first + 2);
    if (bytes == null) { return Optional.empty(); } return Optional.of(
            new SerializedPayload(row.getInt(first), text(row, first + 1), ByteBuffer.wrap(bytes)));
  }

  private static List<String> tags(ResultSet row, int column) throws SQLException {
    Object tags = row.getObject(column);
    if (tags instanceof Array array) {
      return List.of((String[]) array.getArray());
    }
    return tags == null ? List.of() : List.of(row.getString(column));
  }

  private static long millis(ResultSet row, int column) throws SQLException {
    return row.getObject(column) instanceof Timestamp it
        ? it.toInstant().toEpochMilli()
        : row.getLong(column);
  }

  private static String text(ResultSet row, int column) throws SQLException {
    return Objects.requireNonNullElse(row.getString(column), "");
  }
}
