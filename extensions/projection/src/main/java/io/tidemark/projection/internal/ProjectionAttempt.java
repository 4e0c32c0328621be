package io.tidemark.projection.internal;

import static io.tidemark.entities.internal.outbox.SerialHandlerInvoker.HANDLER_TIME_LIMIT;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.event.Logging;
import akka.event.LoggingAdapter;
import akka.projection.ProjectionId;
import akka.projection.RunningProjection;
import akka.projection.internal.AtMostOnce;
import akka.projection.internal.InternalProjectionState;
import akka.projection.internal.ProjectionSettings;
import akka.stream.Attributes;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.dispatch.FailureCauses;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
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
 *
 * <p>Akka saves no offset for an event that a source provider or a flow has filtered out. From
 * outside, such an event looks like one that the stream still holds, so its offset is never saved
 * on suspicion. After a long silence, the attempt is reported as stalled in both cases.
 */
final class ProjectionAttempt<O, E> extends InternalProjectionState<O, E> {
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  private final ActorSystem<?> system;
  private final ProjectionParts<O, E> projection;
  private final InstanceOffsets offsets;
  private final OffsetWriter writer;
  private final FailureReporter<E> reporter;
  private Duration silence = Duration.ZERO;

  ProjectionAttempt(
      ActorSystem<?> system,
      ProjectionParts<O, E> projection,
      InstanceOffsets offsets,
      OffsetWriter writer,
      FailureReporter<E> reporter) {
    super(
        projection.projectionId(),
        projection
            .provider()
            .mapSource(
                source -> {
                  // Akka asks for the source once the handler has started.
                  reporter.setStarting(false);
                  return source
                      .asJava()
                      .addAttributes(Attributes.apply(writer))
                      .map(
                          element -> {
                            writer.requireTrackedSource(
                                projection.provider().extractOffset(element));
                            return element;
                          })
                      .asScala();
                },
                system.executionContext()),
        projection.offsetStrategy(),
        projection.handlerStrategy(),
        reporter,
        ProjectionSettings.apply(system));
    this.system = system;
    this.projection = projection;
    this.offsets = offsets;
    this.writer = writer;
    this.reporter = reporter;
  }

  /** Reports a stream that has had work for too long without finishing any of it. */
  synchronized void checkProgress() {
    boolean isWaiting = reporter.isBusy() || writer.awaitsOffset();
    silence = reporter.takeProgress() || !isWaiting ? Duration.ZERO : silence.plus(CHECK_INTERVAL);
    if (silence.compareTo(HANDLER_TIME_LIMIT.plus(projection.batchingDelay())) > 0) {
      reporter.reportStall();
    }
  }

  /** Completes the stream after the elements in progress, and ends the handler's retries. */
  void stop() {
    killSwitch().shutdown();
    writer.close();
    // An abort would keep an event from the handler although its offset has already been saved.
    if (!(projection.offsetStrategy() instanceof AtMostOnce)) {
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
                instance ->
                    instance.isPaused()
                        ? CompletableFuture.completedFuture(true)
                        : Services.of(Node.of(system))
                            .whenSideEffectsAllowed()
                            .thenCompose(released -> writer.open()))
            .thenApply(
                isPaused -> {
                  reporter.setStarting(!isPaused);
                  return isPaused;
                }));
  }

  @Override
  @SuppressWarnings("unchecked")
  public Future<Option<O>> readOffsets() {
    return Future.successful((Option<O>) OptionConverters.toScala(writer.providerOffset()));
  }

  @Override
  public Future<Done> saveOffset(ProjectionId projectionId, O offset) {
    // With retryAndSkip, Akka takes the abort for the last failed retry, and skips the event.
    if (abort().isCompleted() && reporter.hasFailed()) {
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
