package io.tidemark.entities.internal.handler;

import akka.NotUsed;
import akka.stream.RestartSettings;
import akka.stream.javadsl.RestartSource;
import akka.stream.javadsl.Source;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Keeps the streams of outboxes running by restarting them with exponential backoff. No caller is
 * waiting for these background streams, so each failure is also logged and shown in the cluster's
 * status. The class also validates the names of outboxes.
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
   * or until the stream is stopped on this node.
   */
  public static <T> Source<T, NotUsed> restartWithBackoff(
      String streamName, Supplier<Source<T, ?>> source) {
    return restartWithBackoff(streamName, BACKOFF, source);
  }

  /**
   * Like {@link #restartWithBackoff(String, Supplier)}, but fails if the journal refuses the
   * outbox, for example because it was retired. The whole outbox then leaves its consumer group.
   */
  static <T> Source<T, NotUsed> restartUnlessRefused(
      String streamName, Supplier<Source<T, ?>> source) {
    return restartWithBackoff(
        streamName,
        BACKOFF.withRestartOn(
            failure -> !JournalCommand.RegisterReader.isRefusal(FailureCauses.unwrap(failure))),
        source);
  }

  private static <T> Source<T, NotUsed> restartWithBackoff(
      String streamName, RestartSettings settings, Supplier<Source<T, ?>> source) {
    return Source.<T, NotUsed>fromMaterializer(
            (materializer, attributes) -> {
              BackgroundFailures failures = BackgroundFailures.get(materializer.system());
              return RestartSource.withBackoff(
                      settings,
                      () ->
                          withFailureReporting(
                              streamName,
                              source,
                              failures,
                              FatalFailureMonitor.get(materializer.system())))
                  .watchTermination(
                      (started, ended) -> {
                        ForeignStages.detach(ended)
                            .whenComplete((done, failure) -> failures.clear(streamName));
                        return started;
                      });
            })
        .mapMaterializedValue(it -> NotUsed.getInstance());
  }

  /**
   * Returns one run of the source, whose failure is logged and shown in the cluster's status unless
   * the node is shutting down.
   */
  private static <T> Source<T, ?> withFailureReporting(
      String streamName,
      Supplier<Source<T, ?>> source,
      BackgroundFailures failures,
      FatalFailureMonitor failureMonitor) {
    return Source.lazySource(() -> source.get().mapMaterializedValue(it -> NotUsed.getInstance()))
        .watchTermination(
            (started, ended) ->
                ForeignStages.detach(ended)
                    .whenComplete(
                        (done, failure) -> {
                          if (failure != null
                              && !failureMonitor.isShuttingDown()
                              && !isCausedByShutdown(failure)) {
                            LOG.warn(
                                "{} has failed, and restarts at its offset", streamName, failure);
                            failures.reportBriefly(streamName, failure);
                          }
                        }));
  }

  private static boolean isCausedByShutdown(Throwable failure) {
    return failure instanceof akka.stream.AbruptStageTerminationException
        || (failure instanceof TidemarkException it && it.error() == ErrorCode.CLIENT_CLOSED);
  }

  /** Validates the name of an outbox, which is used in a group ID. */
  public static String requireValidName(String name) {
    if (!name.matches("[\\w.-]{1,100}")) {
      throw new IllegalArgumentException(
          "invalid name '%s'; allowed: 1 to 100 of a-z, A-Z, 0-9, '.', '_', '-'".formatted(name));
    }
    return name;
  }
}
