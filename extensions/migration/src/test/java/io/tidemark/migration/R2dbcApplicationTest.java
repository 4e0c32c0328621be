// <!-- r2dbc -->
package io.tidemark.migration;

import static io.tidemark.entities.SharedNode.result;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.query.typed.EventEnvelope;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.RetentionCriteria;
import akka.projection.ProjectionBehavior;
import akka.projection.ProjectionId;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.r2dbc.javadsl.R2dbcHandler;
import akka.projection.r2dbc.javadsl.R2dbcProjection;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.entities.JournalQueries;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.migration.JournalMigration.Plugins;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/how-to/journal-migration.md with an application that has retention and a projection.
 */
@Tag("long")
@Tag("share-journal-migration")
class R2dbcApplicationTest {
  private static final Duration WAIT = Duration.ofMinutes(3);
  private static final int ACCOUNTS = 5;

  private static final class Account
      extends EventSourcedBehavior<ActorRef<Integer>, Integer, Integer> {
    Account(int id) {
      super(PersistenceId.of("Account", "" + id));
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<ActorRef<Integer>, Integer, Integer> commandHandler() {
      return (balance, replyTo) -> Effect().persist(1).thenReply(replyTo, now -> now);
    }

    @Override
    public EventHandler<Integer, Integer> eventHandler() {
      return Integer::sum;
    }

    @Override
    public RetentionCriteria retentionCriteria() {
      return RetentionCriteria.snapshotEvery(3, 1).withDeleteEventsOnSnapshot();
    }
  }

  @TempDir private Path directory;
  private Postgres postgres;
  private ActorSystem<Void> system;
  private List<ActorRef<ActorRef<Integer>>> accounts;
  private Process command;
  private int balance;

  @BeforeEach
  void configure() throws IOException {
    postgres = Postgres.start();
    postgres.sql("r2dbc", "create table total as select 0 as cents");
    Files.writeString(
        directory.resolve("node.conf"),
        """
        include required(classpath("tidemark-standalone.conf"))
        include required(classpath("tidemark-journal.conf"))
        akka.loglevel = WARNING
        akka.remote.artery.canonical.port = %s
        tidemark { broker.id = 1, controller.voters = ["127.0.0.1:%1$s"], storage.directory = "%s" }
        """
                .formatted(FreePorts.find(1).get(0), directory.resolve("node"))
            + postgres.settings());
  }

  @AfterEach
  void end() throws IOException {
    Optional.ofNullable(command).ifPresent(it -> it.destroyForcibly().onExit().join());
    stop();
    if (postgres != null) {
      postgres.close();
    }
  }

  @Test
  void balances_and_the_read_model_stay_correct_in_a_migration_from_r2dbc_to_tidemark_and_back()
      throws IOException {
    Path signal = directory.resolve("stopped");
    assertEquals(2, MigrationCommand.run(List.of("r2dbc", "tidemark"), config(""), System.out));
    startOnR2dbc().project("total", Plugins.R2DBC.query()).work(7);
    migrate("r2dbc", "tidemark", "--projections=total", "--until=" + signal);
    awaitOutput("Copying");
    work(1);
    command.destroyForcibly().onExit().join();
    migrate("r2dbc", "tidemark", "--projections=total", "--until=" + signal);
    awaitOutput("Caught up");
    work(3);

    startOnR2dbc().deposit();
    stop();
    Files.createFile(signal);
    awaitOutput("The projections [total] have not handled");
    startOnR2dbc().project("total", Plugins.R2DBC.query()).work(0);
    stop();
    Files.createFile(signal);
    awaitOutput("Done: 5 entities");
    assertEquals(0, command.onExit().join().exitValue());

    start("").project("total-2", JournalQueries.AFTER_MIGRATION).work(2);
    start("").project("total-2", JournalQueries.AFTER_MIGRATION).work(3);
    stop();

    assertEquals(
        0,
        MigrationCommand.run(
            List.of("tidemark", "r2dbc", "--projections=none"), config(""), System.out));
    String guide = ProjectTree.read("docs/how-to/journal-migration.md");
    postgres.sql("r2dbc", guide.split("```sql")[1].split("```")[0]);
    startOnR2dbc().project("totals-3", Plugins.R2DBC.query()).work(2);
  }

  private Config config(String own) {
    return ConfigFactory.load(
        ConfigFactory.parseString(own)
            .withFallback(ConfigFactory.parseFile(directory.resolve("node.conf").toFile())));
  }

  private R2dbcApplicationTest startOnR2dbc() {
    return start(
        """
        akka.actor.provider = local
        # Otherwise a snapshot deletes its own event before the projection has read it.
        akka.persistence.r2dbc.snapshot.only-one-snapshot = false
        akka.persistence.journal.plugin = akka.persistence.r2dbc.journal
        akka.persistence.snapshot-store.plugin = akka.persistence.r2dbc.snapshot
        """);
  }

  private R2dbcApplicationTest start(String settings) {
    stop();
    system = ActorSystem.create(Behaviors.empty(), "bank", config(settings));
    if (settings.isEmpty()) {
      Tidemark.get(system).joinCluster(() -> {});
    }
    accounts =
        IntStream.range(0, ACCOUNTS)
            .mapToObj(it -> system.systemActorOf(new Account(it), "account" + it, Props.empty()))
            .toList();
    return this;
  }

  private void stop() {
    if (system != null) {
      system.terminate();
      result(system.getWhenTerminated());
      system = null;
    }
  }

  private R2dbcApplicationTest project(String name, String query) {
    R2dbcHandler<EventEnvelope<Integer>> handler =
        R2dbcHandler.fromFunction(
            (session, it) ->
                session
                    .updateOne(
                        session.createStatement("update total set cents = cents + " + it.event()))
                    .thenApply(rows -> Done.getInstance()));
    var events = EventSourcedProvider.<Integer>eventsBySlices(system, query, "Account", 0, 1023);
    var projection =
        R2dbcProjection.exactlyOnce(
            ProjectionId.of(name, "0-1023"), Optional.empty(), events, () -> handler, system);
    system.systemActorOf(ProjectionBehavior.create(projection), name, Props.empty());
    return this;
  }

  /** The projection keeps up, since R2DBC's retention does not wait for it. */
  private void work(int deposits) {
    for (int i = 0; i <= deposits; i++) {
      if (i > 0) {
        deposit();
      }
      await()
          .atMost(WAIT)
          .untilAsserted(
              () ->
                  assertEquals(
                      List.of("" + ACCOUNTS * balance),
                      postgres.sql("r2dbc", "select cents from total")));
    }
  }

  private void deposit() {
    balance++;
    for (var account : accounts) {
      assertEquals(
          balance,
          result(
              AskPattern.<ActorRef<Integer>, Integer>ask(
                  account, replyTo -> replyTo, WAIT, system.scheduler())));
    }
  }

  private void migrate(String... arguments) throws IOException {
    List<String> line =
        new ArrayList<>(
            List.of(
                System.getProperty("java.home") + "/bin/java",
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dconfig.file=" + directory.resolve("node.conf"),
                "-cp",
                System.getProperty("java.class.path"),
                MigrationCommand.class.getName()));
    line.addAll(List.of(arguments));
    command =
        new ProcessBuilder(line)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("output").toFile())
            .start();
  }

  private void awaitOutput(String text) throws IOException {
    Path output = directory.resolve("output");
    await().atMost(WAIT).until(() -> !command.isAlive() || Files.readString(output).contains(text));
    assertTrue(Files.readString(output).contains(text), Files.readString(output));
  }
}
// <!-- /r2dbc -->
