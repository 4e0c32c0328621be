package io.tidemark.internal.broker.actor;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.broker.access.LeadershipWait;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.actor.LocalReplicas;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.text.EscapingLogger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Holds back the requests of Tidemark's producers and followers for a partition that this broker is
 * about to lead, as {@link LeadershipWait} decides. The first write to a new leader needs both
 * kinds of request, and would otherwise wait for the backoff of whichever arrived too early. To the
 * replica, a held request looks like one that the network has delayed. This class is thread-safe.
 *
 * <p>Invariants: each request is passed on exactly once, and a partition's produce requests keep
 * their order. The number and the size of the held requests are limited, and a request beyond those
 * limits is passed on at once.
 */
public final class HeldRequests {
  private static final Logger LOG = EscapingLogger.of(NodeLoggerNames.BROKER);

  /** Well below the default timeouts of these requests, after which senders would repeat them. */
  static final long MAX_WAIT_NANOS = SECONDS.toNanos(1);

  static final int MAX_REQUESTS = 10_000;
  static final int MAX_BYTES = 8 << 20;

  /** A leader that starts releases its requests itself. The checks are for all other outcomes. */
  private static final long CHECK_INTERVAL_MS = 20;

  /** The held requests of one partition, which are released together. */
  private static final class Held {
    final long sinceNanos;
    final List<Runnable> handlers = new ArrayList<>();
    int bytes;

    Held(long sinceNanos) {
      this.sinceNanos = sinceNanos;
    }
  }

  private final LeadershipWait wait;
  private final Supplier<MetadataImage> image;
  private final LongSupplier nanoClock;
  private final Executor afterCheckInterval;

  /** Changed only with this object's lock, but read without it for each request. */
  private final Map<PartitionId, Held> byPartition = new ConcurrentHashMap<>();

  private int heldRequests;
  private int heldBytes;
  private boolean isCheckScheduled;

  HeldRequests(
      LeadershipWait wait,
      Supplier<MetadataImage> image,
      LongSupplier nanoClock,
      Executor afterCheckInterval) {
    this.wait = wait;
    this.image = image;
    this.nanoClock = nanoClock;
    this.afterCheckInterval = afterCheckInterval;
  }

  /** Creates a node's only instance, which the replicas notify when they start to lead. */
  public static HeldRequests create(
      int brokerId, LocalReplicas replicas, Supplier<MetadataImage> image) {
    var held =
        new HeldRequests(
            new LeadershipWait(brokerId, replicas::lastLedEpoch, MAX_WAIT_NANOS, MAX_WAIT_NANOS),
            image,
            System::nanoTime,
            CompletableFuture.delayedExecutor(CHECK_INTERVAL_MS, MILLISECONDS, Runnable::run));
    replicas.setLeadershipListener(held::releaseIfReady);
    return held;
  }

  /**
   * Takes over a request that may have to wait. Returns false for any other request, which the
   * caller must then handle itself.
   *
   * @param handler passes the request on when its wait is over. It may run on any thread, and must
   *     return quickly
   */
  public boolean tryHold(ReplicaRequest<?> request, Runnable handler) {
    PartitionId partition = request.partition();
    boolean mayHaveToWait =
        isNeededForWrites(request)
            && (byPartition.containsKey(partition) || wait.mustWait(image.get(), partition, 0));
    if (mayHaveToWait) {
      int bytes = request instanceof ProduceRequest produce ? produce.batches().remaining() : 0;
      hold(partition, bytes, handler);
    }
    return mayHaveToWait;
  }

  private static boolean isNeededForWrites(ReplicaRequest<?> request) {
    return request instanceof ProduceRequest
        || (request instanceof FetchRequest fetch && fetch.fetcher() instanceof Fetcher.Follower);
  }

  private synchronized void hold(PartitionId partition, int bytes, Runnable handler) {
    Held held = byPartition.computeIfAbsent(partition, _ -> new Held(nanoClock.getAsLong()));
    held.handlers.add(handler);
    held.bytes += bytes;
    heldRequests++;
    heldBytes += bytes;
    if (heldRequests > MAX_REQUESTS || heldBytes > MAX_BYTES) {
      // The partition's earlier requests go too, because this one must not overtake them.
      release(partition, held);
    } else {
      // The leader may have started since the check without the lock.
      releaseIfReady(partition);
    }
    scheduleCheck();
  }

  /** Passes on a partition's requests, unless they have to keep waiting. */
  synchronized void releaseIfReady(PartitionId partition) {
    Held held = byPartition.get(partition);
    if (held != null
        && !wait.mustWait(image.get(), partition, nanoClock.getAsLong() - held.sinceNanos)) {
      release(partition, held);
    }
  }

  private void release(PartitionId partition, Held held) {
    for (Runnable handler : held.handlers) {
      try {
        handler.run();
      } catch (RuntimeException e) {
        // The exception would otherwise stop the replica on whose thread this may run.
        LOG.error("A request for {} could not be passed on; its sender repeats it", partition, e);
      }
    }
    // Until the entry is removed, a new request waits for the lock instead of overtaking these.
    byPartition.remove(partition);
    heldRequests -= held.handlers.size();
    heldBytes -= held.bytes;
  }

  private void scheduleCheck() {
    if (!isCheckScheduled && !byPartition.isEmpty()) {
      isCheckScheduled = true;
      afterCheckInterval.execute(this::checkAll);
    }
  }

  private synchronized void checkAll() {
    isCheckScheduled = false;
    byPartition.keySet().forEach(this::releaseIfReady);
    scheduleCheck();
  }
}
