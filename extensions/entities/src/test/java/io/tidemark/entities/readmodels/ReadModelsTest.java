package io.tidemark.entities.readmodels;

import static io.tidemark.entities.SharedNode.result;
import static org.assertj.core.api.Assertions.assertThat;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.persistence.query.typed.EventEnvelope;
import akka.projection.jdbc.javadsl.JdbcProjection;
import akka.stream.javadsl.Sink;
import io.tidemark.common.IsolationLevel;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.Notebook;
import io.tidemark.entities.readmodels.ReadModels.Closed;
import io.tidemark.entities.readmodels.ReadModels.Commented;
import io.tidemark.entities.readmodels.ReadModels.Deposited;
import io.tidemark.entities.readmodels.ReadModels.TicketEvent;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the four recipes for read models of docs/entities.md, with the settings of that guide. */
@Tag("long")
class ReadModelsTest {
  private static final int ACCOUNTS = 10;
  private static final int TICKETS = 8;

  /** The archive on the first node never finishes storing the last event of the third ticket. */
  private static final int CLOSED_BEFORE_THE_CRASH = 3;

  /** What the guide leaves to the application: its serializers and its kind of database. */
  private static final String APPLICATION_SETTINGS =
      """
      akka.actor.serialization-bindings {
        "io.tidemark.entities.readmodels.ReadModels$Deposited" = jackson-json
        "io.tidemark.entities.readmodels.ReadModels$TicketEvent" = jackson-json
      }
      akka.projection.jdbc.dialect = h2-dialect
      """;

  private final JdbcDataSource database = new JdbcDataSource();
  private final List<String> deposits = new ArrayList<>();
  private final List<String> notified = new CopyOnWriteArrayList<>();
  private final Set<String> archived = ConcurrentHashMap.newKeySet();
  private final Set<String> erasedTooEarly = ConcurrentHashMap.newKeySet();
  private final AtomicInteger closedTickets = new AtomicInteger();

  /** Completes with the ID of the node that runs the readers, when its archive hangs. */
  private final CompletableFuture<Integer> hangingNode = new CompletableFuture<>();

  @Test
  void all_four_recipes_keep_their_guarantees_when_the_node_that_runs_them_is_killed()
      throws Exception {
    database.setURL("jdbc:h2:mem:read-models;DB_CLOSE_DELAY=-1");
    try (TidemarkTestKit kit =
        TidemarkTestKit.threeNodes()
            .withSettings(settingsOfTheGuide() + APPLICATION_SETTINGS)
            .start()) {
      kit.createTopic("deposits", 1);
      createTables(kit.node(1));
      for (int id = 1; id <= 3; id++) {
        startReaders(id, kit.node(id));
      }
      List<String> ticketEvents = writeTickets(kit.node(1));
      int victim = result(hangingNode);
      ActorSystem<Void> survivor = kit.node(victim % 3 + 1);

      // Deposits keep arriving, so the crash comes while the readers have unsaved offsets.
      List<Notebook> accounts = new ArrayList<>();
      for (int i = 0; i < ACCOUNTS; i++) {
        accounts.add(Notebook.of(survivor, "Account|" + i, "", ""));
      }
      await(
          "each reader has handled deposits",
          () -> {
            depositToAll(accounts);
            return !statementLines().isEmpty() && !published(kit).isEmpty() && !notified.isEmpty();
          });
      depositToAll(accounts);
      kit.kill(victim);
      depositToAll(accounts);

      await("the statements", () -> statementLines().containsAll(deposits));
      await("the topic", () -> published(kit).containsAll(deposits));
      await("the notifications", () -> notified.containsAll(deposits));
      await("the archive", () -> archived.containsAll(ticketEvents));
      for (int i = 0; i < TICKETS; i++) {
        String ticket = "Ticket|" + i;
        await("the purge of " + ticket, () -> !result(hasEvents(survivor, ticket)));
      }
      assertThat(statementLines()).containsExactlyInAnyOrderElementsOf(deposits);
      assertThat(published(kit)).hasSameElementsAs(deposits);
      assertThat(notified).hasSameElementsAs(deposits);
      assertThat(erasedTooEarly).isEmpty();
    }
  }

