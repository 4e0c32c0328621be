package shop;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.persistence.query.Offset;
import akka.projection.ProjectionBehavior;
import akka.projection.ProjectionId;
import akka.projection.eventsourced.EventEnvelope;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.javadsl.Handler;
import akka.projection.javadsl.ProjectionManagement;
import io.tidemark.entities.JournalQueries;
import io.tidemark.projection.TidemarkProjection;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import shop.Application.Deposit;

/** Runs {@link Application}, and then a projection that stores its offset in Tidemark. */
public final class ProjectingApplication {
  public static void main(String[] args) {
    Application.run(ProjectingApplication::project);
  }

  private static void project(ActorSystem<?> system) {
    ProjectionId id = ProjectionId.of("totals", "deposits");
    CompletableFuture<Deposit> handled = new CompletableFuture<>();
    Handler<EventEnvelope<Deposit>> handler =
        Handler.fromFunction(
            envelope -> {
              handled.complete(envelope.event());
              return CompletableFuture.completedFuture(Done.getInstance());
            });
    var events =
        EventSourcedProvider.<Deposit>eventsByTag(system, JournalQueries.IDENTIFIER, "deposits");
    var projection = TidemarkProjection.atLeastOnce(id, events, () -> handler);
    system.systemActorOf(ProjectionBehavior.create(projection), "totals", Props.empty());
    System.out.println("Projected: " + Application.await(handled));

    // TestedVersionsTest ends this process if the offset is never stored.
    Optional<Offset> stored = Optional.empty();
    while (stored.isEmpty()) {
      LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
      stored = Application.await(ProjectionManagement.get(system).<Offset>getOffset(id));
    }
    System.out.println("Stored: " + stored.get().getClass().getSimpleName());
  }
}
