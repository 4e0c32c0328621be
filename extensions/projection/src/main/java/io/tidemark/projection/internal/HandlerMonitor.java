package io.tidemark.projection.internal;

import akka.Done;
import akka.japi.Pair;
import akka.projection.ProjectionContext;
import akka.projection.internal.FlowHandlerStrategy;
import akka.projection.internal.GroupedHandlerStrategy;
import akka.projection.internal.HandlerStrategy;
import akka.projection.internal.SingleHandlerStrategy;
import akka.projection.scaladsl.Handler;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.FlowWithContext;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.util.Try;

/**
 * Observes the application's handler during one attempt of a projection: whether it is stuck at an
 * envelope, and whether its last invocation has failed.
 *
 * <p>Akka's {@code StatusObserver} shows neither. It does not say when an invocation begins or when
 * an envelope is skipped, so a handler that never completes would look like an idle handler.
 */
final class HandlerMonitor<E> {
  private @Nullable E inProgress;

  /** Whether the handler has begun its current work since the last check. */
  private boolean isWorkNew;

  private volatile boolean hasFailed;

  /** Returns a strategy for one attempt, which runs the same handler under observation. */
  @SuppressWarnings("unchecked")
  HandlerStrategy observe(HandlerStrategy strategy) {
    if (strategy instanceof FlowHandlerStrategy<?>) {
      var flow =
          ((FlowHandlerStrategy<E>) strategy)
              .flowCtx()
              .<E, ProjectionContext, Done, ProjectionContext, Object>asJava();
      return new FlowHandlerStrategy<>(
          FlowWithContext.fromPairs(observeDemand().via(flow.asFlow())).asScala());
    }
    if (strategy instanceof GroupedHandlerStrategy<?>) {
      var grouped = (GroupedHandlerStrategy<E>) strategy;
      return new GroupedHandlerStrategy<>(
          () -> observe(strategy, grouped.handler(), group -> group.head()),
          grouped.afterEnvelopes(),
          grouped.orAfterDuration());
    }
    var single = (SingleHandlerStrategy<E>) strategy;
    return new SingleHandlerStrategy<>(
        () -> observe(strategy, single.handler(), envelope -> envelope));
  }

  private <T> Handler<T> observe(
      HandlerStrategy origin, Handler<T> handler, Function<T, E> firstEnvelope) {
    // Akka promises a new handler after each restart, but now tells only the observing strategy.
    origin.recreateHandlerOnNextAccess();
    return new Handler<>() {
      @Override
      public Future<Done> process(T input) {
        setInProgress(firstEnvelope.apply(input));
        return Future.fromTry(Try.apply(() -> handler.process(input)))
            .flatMap(result -> result, ExecutionContext.parasitic$.MODULE$)
            .transform(HandlerMonitor.this::recordResult, ExecutionContext.parasitic$.MODULE$);
      }

      @Override
      public Future<Done> start() {
        return handler.start();
      }

      @Override
      public Future<Done> stop() {
        return handler.stop();
      }
    };
  }

  private Try<Done> recordResult(Try<Done> result) {
    hasFailed = result.isFailure();
    setInProgress(null);
    return result;
  }

  /**
   * Returns a stage that counts an envelope as in progress until the handler's flow asks for the
   * next. The flow's output would not do, because a flow may filter envelopes out. An empty marker
   * follows each envelope, and passes only when the flow signals demand.
   */
  private Flow<Pair<E, ProjectionContext>, Pair<E, ProjectionContext>, ?> observeDemand() {
    return Flow.<Pair<E, ProjectionContext>>create()
        .<Optional<Pair<E, ProjectionContext>>>mapConcat(
            it -> List.of(Optional.of(it), Optional.empty()))
        .mapConcat(
            envelopeOrMarker -> {
              setInProgress(envelopeOrMarker.map(Pair::first).orElse(null));
              return envelopeOrMarker.stream().toList();
            });
  }

  /** Returns whether the handler's most recently completed invocation has failed. */
  boolean hasFailed() {
    return hasFailed;
  }

  /** Returns the envelope on which the handler has been working since the previous call, if any. */
  synchronized Optional<E> checkForStall() {
    Optional<E> stalled = Optional.ofNullable(isWorkNew ? null : inProgress);
    isWorkNew = false;
    return stalled;
  }

  private synchronized void setInProgress(@Nullable E envelope) {
    inProgress = envelope;
    isWorkNew = true;
  }
}
