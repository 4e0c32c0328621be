package io.tidemark.migration.internal.sql;

import static java.util.concurrent.TimeUnit.HOURS;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.ResultCursor;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Runs the SQL statements of a journal migration on one database, through a minimal pool of JDBC
 * connections that grows on demand. It streams query results, because a journal may be far larger
 * than the heap. This class is thread-safe.
 */
final class SqlDatabase {
  private static final int MAX_FETCH_ROWS = 200;

  /** The maximum size of the rows in one fetch. A driver needs several times as much heap. */
  private static final long MAX_FETCH_BYTES = Runtime.getRuntime().maxMemory() / 16;

  private static final int NETWORK_TIMEOUT_MS = (int) HOURS.toMillis(1);

  /** The SQL states for a missing table: of PostgreSQL, of the standard, and of H2. */
  private static final Set<String> MISSING_TABLE_STATES =
      Set.of("42P01", "42S02", "42S03", "42S04");

  record Address(String url, Map<String, String> properties) {}

  /** A statement, and its parameters for each execution. */
  record Update(String sql, List<Object[]> rows) {
    static Update of(String sql, Object... parameters) {
      return new Update(sql, List.<Object[]>of(parameters));
    }
  }

  interface RowReader<T> {
    T read(ResultSet row) throws SQLException;
  }

  private interface SqlCall<T> {
    T run() throws SQLException;
  }

  private interface SqlAction {
    void run() throws SQLException;
  }

  private final String configPath;
  private final Address address;
  private final Deque<Connection> idleConnections = new ConcurrentLinkedDeque<>();
  private final AtomicLong largestRowBytes = new AtomicLong(1);

  /**
   * Creates an empty pool, which connects when the first statement runs.
   *
   * @param configPath the configuration path of the address. Error messages show it instead of the
   *     URL, which may contain a password
   */
  SqlDatabase(String configPath, Address address) {
    this.configPath = configPath;
    this.address = address;
  }

  String name() {
    Connection connection = borrowConnection();
    return runAndCommit(connection, connection::getCatalog);
  }

  String quoteIdentifier(String identifier) {
    Connection connection = borrowConnection();
    String quote =
        runAndCommit(connection, () -> connection.getMetaData().getIdentifierQuoteString());
    return quote + identifier + quote;
  }

  boolean hasTable(String table) {
    try {
      select("select 1 from " + table + " where 1 = 0", row -> true).close();
      return true;
    } catch (JournalException e) {
      if (e.getCause() instanceof SQLException it
          && MISSING_TABLE_STATES.contains("" + it.getSQLState())) {
        return false;
      }
      throw e;
    }
  }

  /**
   * Returns whether the table has PostgreSQL's system column xmin, the ID of the transaction that
   * last wrote each row. Views lack this column.
   */
  boolean hasRowVersions(String table) {
    return isInCatalog("pg_attribute where attrelid = to_regclass(?) and attname = 'xmin'", table);
  }

  /**
   * Returns whether PostgreSQL's system catalog has a matching row. Returns false in other
   * databases.
   *
   * @param fromClause the part of the query after FROM
   */
  boolean isInCatalog(String fromClause, Object... parameters) {
    Connection connection = borrowConnection();
    return runAndCommit(connection, () -> connection.getMetaData().getDatabaseProductName())
            .equals("PostgreSQL")
        && select("select 1 from " + fromClause, row -> true, parameters).first().isPresent();
  }

  /**
   * Lets PostgreSQL measure a table's largest row, because the driver loads whole rows before their
   * size can be checked. Throws if that row is too large for the heap, and otherwise makes later
   * queries fetch only as many rows at a time as fit. Does nothing in other databases.
   */
  void checkRowSizes(String table) {
    String columns =
        "pg_attribute where attrelid = to_regclass(?) and attnum > 0 and attlen < 0 and not attisdropped";
    if (!isInCatalog(columns, table)) {
      return;
    }
    List<String> lengths = new ArrayList<>();
    select(
            "select quote_ident(attname), atttypid = 'bytea'::regtype from " + columns,
            row -> row.getString(1) + (row.getBoolean(2) ? "" : "::text"),
            table)
        .forEach(column -> lengths.add("coalesce(octet_length(%s), 0)::bigint".formatted(column)));
    String rowSizeSql = String.join(" + ", lengths);
    long maxRowBytes =
        select("select max(%s) from %s".formatted(rowSizeSql, table), row -> row.getLong(1))
            .first()
            .orElse(0L);
    if (maxRowBytes > MAX_FETCH_BYTES) {
      throw MigrationErrors.invalidSettings(
          "The table %s has a row of %s bytes, but the limit is %s, a sixteenth of the heap. If the row is damaged, repair or delete it. Otherwise, run the migration with a larger heap",
          table, maxRowBytes, MAX_FETCH_BYTES);
    }
    largestRowBytes.accumulateAndGet(maxRowBytes, Math::max);
  }

