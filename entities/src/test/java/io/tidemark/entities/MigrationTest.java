package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.jdbc.testkit.javadsl.SchemaUtils;
import akka.persistence.journal.Tagged;
import akka.persistence.query.Offset;
import akka.persistence.query.PersistenceQuery;
import akka.persistence.query.javadsl.CurrentEventsByTagQuery;
import akka.stream.javadsl.Sink;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class MigrationTest {
  private static final String JDBC = "jdbc-journal,jdbc-read-journal,jdbc-snapshot-store";
  private static final int SMALL_ENTITIES = 40;
  private static final List<Object> LONG_HISTORY =
      List.of(IntStream.range(0, 2_500).boxed().toArray());

  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final int port = FreePorts.find(1).get(0);
  @TempDir private Path directory;

  /** An application on the JDBC journal that has the settings of a node, too. */
  private Config config(String url) {
    return ConfigFactory.load(
        ConfigFactory.parseString(
            """
            include required(classpath("tidemark-node.conf"))
            include required(classpath("tidemark-journal.conf"))
            akka.loglevel = WARNING
            akka.remote.artery.canonical.port = %d
            tidemark { broker.id = 1, controller.voters = ["127.0.0.1:%1$d"], storage.directory = "%s" }
            database {
              profile = "slick.jdbc.PostgresProfile$"
              db { url = "%s", user = test, driver = org.postgresql.Driver, numThreads = 4, maxConnections = 4 }
            }
            jdbc-journal.slick = ${database}
            jdbc-read-journal.slick = ${database}
            jdbc-read-journal.journal-sequence-retrieval.query-delay = 20 ms
            jdbc-read-journal.refresh-interval = 50 ms
            jdbc-snapshot-store.slick = ${database}
            """
                .formatted(port, directory.resolve("node"), url)));
  }

  private static void onJdbc(Config config, Consumer<ActorSystem<Void>> work) {
    Config local =
        ConfigFactory.parseString(
            """
            akka.actor.provider = local
            akka.persistence { journal.plugin = jdbc-journal, snapshot-store.plugin = jdbc-snapshot-store }
            """);
    inSystem(local.withFallback(config), work);
  }

  private static void inSystem(Config config, Consumer<ActorSystem<Void>> work) {
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "shop", config);
    try {
      work.accept(system);
    } finally {
      system.terminate();
      result(system.getWhenTerminated());
    }
  }

  private static Notebook notebook(ActorSystem<?> system, String id) {
    return Notebook.of(system, id, "", "");
  }

  private static void fill(ActorSystem<Void> system) {
    result(SchemaUtils.createIfNotExists(system));
    IntStream.range(0, SMALL_ENTITIES)
        .forEach(it -> notebook(system, "small|" + it).write("a" + it));
    notebook(system, "long").write(LONG_HISTORY.toArray());
    notebook(system, "tagged").write("a", new Tagged("b", Set.of("red", "forgotten")), "c");
    notebook(system, "deleted").write("a", "b").save("AB").write("c").delete(2);
    notebook(system, "emptied").write("a", "b").save("AB").delete(2);
  }

  private static void assertHasAll(ActorSystem<Void> system, String query) {
    assertEquals(List.of("a7"), notebook(system, "small|7").recovered());
    assertEquals(LONG_HISTORY, notebook(system, "long").recovered());
    assertEquals(List.of("AB", "c"), notebook(system, "deleted").recovered());
    assertEquals(List.of("AB"), notebook(system, "emptied").recovered());
    var red =
        PersistenceQuery.get(system)
            .getReadJournalFor(CurrentEventsByTagQuery.class, query)
            .currentEventsByTag("red", Offset.noOffset())
            .map(it -> it.event());
    assertEquals(List.of("b"), result(red.runWith(Sink.seq(), system)));
  }

  private int migrate(Config config, String from, String to) {
    return migrate(config, from, to, "red");
  }

  private int migrate(Config config, String from, String to, String tag) {
    printed.reset();
    return MigrationCommand.run(
        from.equals(JDBC)
            ? List.of(from, to, "@" + directory.resolve("ids"), tag)
            : List.of(from, to, tag),
        config,
        new PrintStream(printed, true, UTF_8));
  }

  /** Fails when the bar is drawn for the first time. */
  private static int interruptedMigration(Config config) {
    PrintStream failing =
        new PrintStream(OutputStream.nullOutputStream()) {
          @Override
          public void flush() {
            throw new IllegalStateException("interrupted");
          }
        };
    return MigrationCommand.run(List.of(JDBC, "tidemark", "red"), config, failing);
  }

  @Test
  void an_application_moves_from_postgresql_after_an_interruption_and_back() throws IOException {
    assumeTrue(Postgres.isInstalled(), "it needs Debian's package postgresql");
    try (Postgres postgres = new Postgres("old", "back")) {
      Config old = config(postgres.url("old"));
      Config back = config(postgres.url("back"));
      onJdbc(old, MigrationTest::fill);
      postgres.query(
          "old", "select distinct persistence_id from event_journal", directory.resolve("ids"));
      onJdbc(back, system -> result(SchemaUtils.createIfNotExists(system)));

      assertEquals(1, interruptedMigration(old));
      assertEquals(0, migrate(old, JDBC, "tidemark"), printed::toString);
      assertTrue(
          printed.toString(UTF_8).contains("44 entities, 2544 events and 2 snapshots"),
          printed::toString);
      assertFalse(printed.toString(UTF_8).contains("copied 2544"), printed::toString);
      assertEquals(1, migrate(old, JDBC, "tidemark", "forgotten"), printed::toString);
      assertTrue(
          printed.toString(UTF_8).contains("event 2 without the tags [forgotten]"),
          printed::toString);
      assertEquals(0, migrate(back, "tidemark", JDBC), printed::toString);

      onJdbc(back, system -> assertHasAll(system, "jdbc-read-journal"));
      inSystem(
          old,
          system -> {
            Tidemark.get(system).joinCluster(() -> {});
            assertHasAll(system, JournalQueries.IDENTIFIER);
            result(ReplicatedJournal.get(system).purge("small|3"));
            notebook(system, "small|3").write("another");
          });
      assertEquals(1, migrate(old, JDBC, "tidemark"));
      assertTrue(
          printed.toString(UTF_8).contains("small|3: the target has another event"),
          printed::toString);
    }
  }
}
