package io.tidemark.entities.internal.outbox;

import akka.NotUsed;
import akka.actor.ClassicActorSystemProvider;
import akka.stream.RestartSettings;
import akka.stream.javadsl.RestartSource;
import akka.stream.javadsl.Source;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps the streams of outboxes running by restarting them with exponential backoff. No caller is
 * waiting for these background streams, so each failure is also logged and shown in the cluster's
 * status.
 */
public final class ReaderRestarter {
  private static final Logger LOG = EscapingLogger.of(ReaderRestarter.class);
  private static final RestartSettings BACKOFF =
      RestartSettings.create(Duration.ofMillis(200), Duration.ofSeconds(10), 0.2)
          .withMaxRestarts(Integer.MAX_VALUE, Duration.ofSeconds(30))
          .withLogSettings(RestartSettings.createLogSettings(akka.event.Logging.DebugLevel()));

  private ReaderRestarter() {}

  /**
   * Returns a source that restarts indefinitely. The cluster's status shows a failure for a minute,
   * unless the node is shutting down.
   */
  public static <T> Source<T, NotUsed> restartWithBackoff(
      ClassicActorSystemProvider system, String streamName, Supplier<Source<T, NotUsed>> source) {
    return RestartSource.withBackoff(
        BACKOFF,
        () ->
            Source.lazySource(source::get)
                .mapMaterializedValue(started -> NotUsed.getInstance())
                .watchTermination(
                    (started, ended) ->
                        ForeignStages.detach(ended)
                            .whenComplete((done, failure) -> report(system, streamName, failure))));
  }

  private static void report(
      ClassicActorSystemProvider system, String streamName, @Nullable Throwable failure) {
    if (failure != null
        && !FatalFailureMonitor.get(system).isShuttingDown()
        && !isCausedByShutdown(FailureCauses.unwrap(failure))) {
      LOG.warn("{} has failed, and restarts at its offset", streamName, failure);
      BackgroundFailures.get(system).reportBriefly(streamName, failure);
    }
  }

  private static boolean isCausedByShutdown(Throwable failure) {
    return failure instanceof akka.stream.AbruptStageTerminationException
        || (failure instanceof TidemarkException it && it.error() == ErrorCode.CLIENT_CLOSED);
  }
}
