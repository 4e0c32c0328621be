package io.tidemark.projection.internal;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.projection.HandlerRecoveryStrategy;
import akka.projection.ProjectionContext;
import akka.projection.ProjectionId;
import akka.projection.RunningProjection;
import akka.projection.StatusObserver;
import akka.projection.StrictRecoveryStrategy;
import akka.projection.internal.ActorHandlerInit;
import akka.projection.internal.AtLeastOnce;
import akka.projection.internal.AtMostOnce;
import akka.projection.internal.FlowHandlerStrategy;
import akka.projection.internal.GroupedHandlerAdapter;
import akka.projection.internal.GroupedHandlerStrategy;
import akka.projection.internal.HandlerAdapter;
import akka.projection.internal.HandlerStrategy;
import akka.projection.internal.NoopStatusObserver$;
import akka.projection.internal.OffsetStrategy;
import akka.projection.internal.SingleHandlerStrategy;
import akka.projection.scaladsl.Handler;
import akka.stream.RestartSettings;
import akka.stream.scaladsl.FlowWithContext;
import akka.stream.scaladsl.Source;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import scala.Function0;
import scala.Option;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.concurrent.duration.FiniteDuration;
import scala.jdk.javaapi.DurationConverters;

/**
 * Describes a projection whose offsets Tidemark stores: its source, its handler and its options.
 *
 * <p>Akka has one interface for each of the four kinds of projection, in Java and in Scala. They
 * differ only in the options that they offer, so this class implements all eight, and each factory
 * returns it as the interface that fits.
 */
