package io.tidemark.projection.internal;

import akka.Done;
import akka.NotUsed;
import akka.japi.Pair;
import akka.projection.ProjectionContext;
import akka.projection.internal.FlowHandlerStrategy;
import akka.projection.internal.GroupedHandlerStrategy;
import akka.projection.internal.HandlerStrategy;
import akka.projection.internal.SingleHandlerStrategy;
import akka.projection.scaladsl.Handler;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.FlowWithContext;
import akka.stream.javadsl.Source;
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
 *
 * <p>Akka saves no offset for an envelope that a flow has filtered out, so the projection would lag
 * and finally expire. Only the completion of a flow proves that it is no longer working on an
 * envelope. If nothing has come out for a while, the attempt therefore <em>drains</em> the flow by
 * completing its input, and then saves the offset of the last envelope.
 */
final class HandlerMonitor<E> {
  private final FailureReporter<E> reporter;
  private @Nullable E inProgress;

  /** Whether the handler has begun its current work since the last check. */
  private boolean isWorkNew;

  /** The last envelope that has entered the flow, unless it has come out. */
  private @Nullable Pair<E, ProjectionContext> lastInFlow;

  /** Whether an envelope was in the flow at the last check, and nothing has come out since. */
  private boolean isFlowSilent;

  private boolean isStarting;
  private boolean isDraining;
  private volatile boolean hasFailed;

  HandlerMonitor(FailureReporter<E> reporter) {
    this.reporter = reporter;
  }

  /** Returns a strategy for one attempt, which runs the same handler under observation. */
  @SuppressWarnings("unchecked")
  HandlerStrategy observe(HandlerStrategy strategy) {
    if (strategy instanceof FlowHandlerStrategy<?>) {
      var flow =
          ((FlowHandlerStrategy<E>) strategy)
              .flowCtx()
              .<E, ProjectionContext, Done, ProjectionContext, Object>asJava();
      var observed =
          observeDemand()
              .via(flow.asFlow())
              .map(this::recordOutput)
              .concatLazy(Source.lazySource(this::resultOfDrain));
      return new FlowHandlerStrategy<>(FlowWithContext.fromPairs(observed).asScala());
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
        setStarting(true);
        return handler
            .start()
            .transform(
                result -> {
                  setStarting(false);
                  return result;
                },
                ExecutionContext.parasitic$.MODULE$);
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
              envelopeOrMarker.ifPresent(this::recordInput);
              return envelopeOrMarker.stream().toList();
            });
  }

  private synchronized void recordInput(Pair<E, ProjectionContext> input) {
    lastInFlow = input;
  }

  private synchronized Pair<Done, ProjectionContext> recordOutput(
      Pair<Done, ProjectionContext> output) {
    isFlowSilent = false;
    if (lastInFlow != null && lastInFlow.second().equals(output.second())) {
      lastInFlow = null;
    }
    return output;
  }

  /** Returns a result for the last envelope if the drained flow has filtered it out. */
  private synchronized Source<Pair<Done, ProjectionContext>, NotUsed> resultOfDrain() {
    return isDraining && lastInFlow != null
        ? Source.single(Pair.create(Done.done(), lastInFlow.second()))
        : Source.empty();
  }

  /**
   * Returns whether the flow must be drained, because it has emitted nothing since the last call.
   */
  synchronized boolean checkForSilentFlow() {
    isDraining |= isFlowSilent && inProgress == null;
    isFlowSilent = lastInFlow != null;
    return isDraining;
  }

  synchronized boolean isDraining() {
    return isDraining;
  }

  /** Returns whether the handler's most recently completed invocation has failed. */
  boolean hasFailed() {
    return hasFailed;
  }

  /** Reports the handler if it has been starting, or at one envelope, since the previous call. */
  synchronized void checkForStall() {
    if (isDraining && lastInFlow != null) {
      reporter.reportStall(lastInFlow.first());
    } else if (!isWorkNew && inProgress != null) {
      reporter.reportStall(inProgress);
    } else if (!isWorkNew && isStarting) {
      reporter.reportStalledStart();
    }
    isWorkNew = false;
  }

  private synchronized void setStarting(boolean starting) {
    isStarting = starting;
    isWorkNew = true;
    if (!starting) {
      reporter.clearStalledStart();
    }
  }

  private synchronized void setInProgress(@Nullable E envelope) {
    inProgress = envelope;
    isWorkNew = true;
  }
}
