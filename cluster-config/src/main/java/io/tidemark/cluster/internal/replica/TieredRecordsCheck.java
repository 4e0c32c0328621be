package io.tidemark.cluster.internal.replica;

import akka.actor.typed.ActorSystem;
import io.tidemark.internal.archive.store.ObjectStore;
import io.tidemark.internal.catalog.BackupCatalog;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.replica.ReplicaStatus;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a node from reporting ready if tiered storage has moved old records off the local disk, but
 * the configured object store has none of them. A rolling deployment with a wrong {@code
 * tidemark.backup.url} then stops at the first node. A store that is merely unreachable passes the
 * check. This class is thread-safe.
 */
final class TieredRecordsCheck {
  private static final String TASK_NAME = "Reading tiered records";

  /** The longest time by which an unreachable store delays readiness. */
  private static final long TIMEOUT_SECONDS = 10;

  /** How many objects to list. One is not enough, because deletion markers may come first. */
  private static final int OBJECTS_TO_LIST = 16;

  private final ActorSystem<?> system;
  private final @Nullable ObjectStore store;
  private CompletableFuture<Boolean> passed = CompletableFuture.completedFuture(false);

  /**
   * Creates a check that has not run yet.
   *
   * @param store the object store, or null if none is configured
   */
  TieredRecordsCheck(ActorSystem<?> system, @Nullable ObjectStore store) {
    this.system = system;
    this.store = store;
  }

  /**
   * Returns whether the check has passed, without blocking. If it has not passed and is not
   * running, this starts it in the background.
   */
  synchronized boolean hasPassed(MetadataImage image, List<ReplicaStatus> replicas) {
    if (passed.isDone() && !passed.join()) {
      List<ReplicaStatus> tieredReplicas =
          replicas.stream().filter(it -> it.archive().localStartOffset() > 0).toList();
      Executor executor =
          tieredReplicas.isEmpty()
              ? Runnable::run
              : system.classicSystem().dispatchers().lookup("tidemark.restore-dispatcher");
      passed =
          CompletableFuture.supplyAsync(() -> check(image, tieredReplicas), executor)
              .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
              .exceptionally(unreachable -> true);
    }
    return passed.getNow(false);
  }

  /**
   * Returns whether the store has tiered records of at least one of these replicas, or the list is
   * empty, and reports a failure otherwise. One matching object proves that this is the right
   * store, whereas requiring all of them would let one lost object stop the whole application.
   */
  private boolean check(MetadataImage image, List<ReplicaStatus> tieredReplicas) {
    BackgroundFailures failures = BackgroundFailures.get(system);
    if (tieredReplicas.isEmpty() || tieredReplicas.stream().anyMatch(it -> isInStore(image, it))) {
      failures.clear(TASK_NAME);
      return true;
    }
    failures.reportBriefly(
        TASK_NAME,
        "the node is not ready, because its store lacks the records of %s below offset %s. Set tidemark.backup.url as it was, or copy the cluster's folder there. To accept the loss, delete those records"
            .formatted(
                image.nameOf(tieredReplicas.get(0).partition()),
                tieredReplicas.get(0).archive().localStartOffset()));
    return false;
  }

  /**
   * Returns whether the store has an object with records that the replica no longer keeps on its
   * disk.
   */
  private boolean isInStore(MetadataImage image, ReplicaStatus replica) {
    if (store == null) {
      return false;
    }
    return new BackupCatalog(store)
            .folder(image.requireClusterId(), replica.partition())
            .list(replica.startOffset() + 1, OBJECTS_TO_LIST)
            .stream()
            .anyMatch(
                it ->
                    !it.isDeletionMarker()
                        && it.firstOffset() < replica.archive().localStartOffset());
  }
}
