package io.tidemark.projection.internal;

import static io.tidemark.projection.internal.ProjectionAttempt.toScala;

import akka.Done;
import akka.NotUsed;
import akka.actor.Cancellable;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import akka.japi.pf.PFBuilder;
import akka.projection.RunningProjection;
import akka.projection.RunningProjectionManagement;
import akka.projection.internal.ManagementState;
import akka.projection.internal.ProjectionSettings;
import akka.stream.KillSwitches;
import akka.stream.RestartSettings;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.RestartSource;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.ClientShutdown;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import scala.Option;
import scala.concurrent.Future;
import scala.concurrent.Promise;
import scala.jdk.javaapi.OptionConverters;

/**
 * A running instance of a projection. It restarts the projection's stream with a backoff after each
 * failure, and carries out the requests of {@code ProjectionManagement}. This class is thread-safe.
 *
 * <p>To change the offset or the pause flag, Akka stops this instance, calls the setter, and then
 * runs a new instance.
 *
 * <p>An instance also stops early in Akka's coordinated shutdown. Its handler would otherwise fail
 * at closed producers and state machines, and a recovery strategy could skip those events.
 */
final class ProjectionInstance<O, E> implements RunningProjection, RunningProjectionManagement<O> {
  private final ActorSystem<?> system;
  private final ProjectionParts<O, E> projection;
  private final InstanceOffsets offsets;
  private final FailureReporter<E> reporter;
  private final SharedKillSwitch restartKillSwitch = KillSwitches.shared("restarts");

  private @Nullable ProjectionAttempt<O, E> attempt;
  private CompletableFuture<Done> attemptEnded = CompletableFuture.completedFuture(Done.done());
  private @Nullable Cancellable shutdownTask;
  private boolean isStopped;

  /** Lives for as long as this instance runs, so that its successors can ask whether it does. */
  private @Nullable ActorRef<Done> presence;

  ProjectionInstance(ActorSystem<?> system, ProjectionParts<O, E> projection) {
    this.system = system;
    this.projection = projection;
    this.offsets = new InstanceOffsets(system, projection.projectionId(), projection.provider());
    this.reporter =
        new FailureReporter<>(projection, BackgroundFailures.get(system), offsets.id.describe());
  }

  synchronized void start() {
    presence =
        system.systemActorOf(
            Behaviors.receiveMessage(stop -> Behaviors.stopped()),
            "tidemark-projection-" + UUID.randomUUID(),
            Props.empty());
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    shutdownTask =
        shutdown.addCancellableTask(
            CoordinatedShutdown.PhaseServiceRequestsDone(),
            "tidemark-projection",
            this::stopForShutdown);
    // The task's phase may already have passed.
    isStopped = shutdown.getShutdownReason().isPresent();
    RestartSettings backoff =
        projection
            .restartBackoff()
            .orElseGet(() -> ProjectionSettings.apply(system).restartBackoff());
    ForeignStages.detach(
            RestartSource.onFailuresWithBackoff(backoff, this::attemptUnlessStopped)
                .via(restartKillSwitch.flow())
                .run(system))
        .whenComplete((done, failure) -> stopPresence());
  }

  private synchronized void stopPresence() {
    if (presence != null) {
      presence.tell(Done.done());
      presence = null;
    }
  }

  private synchronized Source<Done, ?> attemptUnlessStopped() {
    if (isStopped) {
      return Source.empty();
    }
    return newAttempt()
        .asJava()
        .recoverWithRetries(
            1,
            new PFBuilder<Throwable, akka.stream.Graph<akka.stream.SourceShape<Done>, NotUsed>>()
                .match(RunningProjection.AbortProjectionException$.class, abort -> Source.empty())
                .build());
  }

  /** Returns the stream of one attempt, which must be materialized once. */
  synchronized akka.stream.scaladsl.Source<Done, Future<Done>> newAttempt() {
    String actorPath =
        presence == null ? "" : presence.path().toStringWithAddress(system.address());
    OffsetWriter writer =
        new OffsetWriter(offsets, new OffsetOwnership(system, offsets, actorPath));
    var started = new ProjectionAttempt<>(system, projection, offsets, writer, reporter);
    attempt = started;
    akka.stream.scaladsl.Source<Done, Future<Done>> stream;
    try {
      stream = started.mappedSource();
    } catch (RuntimeException failure) {
      // The application's handler factory has thrown, which Akka would not report or retry.
      reporter.failed(projection.projectionId(), failure);
      stream =
          akka.stream.scaladsl.Source.<Done>failed(failure)
              .mapMaterializedValue(notUsed -> Promise.<Done>failed(failure).future());
    }
    CompletableFuture<Done> ended = new CompletableFuture<>();
    attemptEnded = ended;
    return stream.mapMaterializedValue(
        termination -> {
          Runnable check = started::checkProgress;
          Cancellable stallChecks =
              system
                  .scheduler()
                  .scheduleWithFixedDelay(
                      ProjectionAttempt.CHECK_INTERVAL,
                      ProjectionAttempt.CHECK_INTERVAL,
                      FatalFailureMonitor.get(system).failNodeOnError(check),
                      system.executionContext());
          termination.onComplete(
              result -> {
                stallChecks.cancel();
                writer.close();
                boolean hasFailed =
                    result.isFailure()
                        && !(result.failed().get()
                            instanceof RunningProjection.AbortProjectionException$);
                return hasFailed
                    ? ended.completeExceptionally(result.failed().get())
                    : ended.complete(Done.done());
              },
              system.executionContext());
          return termination;
        });
  }

  /**
   * Stops the instance. The future completes when the stream has ended and has saved its last
   * offset. It does not wait for the backoff after a failure, because that is when an operator
   * needs to change the offset. If the stream had already failed, so does the future, which is how
   * Akka's {@code ProjectionTestKit} learns of the failure.
   */
  @Override
  public Future<Done> stop() {
    return toScala(stopStream());
  }

  /** Stops the instance, but waits no longer for its handler than for a consumer's stream. */
  private CompletionStage<Done> stopForShutdown() {
    return stopStream()
        .exceptionally(failure -> Done.done())
        .completeOnTimeout(Done.done(), ClientShutdown.DRAIN_TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  private synchronized CompletableFuture<Done> stopStream() {
    isStopped = true;
    // A handler that blocks the stop must not keep the successor from starting.
    stopPresence();
    if (attempt != null) {
      attempt.stop();
    }
    return attemptEnded.whenComplete(
        (done, failure) -> {
          // Not before, because a handler that blocks the stop must stay in the status.
          reporter.close();
          restartKillSwitch.shutdown();
          Optional.ofNullable(shutdownTask).ifPresent(Cancellable::cancel);
        });
  }

  @Override
  @SuppressWarnings("unchecked")
  public Future<Option<O>> getOffset() {
    return toScala(
        offsets
            .read(offsets.id)
            .thenCompose(offsets::readOffset)
            .thenApply(offset -> (Option<O>) OptionConverters.toScala(offset)));
  }

  @Override
  public Future<Done> setOffset(Option<O> offset) {
    Optional<Object> requested = OptionConverters.toJava(offset).map(Object.class::cast);
    return toScala(offsets.replaceOffset(requested).thenApply(replaced -> Done.done()));
  }

  @Override
  public Future<Option<ManagementState>> getManagementState() {
    return toScala(
        offsets
            .read(offsets.id)
            .thenApply(instance -> Option.apply(new ManagementState(instance.isPaused()))));
  }

  @Override
  public Future<Done> setPaused(boolean paused) {
    return toScala(offsets.takeOver(old -> old.withPaused(paused)).thenApply(it -> Done.done()));
  }
}
