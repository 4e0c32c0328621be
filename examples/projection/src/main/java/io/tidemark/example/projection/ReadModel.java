package io.tidemark.example.projection;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.TreeMap;
import javax.sql.DataSource;

/**
 * Reads and updates the table of balances. Each row also names the node that updated it last, which
 * makes a failover visible in the output.
 */
final class ReadModel {
  private static final String CREATE =
      "CREATE TABLE IF NOT EXISTS balances"
          + " (account VARCHAR(255) PRIMARY KEY, cents BIGINT, transfers BIGINT, node INT)";

  private static final String ADD =
      "MERGE INTO balances USING (VALUES (CAST(? AS VARCHAR(255)), CAST(? AS BIGINT), CAST(? AS INT)))"
          + " AS more (account, cents, node) ON balances.account = more.account"
          + " WHEN MATCHED THEN UPDATE SET cents = balances.cents + more.cents,"
          + " transfers = balances.transfers + 1, node = more.node"
          + " WHEN NOT MATCHED THEN INSERT VALUES (more.account, more.cents, 1, more.node)";

  private static final String SELECT_ALL = "SELECT account, cents, transfers, node FROM balances";

  private ReadModel() {}

  static void create(DataSource database) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(CREATE);
    }
  }

  /** Applies a transfer. This is not idempotent, so it must run in the projection's transaction. */
  static void add(Connection connection, Transfer transfer, int node) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(ADD)) {
      statement.setString(1, transfer.account());
      statement.setLong(2, transfer.cents());
      statement.setInt(3, node);
      statement.executeUpdate();
    }
  }

  static Map<String, Balance> balances(DataSource database) throws SQLException {
    return rows(database, row -> new Balance(row.getLong("cents"), row.getLong("transfers")));
  }

  /** Returns, for each account, the ID of the node that applied its latest transfer. */
  static Map<String, Integer> nodes(DataSource database) throws SQLException {
    return rows(database, row -> row.getInt("node"));
  }

  private interface RowMapper<T> {
    T map(ResultSet row) throws SQLException;
  }

  private static <T> Map<String, T> rows(DataSource database, RowMapper<T> mapper)
      throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(SELECT_ALL)) {
      Map<String, T> found = new TreeMap<>();
      while (rows.next()) {
        found.put(rows.getString("account"), mapper.map(rows));
      }
      return found;
    }
  }
}