public record ProjectionDefinition<O, E>(
    ProjectionId projectionId,
    AnySourceProvider<O, E> provider,
    OffsetStrategy offsetStrategy,
    HandlerStrategy handlerStrategy,
    StatusObserver<E> statusObserver,
    Optional<RestartSettings> restartBackoff)
    implements ProjectionParts<O, E>,
        akka.projection.javadsl.AtLeastOnceProjection<O, E>,
        akka.projection.javadsl.AtLeastOnceFlowProjection<O, E>,
        akka.projection.javadsl.AtMostOnceProjection<O, E>,
        akka.projection.javadsl.GroupedProjection<O, E>,
        akka.projection.scaladsl.AtLeastOnceProjection<O, E>,
        akka.projection.scaladsl.AtLeastOnceFlowProjection<O, E>,
        akka.projection.scaladsl.AtMostOnceProjection<O, E>,
        akka.projection.scaladsl.GroupedProjection<O, E> {

  private static final AtLeastOnce DEFAULT_AT_LEAST_ONCE =
      new AtLeastOnce(Option.empty(), Option.empty(), Option.empty());

  public static <O, E> ProjectionDefinition<O, E> atLeastOnce(
      ProjectionId id, AnySourceProvider<O, E> provider, Function0<Handler<E>> handler) {
    return of(id, provider, DEFAULT_AT_LEAST_ONCE, new SingleHandlerStrategy<>(handler));
  }

  public static <O, E> ProjectionDefinition<O, E> groupedWithin(
      ProjectionId id, AnySourceProvider<O, E> provider, Function0<Handler<Seq<E>>> handler) {
    AtLeastOnce afterEachGroup = new AtLeastOnce(Option.apply(1), Option.empty(), Option.empty());
    return of(
        id,
        provider,
        afterEachGroup,
        new GroupedHandlerStrategy<>(handler, Option.empty(), Option.empty()));
  }

  public static <O, E> ProjectionDefinition<O, E> atLeastOnceFlow(
      ProjectionId id,
      AnySourceProvider<O, E> provider,
      FlowWithContext<E, ProjectionContext, Done, ProjectionContext, ?> handler) {
    return of(id, provider, DEFAULT_AT_LEAST_ONCE, new FlowHandlerStrategy<>(handler));
  }

  public static <O, E> ProjectionDefinition<O, E> atMostOnce(
      ProjectionId id, AnySourceProvider<O, E> provider, Function0<Handler<E>> handler) {
    return of(id, provider, new AtMostOnce(Option.empty()), new SingleHandlerStrategy<>(handler));
  }

  public static <E> Handler<E> adapt(akka.projection.javadsl.Handler<E> handler) {
    return HandlerAdapter.apply(handler);
  }

  public static <E> Handler<Seq<E>> adaptGrouped(akka.projection.javadsl.Handler<List<E>> handler) {
    return new GroupedHandlerAdapter<>(handler);
  }

  /**
   * Throws an explanatory exception if {@code tidemark-entities} is not on the class path. If an
   * actor discovered the missing class later, Akka would exit the JVM.
   */
  public static void requireJournal() {
    try {
      Class.forName(
          "io.tidemark.entities.ReplicatedJournal",
          false,
          ProjectionDefinition.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          "TidemarkProjection stores its offsets in the replicated journal, which is not on the class path. Add the dependency tidemark-entities",
          e);
    }
  }

  @SuppressWarnings("unchecked")
  private static <O, E> ProjectionDefinition<O, E> of(
      ProjectionId id,
      AnySourceProvider<O, E> provider,
      OffsetStrategy offsetStrategy,
      HandlerStrategy handler) {
    requireJournal();
    StatusObserver<E> noopObserver = (StatusObserver<E>) NoopStatusObserver$.MODULE$;
    return new ProjectionDefinition<>(
        id, provider, offsetStrategy, handler, noopObserver, Optional.empty());
  }

  @Override
  public RunningProjection run(ActorSystem<?> system) {
    ProjectionInstance<O, E> instance = new ProjectionInstance<>(system, this);
    instance.start();
    return instance;
  }

  /** Returns the stream without restarts, for Akka's {@code ProjectionTestKit}. */
  @Override
  public Source<Done, Future<Done>> mappedSource(ActorSystem<?> system) {
    return new ProjectionInstance<>(system, this).newAttempt();
  }

  @Override
  public <T> Option<ActorHandlerInit<T>> actorHandlerInit() {
    return handlerStrategy.actorHandlerInit();
  }

  @Override
  public ProjectionDefinition<O, E> withStatusObserver(StatusObserver<E> observer) {
    return new ProjectionDefinition<>(
        projectionId, provider, offsetStrategy, handlerStrategy, observer, restartBackoff);
  }

  @Override
  public ProjectionDefinition<O, E> withRestartBackoff(
      Duration minBackoff, Duration maxBackoff, double randomFactor) {
    return withRestartSettings(RestartSettings.create(minBackoff, maxBackoff, randomFactor));
  }

  @Override
  public ProjectionDefinition<O, E> withRestartBackoff(
      Duration minBackoff, Duration maxBackoff, double randomFactor, int maxRestarts) {
    return withRestartSettings(
        RestartSettings.create(minBackoff, maxBackoff, randomFactor)
            .withMaxRestarts(maxRestarts, minBackoff));
  }

  @Override
  public ProjectionDefinition<O, E> withRestartBackoff(
      FiniteDuration minBackoff, FiniteDuration maxBackoff, double randomFactor) {
    return withRestartSettings(RestartSettings.apply(minBackoff, maxBackoff, randomFactor));
  }

  @Override
  public ProjectionDefinition<O, E> withRestartBackoff(
      FiniteDuration minBackoff, FiniteDuration maxBackoff, double randomFactor, int maxRestarts) {
    return withRestartSettings(
        RestartSettings.apply(minBackoff, maxBackoff, randomFactor)
            .withMaxRestarts(maxRestarts, minBackoff));
  }

  @Override
  public ProjectionDefinition<O, E> withSaveOffset(int afterEnvelopes, Duration afterDuration) {
    return withSaveOffset(afterEnvelopes, DurationConverters.toScala(afterDuration));
  }

  @Override
  public ProjectionDefinition<O, E> withSaveOffset(
      int afterEnvelopes, FiniteDuration afterDuration) {
    Option<HandlerRecoveryStrategy> recovery = ((AtLeastOnce) offsetStrategy).recoveryStrategy();
    return withStrategies(
        new AtLeastOnce(Option.apply(afterEnvelopes), Option.apply(afterDuration), recovery),
        handlerStrategy);
  }

  @Override
  public ProjectionDefinition<O, E> withGroup(int afterEnvelopes, Duration afterDuration) {
    return withGroup(afterEnvelopes, DurationConverters.toScala(afterDuration));
  }

  @Override
  public ProjectionDefinition<O, E> withGroup(int afterEnvelopes, FiniteDuration afterDuration) {
    GroupedHandlerStrategy<?> grouped = (GroupedHandlerStrategy<?>) handlerStrategy;
    return withStrategies(
        offsetStrategy,
        new GroupedHandlerStrategy<>(
            grouped.handlerFactory(), Option.apply(afterEnvelopes), Option.apply(afterDuration)));
  }

  @Override
  public ProjectionDefinition<O, E> withRecoveryStrategy(HandlerRecoveryStrategy recovery) {
    AtLeastOnce old = (AtLeastOnce) offsetStrategy;
    return withStrategies(
        new AtLeastOnce(old.afterEnvelopes(), old.orAfterDuration(), Option.apply(recovery)),
        handlerStrategy);
  }

  @Override
  public ProjectionDefinition<O, E> withRecoveryStrategy(StrictRecoveryStrategy recovery) {
    return withStrategies(new AtMostOnce(Option.apply(recovery)), handlerStrategy);
  }

  private ProjectionDefinition<O, E> withStrategies(
      OffsetStrategy offsetStrategy, HandlerStrategy handler) {
    return new ProjectionDefinition<>(
        projectionId, provider, offsetStrategy, handler, statusObserver, restartBackoff);
  }

  private ProjectionDefinition<O, E> withRestartSettings(RestartSettings backoff) {
    return new ProjectionDefinition<>(
        projectionId,
        provider,
        offsetStrategy,
        handlerStrategy,
        statusObserver,
        Optional.of(backoff));
  }
}
