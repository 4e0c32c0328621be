package io.tidemark.projection.internal;

import akka.projection.ProjectionId;
import akka.projection.StatusObserver;
import akka.projection.internal.AtLeastOnce;
import akka.projection.internal.GroupedHandlerStrategy;
import akka.projection.internal.HandlerStrategy;
import akka.projection.internal.OffsetStrategy;
import akka.stream.RestartSettings;
import java.time.Duration;
import java.util.Optional;
import scala.Option;
import scala.concurrent.duration.FiniteDuration;

/** What a running instance needs to know about its projection. */
interface ProjectionParts<O, E> {
  ProjectionId projectionId();

  AnySourceProvider<O, E> provider();

  OffsetStrategy offsetStrategy();

  HandlerStrategy handlerStrategy();

  StatusObserver<E> statusObserver();

  /**
   * Returns the backoff that the application has set for this projection, or empty if the settings
   * of Akka Projections apply.
   */
  Optional<RestartSettings> restartBackoff();

  /** Returns for how long the application lets envelopes wait for their group or their offset. */
  default Duration batchingDelay() {
    Option<FiniteDuration> delay = Option.empty();
    if (handlerStrategy() instanceof GroupedHandlerStrategy<?> grouped) {
      delay = grouped.orAfterDuration();
    } else if (offsetStrategy() instanceof AtLeastOnce saving) {
      delay = saving.orAfterDuration();
    }
    return delay.isEmpty() ? Duration.ZERO : Duration.ofNanos(delay.get().toNanos());
  }
}
