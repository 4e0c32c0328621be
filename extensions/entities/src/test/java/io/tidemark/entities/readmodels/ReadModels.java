package io.tidemark.entities.readmodels;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import akka.projection.Projection;
import akka.projection.ProjectionBehavior;
import akka.projection.ProjectionId;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.javadsl.Handler;
import akka.projection.javadsl.SourceProvider;
import akka.projection.jdbc.javadsl.JdbcHandler;
import akka.projection.jdbc.javadsl.JdbcProjection;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.ReplicatedJournal;
import io.tidemark.serialization.Serializer;
import java.sql.PreparedStatement;
import java.util.concurrent.CompletionStage;
import javax.sql.DataSource;

/** The read models of docs/entities.md, which {@link ReadModelsTest} runs. */
final class ReadModels {
  record Deposited(long cents) {}

  sealed interface TicketEvent {}

  record Commented(String text) implements TicketEvent {}

  record Closed(String resolution) implements TicketEvent {}

  /** A service outside the cluster that tells customers about their deposits. */
  interface Notifier {
    CompletionStage<Done> notifyCustomer(EventEnvelope<Deposited> envelope);
  }

  /** A store outside the cluster. It ignores an event that it already has. */
  interface Archive {
    CompletionStage<Done> store(EventEnvelope<TicketEvent> envelope);
  }

  private final ActorSystem<?> system;
  private final DataSource database;
  private final Notifier notifier;
  private final Archive archive;

  ReadModels(ActorSystem<?> system, DataSource database, Notifier notifier, Archive archive) {
    this.system = system;
    this.database = database;
    this.notifier = notifier;
    this.archive = archive;
  }

  void start() {
    runAsSingleton(statementsProjection());
    runAsSingleton(publishingProjection());
    new EventReader<Deposited>(system, "notifications", "Account", notifier::notifyCustomer)
        .start();
    new EventReader<TicketEvent>(system, "archive", "Ticket", this::archiveAndErase).start();
  }

  private SourceProvider<Offset, EventEnvelope<Deposited>> deposits() {
    return EventSourcedProvider.eventsBySlices(
        system, JournalQueries.IDENTIFIER, "Account", 0, 1023);
  }

  private Projection<EventEnvelope<Deposited>> statementsProjection() {
    return JdbcProjection.exactlyOnce(
        ProjectionId.of("statements", "0-1023"),
        deposits(),
        () -> new Session(database),
        StatementHandler::new,
        system);
  }

  private static final class StatementHandler
      extends JdbcHandler<EventEnvelope<Deposited>, Session> {
    @Override
    public void process(Session session, EventEnvelope<Deposited> envelope) throws Exception {
      String sql = "INSERT INTO statement_lines (account, sequence_nr, cents) VALUES (?, ?, ?)";
      session.withConnection(
          connection -> {
            try (PreparedStatement insert = connection.prepareStatement(sql)) {
              insert.setString(1, envelope.persistenceId());
              insert.setLong(2, envelope.sequenceNr());
              insert.setLong(3, envelope.event().cents());
              return insert.executeUpdate();
            }
          });
    }
  }

  private void runAsSingleton(Projection<?> projection) {
    ClusterSingleton.get(system)
        .init(
            SingletonActor.of(ProjectionBehavior.create(projection), projection.projectionId().id())
                .withStopMessage(ProjectionBehavior.stopMessage()));
  }

  private Projection<EventEnvelope<Deposited>> publishingProjection() {
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(
                Tidemark.get(system).client(), Serializer.string(), Serializer.string()));
    return JdbcProjection.atLeastOnceAsync(
        ProjectionId.of("publish-deposits", "0-1023"),
        deposits(),
        () -> new Session(database),
        () -> Handler.fromFunction(envelope -> publish(producer, envelope)),
        system);
  }

  private CompletionStage<Done> publish(
      Producer<String, String> producer, EventEnvelope<Deposited> envelope) {
    String account = envelope.persistenceId();
    String value = account + "," + envelope.sequenceNr() + "," + envelope.event().cents();
    return producer
        .send(new ProducerRecord<>("deposits", account, value))
        .thenApply(metadata -> Done.done());
  }

  private CompletionStage<Done> archiveAndErase(EventEnvelope<TicketEvent> envelope) {
    CompletionStage<Done> archived = archive.store(envelope);
    if (envelope.event() instanceof Closed) {
      return archived.thenCompose(
          done -> ReplicatedJournal.get(system).purge(envelope.persistenceId()));
    }
    return archived;
  }
}
