package io.tidemark.projection.internal;

import akka.projection.ProjectionId;
import akka.projection.StatusObserver;
import akka.projection.internal.HandlerStrategy;
import akka.projection.internal.OffsetStrategy;
import akka.stream.RestartSettings;
import java.util.Optional;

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
}