  /** Runs a query and streams its rows. The cursor occupies a connection until it is closed. */
  <T> ResultCursor<T> select(String sql, RowReader<T> reader, Object... parameters) {
    Connection connection = borrowConnection();
    ResultSet rows =
        runOrClose(
            connection,
            () -> {
              PreparedStatement statement = connection.prepareStatement(sql);
              statement.setFetchSize(
                  (int) Math.min(MAX_FETCH_ROWS, MAX_FETCH_BYTES / largestRowBytes.get()));
              bind(statement, parameters);
              return statement.executeQuery();
            });
    return ResultCursor.of(
        () -> readNextRow(connection, rows, reader),
        () -> {
          if (!runOrClose(connection, connection::isClosed)) {
            executeAndCommit(connection, () -> rows.getStatement().close());
          }
        });
  }

  /** Returns the next row, or null at the end of the result. A failure closes the connection. */
  private <T> @Nullable T readNextRow(Connection connection, ResultSet rows, RowReader<T> reader) {
    try {
      return rows.next() ? reader.read(rows) : null;
    } catch (SQLException e) {
      throw closeAfterFailure(connection, e);
    }
  }

  /** Runs the updates in one transaction. */
  void update(Update... updates) {
    Connection connection = borrowConnection();
    executeAndCommit(
        connection,
        () -> {
          for (Update update : updates) {
            try (PreparedStatement statement = connection.prepareStatement(update.sql())) {
              for (Object[] row : update.rows()) {
                bind(statement, row);
                statement.addBatch();
              }
              statement.executeBatch();
            }
          }
        });
  }

  /** Closes the idle connections. Later statements open new connections. */
  void disconnect() {
    for (Connection connection = idleConnections.poll();
        connection != null;
        connection = idleConnections.poll()) {
      closeQuietly(connection);
    }
  }

  private static void bind(PreparedStatement statement, Object[] parameters) throws SQLException {
    for (int i = 0; i < parameters.length; i++) {
      statement.setObject(i + 1, parameters[i]);
    }
  }

  /** Takes an idle connection from the pool, or opens a new connection if there is none. */
  private Connection borrowConnection() {
    Connection pooled = idleConnections.poll();
    if (pooled != null) {
      return pooled;
    }
    try {
      DriverManager.getDriver(address.url());
    } catch (SQLException e) {
      throw MigrationErrors.invalidSettings(
          "The class path has no JDBC driver for the database of %s. For PostgreSQL, add org.postgresql:postgresql",
          configPath);
    }
    try {
      Properties properties = new Properties();
      address.properties().forEach(properties::setProperty);
      Connection connection = DriverManager.getConnection(address.url(), properties);
      // Outside of a transaction, PostgreSQL's driver loads a whole result at once.
      connection.setAutoCommit(false);
      connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MS);
      return connection;
    } catch (SQLException e) {
      throw toJournalException(e);
    }
  }

  /** Runs the call, commits the transaction, and returns the connection to the pool. */
  private <T> T runAndCommit(Connection connection, SqlCall<T> call) {
    return runOrClose(
        connection,
        () -> {
          T result = call.run();
          commitAndRelease(connection);
          return result;
        });
  }

  /**
   * Runs an action without a result, commits the transaction, and returns the connection to the
   * pool.
   */
  private void executeAndCommit(Connection connection, SqlAction action) {
    try {
      action.run();
      commitAndRelease(connection);
    } catch (SQLException e) {
      throw closeAfterFailure(connection, e);
    }
  }

  private void commitAndRelease(Connection connection) throws SQLException {
    connection.commit();
    idleConnections.push(connection);
  }

  /** Runs the call, and closes the connection if the database reports an error. */
  private <T> T runOrClose(Connection connection, SqlCall<T> call) {
    try {
      return call.run();
    } catch (SQLException e) {
      throw closeAfterFailure(connection, e);
    }
  }

  /** Closes a connection that must not be reused, and returns the exception to throw. */
  private JournalException closeAfterFailure(Connection connection, SQLException cause) {
    closeQuietly(connection);
    return toJournalException(cause);
  }

  private JournalException toJournalException(SQLException cause) {
    // Prefer the nested exception, because a batch's own message would leak an event's content.
    String reason = Objects.requireNonNullElse(cause.getNextException(), cause).getMessage();
    return new JournalException(
        ErrorCode.EXTERNAL_JOURNAL_FAILED,
        "The database of %s has failed: %s. Fix that, and run the migration again"
            .formatted(configPath, reason),
        cause);
  }

  private static void closeQuietly(Connection connection) {
    try {
      connection.close();
    } catch (SQLException ignored) {
      // The server ends the transaction of a broken connection.
    }
  }
}
