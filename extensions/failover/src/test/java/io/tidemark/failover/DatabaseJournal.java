package io.tidemark.failover;

import akka.dispatch.Futures;
import akka.persistence.AtomicWrite;
import akka.persistence.PersistentRepr;
import akka.persistence.journal.japi.AsyncWriteJournal;
import com.typesafe.config.Config;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/** A journal that stores events of the type {@code String} in an H2 database that nodes share. */
final class DatabaseJournal extends AsyncWriteJournal {
  private final Connection database;

  DatabaseJournal(Config settings) throws SQLException {
    database = DriverManager.getConnection(settings.getString("url"));
  }

  static void createTable(Connection database) throws SQLException {
    try (Statement statement = database.createStatement()) {
      statement.execute(
          "create table events (id varchar, nr bigint, event varchar, writer varchar, primary key (id, nr))");
    }
  }

  @Override
  public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> writes) {
    List<Optional<Exception>> results = new ArrayList<>();
    try (PreparedStatement insert =
        database.prepareStatement("insert into events values (?, ?, ?, ?)")) {
      for (AtomicWrite write : writes) {
        for (PersistentRepr event : CollectionConverters.asJava(write.payload())) {
          insert.setString(1, event.persistenceId());
          insert.setLong(2, event.sequenceNr());
          insert.setString(3, (String) event.payload());
          insert.setString(4, event.writerUuid());
          insert.executeUpdate();
        }
        results.add(Optional.empty());
      }
      return Futures.successful(results);
    } catch (SQLException e) {
      return Futures.failed(e);
    }
  }

  @Override
  public Future<Void> doAsyncReplayMessages(
      String id, long from, long to, long max, Consumer<PersistentRepr> replay) {
    eventsOf(id).stream()
        .filter(event -> from <= event.sequenceNr() && event.sequenceNr() <= to)
        .limit(max)
        .forEach(replay);
    return Futures.successful(null);
  }

  @Override
  public Future<Long> doAsyncReadHighestSequenceNr(String id, long from) {
    return Futures.successful((long) eventsOf(id).size());
  }

  @Override
  public Future<Void> doAsyncDeleteMessagesTo(String id, long to) {
    return Futures.failed(new UnsupportedOperationException("This journal keeps all events"));
  }

  private List<PersistentRepr> eventsOf(String id) {
    List<PersistentRepr> events = new ArrayList<>();
    try (PreparedStatement query =
        database.prepareStatement(
            "select event, nr, writer from events where id = ? order by nr")) {
      query.setString(1, id);
      ResultSet row = query.executeQuery();
      while (row.next()) {
        events.add(
            PersistentRepr.apply(
                row.getString(1), row.getLong(2), id, "", false, null, row.getString(3)));
      }
      return events;
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
