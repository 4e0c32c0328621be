package io.tidemark.example.cart;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.cluster.sharding.typed.javadsl.ShardedDaemonProcess;
import akka.japi.Pair;
import akka.persistence.query.typed.EventEnvelope;
import akka.projection.Projection;
import akka.projection.ProjectionBehavior;
import akka.projection.ProjectionId;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.javadsl.Handler;
import akka.projection.javadsl.ProjectionManagement;
import io.tidemark.entities.EventPosition;
import io.tidemark.entities.JournalOffset;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.ReplicatedJournal;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.Machines;
import io.tidemark.projection.TidemarkProjection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Keeps the {@link Popularity} of each item up to date from the carts' events. Both the offsets and
 * the read model are stored in Tidemark. Create one instance on every node.
 */
final class PopularityProjection {
  private static final String NAME = "popularity";
  private static final int INSTANCES = 4;

  private final ActorSystem<?> system;
  private final MachineSet<?, Popularity> items;
  private final List<Pair<Integer, Integer>> ranges;

  PopularityProjection(ActorSystem<?> system) {
    this.system = system;
    this.items = Machines.get(system).init(Popularity.TYPE);
    this.ranges = EventSourcedProvider.sliceRanges(system, JournalQueries.IDENTIFIER, INSTANCES);
    ShardedDaemonProcess.get(system)
        .init(
            ProjectionBehavior.Command.class,
            NAME,
            ranges.size(),
            index -> ProjectionBehavior.create(projectionOf(ranges.get(index))),
            ProjectionBehavior.stopMessage());
  }

  private Projection<EventEnvelope<Cart.Event>> projectionOf(Pair<Integer, Integer> slices) {
    return TidemarkProjection.atLeastOnce(
        idOf(slices),
        EventSourcedProvider.<Cart.Event>eventsBySlices(
            system, JournalQueries.IDENTIFIER, "Cart", slices.first(), slices.second()),
        () -> Handler.fromFunction(this::updatePopularity));
  }

  private static ProjectionId idOf(Pair<Integer, Integer> slices) {
    return ProjectionId.of(NAME, slices.first() + "-" + slices.second());
  }

  private CompletionStage<Done> updatePopularity(EventEnvelope<Cart.Event> envelope) {
    if (!(envelope.event() instanceof Cart.QuantitySet event)) {
      return CompletableFuture.completedFuture(Done.done());
    }
    int difference = event.quantity() - event.previousQuantity();
    EventPosition position = JournalOffset.eventPositionOf(envelope.offset());
    return items.refFor(event.item()).ask(new Popularity.Adjust(difference, position));
  }

  CompletionStage<Long> quantityOf(String item) {
    return items.refFor(item).ask(new Popularity.GetQuantity());
  }

  /**
   * Returns a stage that completes when the read model reflects all events that the cart has
   * persisted so far.
   */
  CompletionStage<Done> awaitEventsOf(String persistenceId, Duration timeout) {
    int slice = JournalQueries.get(system).sliceForPersistenceId(persistenceId);
    ProjectionId instance =
        idOf(ranges.stream().filter(range -> slice <= range.second()).findFirst().orElseThrow());
    return ReplicatedJournal.get(system)
        .awaitProjection(
            persistenceId, instance, ProjectionManagement.get(system)::getOffset, timeout);
  }
}
