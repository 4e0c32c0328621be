package io.tidemark.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.cluster.internal.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** A PostgreSQL server from Debian's package, on the loopback address, in a temporary directory. */
final class Postgres implements AutoCloseable {
  private static final Path VERSIONS = Path.of("/usr/lib/postgresql");

  private final int port = FreePorts.find(1).get(0);
  private final Path directory = Files.createTempDirectory("tidemark-postgres");
  private final String data = directory.resolve("data").toString();

  private Postgres() throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    run("initdb", "--no-sync", "-A", "trust", "-U", "test", "-D", data);
    String options = "-F -h 127.0.0.1 -p %s -k %s".formatted(port, directory);
    run("pg_ctl", "-w", "-D", data, "-l", data + "/log", "-o", options, "start");
    create("jdbc", "/schema/postgres/postgres-create-schema.sql");
    create("r2dbc", "/r2dbc-schema.sql");
  }

  /** Skips the test without Debian's package, which .ci/run installs. */
  static Postgres start() throws IOException {
    assumeTrue(Files.isDirectory(VERSIONS), "it needs Debian's package postgresql");
    return new Postgres();
  }

  private void create(String database, String schema) throws IOException {
    sql("postgres", "create database " + database);
    try (var in = Postgres.class.getResourceAsStream(schema)) {
      sql(database, new String(in.readAllBytes(), UTF_8).replace("CONCURRENTLY", ""));
    }
  }

  /** For the JDBC and the R2DBC plugin, each with the database of its name. */
  String settings() {
    String slick =
        """
        .slick {
          profile = "slick.jdbc.PostgresProfile$"
          db { url = "%s", user = test, driver = org.postgresql.Driver }
          db { numThreads = 2, maxConnections = 2, minConnections = 1 }
        }
        """
            .formatted(url("jdbc"));
    return String.join(
            slick,
            "jdbc-journal",
            "jdbc-read-journal",
            "jdbc-snapshot-store",
            "jdbc-durable-state-store",
            "")
        + """
        jdbc-read-journal { refresh-interval = 50 ms, journal-sequence-retrieval { query-delay = 50 ms, max-tries = 2, ask-timeout = 60 s } }
        jdbc-durable-state-store { refreshInterval = 50 ms, durable-state-sequence-retrieval { query-delay = 50 ms, max-tries = 2, ask-timeout = 60 s } }
        akka.persistence.r2dbc.query.refresh-interval = 200 ms
        akka.persistence.r2dbc.connection-factory {
          host = 127.0.0.1, port = %s, database = r2dbc, user = test
          initial-size = 1, max-size = 4, connect-timeout = 60 s, acquire-timeout = 60 s
        }
        json = ${akka.persistence.r2dbc} {
          connection-factory.url = "r2dbc:postgresql://test:p%%40ss@127.0.0.1:%<s/r2dbc?sslMode=disable"
          schema = own, state.custom-table.Cart = carts, state.payload-column-type = JSONB
          journal.payload-column-type = JSONB, snapshot.payload-column-type = JSONB
        }
        # Newer versions of the plugin read the schema from each plugin's own block.
        tenant = ${akka.persistence.r2dbc} {
          #<!-- akka -->
          schema = tenant
          # <!-- /akka -->
          journal.schema = tenant, query.schema = tenant, snapshot.schema = tenant, state.schema = tenant
        }
        akka.persistence.journal-plugin-fallback.circuit-breaker.call-timeout = 60 s
        """
            .formatted(port);
  }

  private String url(String database) {
    return "jdbc:postgresql://127.0.0.1:%s/%s".formatted(port, database);
  }

  /** Returns the first column of each row. */
  List<String> sql(String database, String sql) {
    try (Connection connection = DriverManager.getConnection(url(database), "test", "");
        var statement = connection.createStatement()) {
      List<String> rows = new ArrayList<>();
      ResultSet found = statement.execute(sql) ? statement.getResultSet() : null;
      while (found != null && found.next()) {
        rows.add(found.getString(1));
      }
      return rows;
    } catch (SQLException e) {
      throw new IllegalStateException(sql, e);
    }
  }

  void empty(String database) {
    sql(database, "truncate event_journal, snapshot, durable_state cascade");
  }

  private String run(String program, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    if (System.getProperty("user.name").equals("root")) {
      // PostgreSQL refuses to run as root.
      command.addAll(List.of("runuser", "-u", "postgres", "--"));
    }
    try (Stream<Path> versions = Files.list(VERSIONS)) {
      command.add(
          versions
              .max(Comparator.naturalOrder())
              .orElseThrow()
              .resolve("bin/" + program)
              .toString());
    }
    command.addAll(List.of(arguments));
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.onExit().join().exitValue(), output);
    return output;
  }

  @Override
  public void close() throws IOException {
    run("pg_ctl", "-D", data, "-m", "immediate", "stop");
    try (Stream<Path> files = Files.walk(directory)) {
      files.sorted(Comparator.reverseOrder()).forEach(it -> it.toFile().delete());
    }
  }
}
