package io.tidemark.internal.log.actor;

import akka.actor.typed.ActorSystem;
import akka.pattern.Patterns;
import akka.persistence.Persistence;
import akka.persistence.SaveSnapshotFailure;
import akka.persistence.SnapshotMetadata;
import akka.persistence.SnapshotProtocol.SaveSnapshot;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.log.LogState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Sends a {@link PartitionLog}'s state directly to the snapshot store after a snapshot has failed,
 * or when the node stops. Akka takes snapshots only after persisting an event, but a full disk has
 * no room for an event per attempt, and no space can be freed until a snapshot succeeds.
 */
final class DirectSnapshotWriter {
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(10);

  private DirectSnapshotWriter() {}

  /**
   * Stores the state as a snapshot. The result fails if the snapshot store reports a failure or
   * does not respond.
   */
  static CompletionStage<Object> save(
      LogState state, String persistenceId, String snapshotPluginId, ActorSystem<?> system) {
    SnapshotMetadata metadata =
        new SnapshotMetadata(persistenceId, state.sequenceNr(), System.currentTimeMillis());
    return ForeignStages.detachInline(
            Patterns.ask(
                Persistence.get(system.classicSystem())
                    .snapshotStoreFor(snapshotPluginId, ConfigFactory.empty()),
                new SaveSnapshot(metadata, state),
                RESPONSE_TIMEOUT))
        .thenCompose(
            response ->
                response instanceof SaveSnapshotFailure failure
                    ? CompletableFuture.failedFuture(failure.cause())
                    : CompletableFuture.completedFuture(response));
  }
}
