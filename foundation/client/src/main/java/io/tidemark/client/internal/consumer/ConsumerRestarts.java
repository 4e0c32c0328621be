package io.tidemark.client.internal.consumer;

import akka.Done;
import akka.NotUsed;
import akka.event.Logging;
import akka.stream.KillSwitches;
import akka.stream.RestartSettings;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.RestartSource;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.LoggerNames;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.serialization.SerializationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Implements {@code Consumer.restartOnFailures}: it restarts a failed consumer stream with a
 * backoff, and forwards stop and shutdown requests to whichever consumer is current. This class is
 * thread-safe.
 *
 * <p>Invariant: the stream always completes after a stop. Normally the running consumer completes
 * it. During a backoff, or if the consumer fails while stopping, a kill switch does.
 *
 * @param <C> the type of the materialized value through which a running consumer is stopped
 */
public final class ConsumerRestarts<C> {
  private static final Logger LOG = EscapingLogger.of(LoggerNames.CONSUMER);

  private final Consumer<C> shutdown;
  private final SharedKillSwitch killSwitch = KillSwitches.shared("consumer-restarts");
  private final CompletableFuture<Done> streamEnded = new CompletableFuture<>();

  /**
   * The latest consumer; null before the first. After a failure it may still be leaving its group.
   */
  private @Nullable C current;

  private boolean isRunning;
  private boolean isStopped;

  private ConsumerRestarts(Consumer<C> shutdown) {
    this.shutdown = shutdown;
  }

  /**
   * Returns a source that runs the consumer's stream, and runs a new one after each failure.
   *
   * @param shutdown makes a failed consumer leave its group
   */
  public static <T, C> Source<T, CompletionStage<ConsumerRestarts<C>>> source(
      RestartSettings settings, Supplier<Source<T, C>> consumer, Consumer<C> shutdown) {
    return Source.<T, ConsumerRestarts<C>>fromMaterializer(
            (materializer, attributes) ->
                new ConsumerRestarts<>(shutdown).restartingSource(settings, consumer))
        .mapMaterializedValue(ForeignStages::detach);
  }

  private <T> Source<T, ConsumerRestarts<C>> restartingSource(
      RestartSettings settings, Supplier<Source<T, C>> consumer) {
    return RestartSource.onFailuresWithBackoff(
            withoutWarning(settings),
            () ->
                consumer
                    .get()
                    .watchTermination(
                        (control, termination) ->
                            handleConsumerStarted(control, ForeignStages.detach(termination))))
        .via(killSwitch.flow())
        .watchTermination(
            (notUsed, termination) -> {
              ForeignStages.detach(termination)
                  .whenComplete((done, failure) -> streamEnded.complete(Done.getInstance()));
              return this;
            });
  }

  /**
   * Lowers Akka's restart warning to the debug level, because it has a long stack trace even for a
   * bad record. {@link #logFailure} logs the failure instead.
   */
  private static RestartSettings withoutWarning(RestartSettings settings) {
    RestartSettings.LogSettings log = settings.logSettings();
    return log.logLevel() == Logging.WarningLevel()
        ? settings.withLogSettings(log.withLogLevel(Logging.DebugLevel()))
        : settings;
  }

  private static void logFailure(Throwable thrown) {
    Throwable failure = FailureCauses.unwrap(thrown);
    if (failure instanceof SerializationException badRecord) {
      LOG.warn(
          "Within restartOnFailures, a consumer has failed at a bad record of topic {}",
          badRecord.topic());
    } else {
      LOG.warn("Within restartOnFailures, a consumer has failed", failure);
    }
  }

  private synchronized NotUsed handleConsumerStarted(
      C consumer, CompletionStage<Done> termination) {
    current = consumer;
    isRunning = true;
    termination.whenComplete(
        (done, failure) -> {
          if (failure != null) {
            logFailure(failure);
            handleConsumerFailed(consumer);
          }
        });
    return NotUsed.getInstance();
  }

  private synchronized void handleConsumerFailed(C consumer) {
    // A consumer that was stopped does not leave its group by itself.
    shutdown.accept(consumer);
    if (current == consumer) {
      isRunning = false;
      if (isStopped) {
        killSwitch.shutdown();
      }
    }
  }

  /** Prevents further restarts, and stops the current consumer with the given action. */
  public synchronized CompletionStage<Done> stop(Function<C, CompletionStage<Done>> stopAction) {
    isStopped = true;
    if (!isRunning) {
      killSwitch.shutdown();
    }
    return applyToCurrent(stopAction);
  }

  /**
   * Applies an action to the latest consumer, or completes immediately if no consumer has started
   * yet.
   */
  public synchronized CompletionStage<Done> applyToCurrent(
      Function<C, CompletionStage<Done>> action) {
    return current == null
        ? CompletableFuture.completedFuture(Done.getInstance())
        : action.apply(current);
  }

  public CompletionStage<Done> streamEnded() {
    return streamEnded;
  }
}