  @Test
  void a_reader_whose_handler_keeps_failing_does_not_repeat_the_events_before_the_failure()
      throws Exception {
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode()
            .withSettings(settingsOfTheGuide() + APPLICATION_SETTINGS)
            .start()) {
      Notebook.of(kit.node(1), "Account|0", "", "")
          .write(new Deposited(1), new Deposited(2), new Deposited(3));
      AtomicInteger failures = new AtomicInteger();

      new EventReader<Deposited>(
              kit.node(1),
              "notifications",
              "Account",
              envelope ->
                  envelope.sequenceNr() == 3 && failures.incrementAndGet() <= 2
                      ? CompletableFuture.failedFuture(new IOException("the mail server is down"))
                      : notifyCustomer(envelope))
          .start();

      await("the last notification", () -> notified.contains("Account|0,3,3"));
      assertThat(notified).containsExactly("Account|0,1,1", "Account|0,2,2", "Account|0,3,3");
    }
  }

  private static String settingsOfTheGuide() throws IOException {
    Matcher block =
        Pattern.compile("```hocon\\R([^`]*jdbc-dispatcher[^`]*)```")
            .matcher(ProjectTree.read("docs/entities.md"));
    assertThat(block.find()).as("the guide shows settings").isTrue();
    return block.group(1);
  }

  private void createTables(ActorSystem<?> system) throws SQLException {
    result(JdbcProjection.createTablesIfNotExists(() -> new Session(database), system));
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      // The table has no key, so a repeated event would add a second row.
      statement.execute(
          "CREATE TABLE statement_lines (account VARCHAR, sequence_nr BIGINT, cents BIGINT)");
    }
  }

  private void startReaders(int id, ActorSystem<?> system) {
    new ReadModels(system, database, this::notifyCustomer, event -> archive(id, system, event))
        .start();
  }

  private CompletionStage<Done> notifyCustomer(EventEnvelope<Deposited> envelope) {
    notified.add(line(envelope.persistenceId(), envelope.sequenceNr(), envelope.event().cents()));
    return CompletableFuture.completedFuture(Done.done());
  }

  /** Stores an event, and notes if its ticket was purged before the archive had finished. */
  private CompletionStage<Done> archive(
      int id, ActorSystem<?> system, EventEnvelope<TicketEvent> envelope) {
    if (envelope.event() instanceof Closed
        && closedTickets.incrementAndGet() == CLOSED_BEFORE_THE_CRASH) {
      hangingNode.complete(id);
      return new CompletableFuture<>();
    }
    return hasEvents(system, envelope.persistenceId())
        .thenApply(
            exists -> {
              if (!exists) {
                erasedTooEarly.add(envelope.persistenceId());
              }
              archived.add(envelope.persistenceId() + "," + envelope.sequenceNr());
              return Done.done();
            });
  }

  private static CompletionStage<Boolean> hasEvents(ActorSystem<?> system, String persistenceId) {
    return JournalQueries.get(system)
        .currentEventsByPersistenceId(persistenceId, 1, Long.MAX_VALUE)
        .runWith(Sink.seq(), system)
        .thenApply(events -> !events.isEmpty());
  }

  private static List<String> writeTickets(ActorSystem<?> system) {
    List<String> events = new ArrayList<>();
    for (int i = 0; i < TICKETS; i++) {
      String ticket = "Ticket|" + i;
      Notebook.of(system, ticket, "", "").write(new Commented("help")).write(new Closed("solved"));
      events.addAll(List.of(ticket + ",1", ticket + ",2"));
    }
    return events;
  }

  /** Persists two deposits to each account, in one atomic write. */
  private void depositToAll(List<Notebook> accounts) {
    long sequenceNr = deposits.size() / ACCOUNTS;
    for (int i = 0; i < ACCOUNTS; i++) {
      accounts.get(i).write(new Deposited(5), new Deposited(7));
      deposits.add(line("Account|" + i, sequenceNr + 1, 5));
      deposits.add(line("Account|" + i, sequenceNr + 2, 7));
    }
  }

  private static String line(String account, long sequenceNr, long cents) {
    return account + "," + sequenceNr + "," + cents;
  }

  private List<String> statementLines() throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("SELECT * FROM statement_lines")) {
      List<String> lines = new ArrayList<>();
      while (rows.next()) {
        lines.add(line(rows.getString(1), rows.getLong(2), rows.getLong(3)));
      }
      return lines;
    }
  }

  private static List<String> published(TidemarkTestKit kit) {
    return kit.read("deposits", Deserializer.string(), IsolationLevel.READ_COMMITTED);
  }

  private static void await(String subject, Callable<Boolean> condition) {
    Awaitility.await(subject)
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .ignoreExceptions()
        .atMost(Duration.ofMinutes(2))
        .until(condition);
  }
}
