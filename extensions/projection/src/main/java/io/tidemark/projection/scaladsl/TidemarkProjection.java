package io.tidemark.projection.scaladsl;

import akka.Done;
import akka.actor.ClassicActorSystemProvider;
import akka.annotation.ApiMayChange;
import akka.projection.ProjectionContext;
import akka.projection.ProjectionId;
import akka.projection.scaladsl.AtLeastOnceFlowProjection;
import akka.projection.scaladsl.AtLeastOnceProjection;
import akka.projection.scaladsl.AtMostOnceProjection;
import akka.projection.scaladsl.GroupedProjection;
import akka.projection.scaladsl.Handler;
import akka.projection.scaladsl.SourceProvider;
import akka.stream.scaladsl.FlowWithContext;
import io.tidemark.projection.TidemarkSourceProvider;
import io.tidemark.projection.internal.AnySourceProvider;
import io.tidemark.projection.internal.ProjectionDefinition;
import java.util.Optional;
import scala.Function0;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/**
 * Creates Akka Projections that store their offsets in Tidemark's replicated journal, from the
 * source providers and handlers of Akka's Scala API. {@link
 * io.tidemark.projection.TidemarkProjection} describes the guarantees.
 *
 * <pre>{@code
 * TidemarkProjection.atLeastOnce(
 *   ProjectionId("popularity", tag),
 *   EventSourcedProvider.eventsByTag[Cart.Event](system, JournalQueries.IDENTIFIER, tag),
 *   handler = () => new PopularityHandler(repository))
 * }</pre>
 */
@ApiMayChange
public final class TidemarkProjection {
  private TidemarkProjection() {}

  /**
   * Creates a projection that saves the offset after the handler has processed an envelope, so the
   * handler must be idempotent.
   */
  public static <O, E> AtLeastOnceProjection<O, E> atLeastOnce(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      Function0<Handler<E>> handler) {
    return ProjectionDefinition.atLeastOnce(projectionId, adapt(sourceProvider), handler);
  }

  /**
   * Creates a projection that passes groups of envelopes to the handler, and saves the offset after
   * each group.
   */
  public static <O, E> GroupedProjection<O, E> groupedWithin(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      Function0<Handler<Seq<E>>> handler) {
    return ProjectionDefinition.groupedWithin(projectionId, adapt(sourceProvider), handler);
  }

  /** Creates a projection whose handler is a flow, which must not reorder the envelopes. */
  public static <O, E> AtLeastOnceFlowProjection<O, E> atLeastOnceFlow(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> handler) {
    return ProjectionDefinition.atLeastOnceFlow(projectionId, adapt(sourceProvider), handler);
  }

  /** Creates a projection that saves each envelope's offset before it calls the handler. */
  public static <O, E> AtMostOnceProjection<O, E> atMostOnce(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      Function0<Handler<E>> handler) {
    return ProjectionDefinition.atMostOnce(projectionId, adapt(sourceProvider), handler);
  }

  /**
   * Retires a projection that you no longer need, as {@link
   * io.tidemark.projection.TidemarkProjection#remove} does.
   */
  public static Future<Done> remove(ClassicActorSystemProvider system, String name) {
    return FutureConverters.asScala(io.tidemark.projection.TidemarkProjection.remove(system, name));
  }

  private static <O, E> AnySourceProvider<O, E> adapt(SourceProvider<O, E> provider) {
    if ((Object) provider instanceof TidemarkSourceProvider<?, ?> topic) {
      return AnySourceProvider.ofScala(provider, Optional.of(topic.partition()));
    }
    return AnySourceProvider.ofScala(provider, Optional.empty());
  }
}
