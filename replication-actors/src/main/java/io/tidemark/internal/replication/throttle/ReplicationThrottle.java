package io.tidemark.internal.replication.throttle;

import io.tidemark.internal.log.compaction.CompactionSizes;
import java.util.function.IntFunction;
import java.util.function.LongFunction;

/**
 * Bundles a node's limits on background work, mainly on out-of-sync replicas that are catching up
 * (KIP-73), so that enough disk and network capacity remains for in-sync replicas and clients. All
 * replicas of a node share these limits.
 *
 * @param toFollowers limits the bytes per second that the node's leaders send to out-of-sync
 *     followers
 * @param fromLeaders limits the bytes per second that the node's out-of-sync followers receive
 * @param largeLagTurns limits how many followers that are more than 1,000 records behind fetch at
 *     the same time
 * @param smallLagTurns limits how many of the other out-of-sync followers fetch at the same time
 * @param largeRestores limits how many replicas download a large partition's backup at the same
 *     time. The limit is separate so that a hanging object store cannot keep followers from
 *     catching up
 * @param smallRestores limits how many replicas list their backup, or download a small partition's
 *     backup, at the same time
 * @param compaction lets only one replica at a time compact its log
 * @param reassignments limits the bytes per second for replicas that a partition reassignment is
 *     adding. These bytes also count towards {@code fromLeaders}
 * @param retries spaces out the followers' fetch retries, so that they cannot flood a slow broker
 */
public record ReplicationThrottle(
    TokenBucket toFollowers,
    TokenBucket fromLeaders,
    CatchUpScheduler largeLagTurns,
    CatchUpScheduler smallLagTurns,
    CatchUpScheduler largeRestores,
    CatchUpScheduler smallRestores,
    CompactionPermit compaction,
    TokenBucket reassignments,
    FetchRetryPacer retries) {

  /** Returns the limits for a replica that a partition reassignment is adding. */
  public ReplicationThrottle forReassignment() {
    TokenBucket both =
        new TokenBucket(0) {
          @Override
          public void consume(long bytes, long now) {
            fromLeaders.consume(bytes, now);
            reassignments.consume(bytes, now);
          }

          @Override
          public long availableAtNanos(long now) {
            return Math.max(fromLeaders.availableAtNanos(now), reassignments.availableAtNanos(now));
          }
        };
    return new ReplicationThrottle(
        toFollowers,
        both,
        largeLagTurns,
        smallLagTurns,
        largeRestores,
        smallRestores,
        compaction,
        reassignments,
        retries);
  }

  /**
   * The maximum number of replicas that catch up at once. Each can have two fetch responses of 1
   * MiB in transit to the node.
   */
  public static final int MAX_TURNS = 3;

  /**
   * How many nearly caught-up followers may fetch at once. They finish quickly, and after a restart
   * there can be thousands.
   */
  private static final int MAX_SMALL_LAG_TURNS = 16;

  /**
   * The processors needed per replica that catches up: about one for copying, and one that is left
   * for clients.
   */
  private static final int PROCESSORS_PER_TURN = 2;

  /**
   * Creates limits that are not thread-safe. Actors use {@code replica.actor.ThreadSafeThrottle}.
   *
   * @param bytesPerSecond limit in each direction; 0 for none
   * @param processors number of the node's processors
   */
  public static ReplicationThrottle create(long bytesPerSecond, int processors) {
    return create(bytesPerSecond, processors, TokenBucket::new, CatchUpScheduler::new);
  }

  /** Creates the limits with the given factories, which may supply thread-safe implementations. */
  public static ReplicationThrottle create(
      long bytesPerSecond,
      int processors,
      LongFunction<TokenBucket> bucket,
      IntFunction<CatchUpScheduler> scheduler) {
    int maxTurns = Math.max(1, Math.min(MAX_TURNS, processors / PROCESSORS_PER_TURN));
    return new ReplicationThrottle(
        bucket.apply(bytesPerSecond),
        bucket.apply(bytesPerSecond),
        scheduler.apply(maxTurns),
        scheduler.apply(MAX_SMALL_LAG_TURNS),
        scheduler.apply(MAX_TURNS),
        scheduler.apply(MAX_TURNS),
        new CompactionPermit(CompactionSizes.DEFAULT),
        bucket.apply(0),
        new FetchRetryPacer());
  }
}
