package io.tidemark.recipes;

import akka.Done;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Releases the distributed locks that this process holds or waits for during Akka's coordinated
 * shutdown, so that other nodes need not wait for them to expire. This class is thread-safe.
 */
final class OpenLockClaims {
  /**
   * Bounds the wait for the releases, which cannot succeed if the whole cluster is shutting down.
   * The claims then expire by themselves.
   */
  private static final long RELEASE_TIMEOUT_SECONDS = 3;

  private final Set<FencedLock> claims = ConcurrentHashMap.newKeySet();
  private volatile boolean isClosed;

  /** Tracks a claim until it is released, and releases it at once if the shutdown has begun. */
  void add(FencedLock lock) {
    claims.add(lock);
    lock.released.whenComplete((done, failure) -> claims.remove(lock));
    if (isClosed) {
      lock.release();
    }
  }

  /** Releases all claims, and completes when that is done, has failed or has timed out. */
  CompletionStage<Done> close() {
    isClosed = true;
    return CompletableFuture.allOf(
            claims.stream()
                .map(lock -> lock.endClaim().toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .orTimeout(RELEASE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .handle((all, failure) -> Done.done());
  }
}
