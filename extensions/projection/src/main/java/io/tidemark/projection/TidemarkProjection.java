package io.tidemark.projection;

import akka.Done;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import akka.projection.ProjectionContext;
import akka.projection.ProjectionId;
import akka.projection.javadsl.AtLeastOnceFlowProjection;
import akka.projection.javadsl.AtLeastOnceProjection;
import akka.projection.javadsl.AtMostOnceProjection;
import akka.projection.javadsl.GroupedProjection;
import akka.projection.javadsl.Handler;
import akka.projection.javadsl.SourceProvider;
import akka.stream.javadsl.FlowWithContext;
import io.tidemark.cluster.internal.hosting.Readers;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.entities.internal.projection.ProjectionOffsets;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.readers.Registration.Status;
import io.tidemark.projection.internal.AnySourceProvider;
import io.tidemark.projection.internal.ProjectionDefinition;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Creates Akka Projections that store their offsets in Tidemark's replicated journal, and so need
 * no database. It has the same factories as {@code CassandraProjection}. For Scala, use {@link
 * io.tidemark.projection.scaladsl.TidemarkProjection}.
 *
 * <pre>{@code
 * TidemarkProjection.atLeastOnce(
 *     ProjectionId.of("popularity", tag),
 *     EventSourcedProvider.eventsByTag(system, JournalQueries.IDENTIFIER, tag),
 *     () -> new PopularityHandler(repository));
 * }</pre>
 *
 * <p>Run the result with {@code ProjectionBehavior}, in an actor system that has a Tidemark node.
 * The factories throw an {@link IllegalStateException} if {@code tidemark-entities} is not on the
 * class path. {@code ProjectionManagement} can read and change the offset, and pause an instance.
 *
 * <p>A projection that reads the replicated journal by slices stores its offsets by name and
 * partition, so its number of instances can change, if {@code tidemark.resized-projections} lists
 * it. Each range of slices must consist of whole partitions. Any other projection stores one offset
 * for each tag or {@code ProjectionId}.
 *
 * <p>An instance is refused while another instance with the same offsets runs. If that instance
 * does not answer, it is deposed, and can no longer save its progress. In a restored cluster, no
 * handler starts until an operator has confirmed the restore.
 */
@ApiMayChange
public final class TidemarkProjection {
  private TidemarkProjection() {}

  /**
   * Creates a projection that saves the offset after the handler has processed an envelope, by
   * default after 100 envelopes or 500 ms. After a restart, the handler receives the envelopes
   * since the last saved offset again, so it must be idempotent.
   *
   * @param handler creates a handler each time the projection starts or restarts
   */
  public static <O, E> AtLeastOnceProjection<O, E> atLeastOnce(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      Supplier<Handler<E>> handler) {
    return ProjectionDefinition.atLeastOnce(
        projectionId, adapt(sourceProvider), () -> ProjectionDefinition.adapt(handler.get()));
  }

  /**
   * Creates a projection that passes groups of envelopes to the handler, by default up to 20 or
   * those of 500 ms, and saves the offset after each group. After a restart, the handler may
   * receive envelopes again.
   *
   * @param handler creates a handler each time the projection starts or restarts
   */
  public static <O, E> GroupedProjection<O, E> groupedWithin(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      Supplier<Handler<List<E>>> handler) {
    return ProjectionDefinition.groupedWithin(
        projectionId,
        adapt(sourceProvider),
        () -> ProjectionDefinition.adaptGrouped(handler.get()));
  }

  /**
   * Creates a projection whose handler is a flow, and which saves offsets like {@link
   * #atLeastOnce}.
   *
   * @param handler emits {@code Done} for each processed envelope. It must not reorder envelopes,
   *     because a saved offset covers all earlier ones
   */
  public static <O, E> AtLeastOnceFlowProjection<O, E> atLeastOnceFlow(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> handler) {
    return ProjectionDefinition.atLeastOnceFlow(
        projectionId, adapt(sourceProvider), handler.asScala());
  }

  /**
   * Creates a projection that saves each envelope's offset before it calls the handler. No envelope
   * is processed twice, but the envelope that is in progress during a failure is lost.
   *
   * @param handler creates a handler each time the projection starts or restarts
   */
  public static <O, E> AtMostOnceProjection<O, E> atMostOnce(
      ProjectionId projectionId,
      SourceProvider<O, E> sourceProvider,
      Supplier<Handler<E>> handler) {
    return ProjectionDefinition.atMostOnce(
        projectionId, adapt(sourceProvider), () -> ProjectionDefinition.adapt(handler.get()));
  }

  /**
   * Retires a projection that you no longer need, so that compaction no longer waits for it and the
   * cluster's status no longer lists it. The name cannot be used again: an instance that still
   * runs, or that returns with a rollback, fails without handling further events.
   *
   * @param name the name in the projection's {@code ProjectionId}s. An unknown name has no effect
   * @return a stage that fails with a {@code JournalException} if the journal is unavailable, in
   *     which case you can call this method again
   */
  public static CompletionStage<Done> remove(ClassicActorSystemProvider system, String name) {
    ProjectionDefinition.requireJournal();
    ActorSystem<?> typed = Adapter.toTyped(system.classicSystem());
    // The read waits until the node has the metadata that lists the journals.
    return ApplicationDispatcher.pool(typed)
        .deliver(
            ProjectionOffsets.get(typed)
                .call(store -> store.read(new ProjectionRecordId.Migrated(name)))
                .thenCompose(
                    hasMetadata ->
                        new Readers(Node.of(typed)).setProjectionStatus(name, Status.RETIRED))
                .thenApply(isKnown -> Done.done()));
  }

  private static <O, E> AnySourceProvider<O, E> adapt(SourceProvider<O, E> provider) {
    if ((Object) provider instanceof TidemarkSourceProvider<?, ?> topic) {
      return AnySourceProvider.ofJava(provider, Optional.of(topic.partition()));
    }
    return AnySourceProvider.ofJava(provider, Optional.empty());
  }
}
