package io.tidemark.internal.log.actor;

import akka.actor.typed.ActorSystem;
import akka.pattern.Patterns;
import akka.persistence.Persistence;
import akka.persistence.SaveSnapshotFailure;
import akka.persistence.SnapshotMetadata;
import akka.persistence.SnapshotProtocol.SaveSnapshot;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.log.LogState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Retries a snapshot after Akka has failed to store it. Akka itself retries only with the next
 * event, and a full disk cannot store an event for each attempt.
 */
final class SnapshotRetry {
  private static final Duration ANSWER = Duration.ofMinutes(10);

  private SnapshotRetry() {}

  static CompletionStage<Object> save(
      LogState state, String persistenceId, String snapshotStore, ActorSystem<?> system) {
    SnapshotMetadata metadata =
        new SnapshotMetadata(persistenceId, state.sequenceNr(), System.currentTimeMillis());
    return Patterns.ask(
            Persistence.get(system.classicSystem())
                .snapshotStoreFor(snapshotStore, ConfigFactory.empty()),
            new SaveSnapshot(metadata, state),
            ANSWER)
        .thenCompose(
            answer ->
                answer instanceof SaveSnapshotFailure failure
                    ? CompletableFuture.failedFuture(failure.cause())
                    : CompletableFuture.completedFuture(answer));
  }
}
