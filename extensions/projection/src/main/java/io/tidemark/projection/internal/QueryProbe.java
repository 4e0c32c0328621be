package io.tidemark.projection.internal;

import akka.actor.typed.ActorSystem;
import akka.persistence.query.Offset;
import akka.projection.ProjectionId;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.projection.QueryObserver;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import scala.Option;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/**
 * Finds out which query a source provider runs, by creating its stream and cancelling it at once.
 *
 * <p>Akka starts a projection's query only after the handler has started, and not at all while the
 * projection is paused. Until then, a purge would not know that a new projection needs the events.
 */
final class QueryProbe implements QueryObserver {
  private static final String PROJECTION_PACKAGE = ProjectionId.class.getPackageName();

  private volatile Optional<Query> attachedQuery = Optional.empty();

  private QueryProbe() {}

  /**
   * Returns the journal query that the source provider runs. The result is empty for any provider
   * other than Akka's providers of events and durable state, because an additional call of such a
   * provider could have side effects.
   */
  static CompletionStage<Optional<Query>> queryOf(
      AnySourceProvider<?, ?> provider, ActorSystem<?> system) {
    String type = provider.original().getClass().getName();
    if (!type.startsWith(PROJECTION_PACKAGE + ".eventsourced.")
        && !type.startsWith(PROJECTION_PACKAGE + ".state.")) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return new QueryProbe().run(provider, system);
  }

  private <O, E> CompletionStage<Optional<Query>> run(
      AnySourceProvider<O, E> provider, ActorSystem<?> system) {
    var source =
        provider
            .withAttribute(this, system.executionContext())
            .source(() -> Future.successful(Option.empty()));
    return ForeignStages.detach(FutureConverters.asJava(source))
        .thenCompose(stream -> ForeignStages.detach(stream.asJava().take(0).run(system)))
        .thenApply(cancelled -> attachedQuery);
  }

  @Override
  public boolean attach(Query query) {
    attachedQuery = Optional.of(query);
    return true;
  }

  /** Returns a stage that never completes, so that the query reads nothing. */
  @Override
  public CompletionStage<Offset> determineStartOffset(
      JournalStores journal,
      Query query,
      Offset requested,
      Function<Offset, CompletionStage<Offset>> resolve) {
    return new CompletableFuture<>();
  }

  @Override
  public void handleEmitted(Offset offset) {}

  @Override
  public void handleAdvanced(Offset offset) {}
}
