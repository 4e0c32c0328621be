package io.tidemark.migration.internal.sql;

import static java.util.concurrent.TimeUnit.HOURS;
import org.jspecify.annotations.Nullable;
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

/**
 * Runs the SQL statements of a journal migration on one database, through a minimal pool of JDBC
 * connections that grows on demand. It streams query results, because a journal may be far larger
 * than the heap. This class is thread-safe.
 */
final class SqlDatabase {
  private static final int FETCH_ROWS = 200;

  /** The maximum size of the rows in one fetch. A driver needs several times as much heap. */
  private static final long FETCH_BYTES = Runtime.getRuntime().maxMemory() / 16;

  private static final int TIMEOUT_MS = (int) HOURS.toMillis(1);

  /** The SQL states for a missing table: of PostgreSQL, of the standard, and of H2. */
  private static final Set<String> NO_TABLE = Set.of("42P01", "42S02", "42S03", "42S04");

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

  private interface Call<T> {
    T run() throws SQLException;
  }

  private interface SqlAction { void run() throws SQLException; }

private final String setting;
  private final Address address;
  private final Deque<Connection> idle = new ConcurrentLinkedDeque<>();
  private final AtomicLong largestRowBytes = new AtomicLong(1);

  /**
   * Creates an empty pool, which connects when the first statement runs.
   *
   * @param setting the configuration path of the address. Error messages show it instead of the
   *     URL, which may contain a password
   */
  SqlDatabase(String setting, Address address) {
    this.setting = setting;
    this.address = address;
  }

  String name() {
    Connection connection = borrow();
    return runAndCommit(connection, connection::getCatalog);
  }

  String quoted(String identifier) {
    Connection connection = borrow();
    String quote =
        runAndCommit(connection, () -> connection.getMetaData().getIdentifierQuoteString());
    return quote + identifier + quote;
  }

  boolean has(String table) {
    try {
      select("select 1 from " + table + " where 1 = 0", row -> true).close();
      return true;
    } catch (JournalException e) {
      if (e.getCause() instanceof SQLException it && NO_TABLE.contains("" + it.getSQLState())) {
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
   * Returns whether PostgreSQL's system catalog has a matching row. Returns false in other databases.
   *
   * @param rows the part of the query after FROM
   */
  boolean isInCatalog(String rows, Object... parameters) {
    Connection connection = borrow();
    return runAndCommit(connection, () -> connection.getMetaData().getDatabaseProductName())
            .equals("PostgreSQL")
        && select("select 1 from " + rows, row -> true, parameters).first().isPresent();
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
    String size = String.join(" + ", lengths);
    long largest =
        select("select max(%s) from %s".formatted(size, table), row -> row.getLong(1))
            .first()
            .orElse(0L);
    if (largest > FETCH_BYTES) {
      throw MigrationErrors.ofSettings(
          "The table %s has a row of %s bytes, but the limit is %s, a sixteenth of the heap. If the row is damaged, repair or delete it. Otherwise, run the migration with a larger heap",
          table, largest, FETCH_BYTES);
    }
    largestRowBytes.accumulateAndGet(largest, Math::max);
  }

  /** Runs a query and streams its rows. The cursor occupies a connection until it is closed. */
  <T> ResultCursor<T> select(String sql, RowReader<T> reader, Object... parameters) {
    Connection connection = borrow();
    ResultSet rows =
        runOrClose(
            connection,
            () -> {
              PreparedStatement statement = connection.prepareStatement(sql);
              statement.setFetchSize(
                  (int) Math.min(FETCH_ROWS, FETCH_BYTES / largestRowBytes.get()));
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
try { return rows.next() ? reader.read(rows) : null; } catch (SQLException e) { throw closeAfterFailure(connection, e); } }

/** Runs the updates in one transaction. */
  void update(Update... updates) {
    Connection connection = borrow();
    executeAndCommit(connection, () -> { for (Update update : updates) {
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
    for (Connection connection = idle.poll(); connection != null; connection = idle.poll()) {
      close(connection);
    }
  }

  private static void bind(PreparedStatement statement, Object[] parameters) throws SQLException {
    for (int i = 0; i < parameters.length; i++) {
      statement.setObject(i + 1, parameters[i]);
    }
  }

  /** Takes an idle connection from the pool, or opens a new connection if there is none. */
  private Connection borrow() {
    Connection known = idle.poll();
    if (known != null) {
      return known;
    }
    try {
      DriverManager.getDriver(address.url());
    } catch (SQLException e) {
      throw MigrationErrors.ofSettings(
          "The class path has no JDBC driver for the database of %s. For PostgreSQL, add org.postgresql:postgresql",
          setting);
    }
    try {
      Properties properties = new Properties();
      address.properties().forEach(properties::setProperty);
      Connection connection = DriverManager.getConnection(address.url(), properties);
      // Outside of a transaction, PostgreSQL's driver loads a whole result at once.
      connection.setAutoCommit(false);
      connection.setNetworkTimeout(Runnable::run, TIMEOUT_MS);
      return connection;
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  /** Runs the call, commits the transaction, and returns the connection to the pool. */
  private <T> T runAndCommit(Connection connection, Call<T> call) {
    return runOrClose(
        connection,
        () -> {
          T result = call.run();
          commitAndRelease(connection);
          return result;
        });
  }

  /** Runs an action without a result, commits the transaction, and returns the connection to the pool. */
private void executeAndCommit(Connection connection, SqlAction action) {
try { action.run(); commitAndRelease(connection); } catch (SQLException e) { throw closeAfterFailure(connection, e); } }

private void commitAndRelease(Connection connection) throws SQLException { connection.commit(); idle.push(connection); }

/** Runs the call, and closes the connection if the database reports an error. */
private <T> T runOrClose(Connection connection, Call<T> call) {
    try {
      return call.run();
    } catch (SQLException e) {
      throw closeAfterFailure(connection, e); } }

/** Closes a connection that must not be reused, and returns the exception to throw. */
private JournalException closeAfterFailure(Connection connection, SQLException cause) { close(connection); return failure(cause); }

  private JournalException failure(SQLException cause) {
    // Prefer the nested exception, because a batch's own message would leak an event's content.
    String reason = Objects.requireNonNullElse(cause.getNextException(), cause).getMessage();
    return new JournalException(
        ErrorCode.EXTERNAL_JOURNAL_FAILED,
        "The database of %s has failed: %s. Fix that, and run the migration again"
            .formatted(setting, reason),
        cause);
  }

  private static void close(Connection connection) {
    try {
      connection.close();
    } catch (SQLException ignored) {
      // The server ends the transaction of a broken connection.
    }
  }
}
