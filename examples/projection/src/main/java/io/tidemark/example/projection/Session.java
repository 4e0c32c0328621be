package io.tidemark.example.projection;

import akka.japi.function.Function;
import akka.projection.jdbc.JdbcSession;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * A database transaction in which Akka Projections stores both the handler's changes and the
 * record's offset. Committing them atomically is what applies each transfer exactly once.
 */
final class Session implements JdbcSession {
  private final Connection connection;

  Session(DataSource database) {
    try {
      connection = database.getConnection();
      connection.setAutoCommit(false);
    } catch (SQLException e) {
      throw new IllegalStateException("Could not open a database connection.", e);
    }
  }

  @Override
  public <T> T withConnection(Function<Connection, T> use) throws Exception {
    return use.apply(connection);
  }

  @Override
  public void commit() throws SQLException {
    connection.commit();
  }

  @Override
  public void rollback() throws SQLException {
    connection.rollback();
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
