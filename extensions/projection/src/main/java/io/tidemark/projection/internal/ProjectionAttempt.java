package io.tidemark.projection.internal;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.event.Logging;
import akka.event.LoggingAdapter;
import akka.projection.ProjectionId;
import akka.projection.RunningProjection;
import akka.projection.StatusObserver;
import akka.projection.internal.AtMostOnce;
import akka.projection.internal.InternalProjectionState;
import akka.projection.internal.ProjectionSettings;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.dispatch.FailureCauses;
import java.util.concurrent.CompletionStage;
import scala.Option;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.concurrent.Promise;
import scala.jdk.javaapi.OptionConverters;

/**
 * Runs a projection's stream once, until it fails or is stopped. Akka's base class calls the
 * handler and decides when to save an offset, and this class supplies the storage.
 *
 * <p>Each attempt has its own {@link OffsetWriter}, so that a late save of a failed attempt is
 * rejected like that of any other deposed instance.
 */
final class ProjectionAttempt<O, E> extends InternalProjectionState<O, E> {
  private final ActorSystem<?> system;
  private final InstanceOffsets offsets;
  private final OffsetWriter writer;
  private final HandlerMonitor<E> monitor;
  private final boolean isAtMostOnce;

  ProjectionAttempt(
      ActorSystem<?> system,
      ProjectionParts<O, E> projection,
      InstanceOffsets offsets,
      OffsetWriter writer,
      HandlerMonitor<E> monitor,
      StatusObserver<E> observer) {
    super(
        projection.projectionId(),
        projection.provider().withAttribute(writer, system.executionContext()),
        projection.offsetStrategy(),
        monitor.observe(projection.handlerStrategy()),
        observer,
        ProjectionSettings.apply(system));
    this.system = system;
    this.offsets = offsets;
    this.writer = writer;
    this.monitor = monitor;
    this.isAtMostOnce = projection.offsetStrategy() instanceof AtMostOnce;
    writer.backgroundFailure().thenAccept(failure -> killSwitch().abort(failure));
  }

  /** Reports a stuck handler, and drains a flow that may have filtered its last envelope out. */
  void checkHandler() {
    monitor.checkForStall();
    if (monitor.checkForSilentFlow()) {
      killSwitch().shutdown();
    }
  }

  boolean isDraining() {
    return monitor.isDraining();
  }

  /** Completes the stream after the elements in progress, and ends the handler's retries. */
  void stop() {
    killSwitch().shutdown();
    writer.close();
    // An abort would keep an event from the handler although its offset has already been saved.
    if (!isAtMostOnce) {
      abort().tryFailure(RunningProjection.AbortProjectionException$.MODULE$);
    }
  }

  /**
   * Returns whether the instance is paused and, if it is not, takes over its stored offset. Akka
   * calls this method before it starts the handler. In a restored cluster, it completes only when
   * an operator has confirmed the restore, so that a copy of production sends no mail.
   */
  @Override
  public Future<Object> readPaused() {
    return toScala(
        offsets
            .read(offsets.id)
            .thenCompose(
                instance -> {
                  if (instance.isPaused()) {
                    return offsets
                        .store
                        .call(it -> it.registerStart(offsets.id))
                        .thenApply(listed -> true);
                  }
                  return Services.of(Node.of(system))
                      .whenSideEffectsAllowed()
                      .thenCompose(released -> writer.open());
                })
            .thenApply(isPaused -> isPaused));
  }

  @Override
  @SuppressWarnings("unchecked")
  public Future<Option<O>> readOffsets() {
    return Future.successful((Option<O>) OptionConverters.toScala(writer.startOffset()));
  }

  @Override
  public Future<Done> saveOffset(ProjectionId projectionId, O offset) {
    // With retryAndSkip, Akka takes the abort for the last failed retry, and skips the event.
    if (abort().isCompleted() && monitor.hasFailed()) {
      return abort().future();
    }
    return toScala(writer.save(offset).thenApply(saved -> Done.getInstance()));
  }

  @Override
  public LoggingAdapter logger() {
    return Logging.getLogger(system.classicSystem(), ProjectionAttempt.class);
  }

  @Override
  public ActorSystem<?> system() {
    return system;
  }

  @Override
  public ExecutionContext executionContext() {
    return system.executionContext();
  }

  /** Converts a stage, without the {@code CompletionException} around its failure. */
  static <T> Future<T> toScala(CompletionStage<T> stage) {
    Promise<T> promise = Promise.apply();
    stage.whenComplete(
        (result, failure) -> {
          if (failure == null) {
            promise.success(result);
          } else {
            promise.failure(FailureCauses.unwrap(failure));
          }
        });
    return promise.future();
  }
}
