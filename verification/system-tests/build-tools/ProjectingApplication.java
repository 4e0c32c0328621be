package shop;

import akka.stream.javadsl.Sink;

import akka.actor.typed.ActorSystem;
import akka.persistence.query.Offset;
import akka.projection.eventsourced.EventEnvelope;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import io.tidemark.entities.JournalQueries;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import shop.Application.Deposit;

/** Runs {@link Application}, and then reads its event through a source provider of Projections. */
public final class ProjectingApplication {
  public static void main(String[] args) {
    Application.run(ProjectingApplication::project);
  }

  private static void project(ActorSystem<?> system) {
    var provider =
        EventSourcedProvider.<Deposit>eventsByTag(system, JournalQueries.IDENTIFIER, "deposits");
    var events =
        Application.await(
            provider.source(() -> CompletableFuture.completedFuture(Optional.empty())));
    EventEnvelope<Deposit> first = Application.await(events.runWith(Sink.head(), system));
    System.out.println("Projected: " + first.event());
    System.out.println("Offset: " + provider.extractOffset(first).getClass().getSimpleName());
  }
}
