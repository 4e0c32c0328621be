package io.tidemark.bench.machines;

import static io.tidemark.bench.machines.MapOperation.ABSENT;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.machines.MapOperation.CompareAndSet;
import io.tidemark.bench.machines.MapOperation.Get;
import io.tidemark.bench.machines.MapOperation.Put;
import io.tidemark.bench.workload.RepeatingTask;
import io.tidemark.internal.cli.local.BlockingRequests;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.machines.MachineException;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.FencedLock;
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.ReplicatedMap;
import io.tidemark.recipes.Versioned;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Runs concurrent clients of the replicated map and the distributed locks, and checks that the
 * history of their operations is linearizable. Benchmarks and the chaos test run it while nodes
 * fail.
 *
 * <p>Each client has its own connections, so after a failover some clients still contact the old
 * leader while others use the new one, which provokes stale reads. All clients compete for the same
 * key and lock. They move to a new key or lock after 200 operations, because checking a long
 * history can take exponential time.
 */
public final class LinearizabilityLoad {
  private static final int OPERATIONS_PER_KEY = 200;
  private static final int LOCK_LANE = -1;
  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(2);

  /** Is told of each call that has ended. */
  public interface Observer {
    /**
     * @param lane the number of a caller of the map; negative for the lock
     * @param startedAt by {@link System#nanoTime}, of the first attempt since the last success
     */
    void succeeded(int lane, long startedAt);

    default void failed(MachineException failure) {}
  }

  private final OperationHistory keys = new OperationHistory();
  private final OperationHistory locks = new OperationHistory();
  private final AtomicLong mapOperations = new AtomicLong();
  private final AtomicLong lockOperations = new AtomicLong();
  private final AtomicLong values = new AtomicLong();
  private final List<MapCaller> callers = new ArrayList<>();
  private final List<RepeatingTask> tasks = new ArrayList<>();
  private final Observer observer;
  private volatile boolean stopped;

  /**
   * Starts the clients.
   *
   * @param count the number of clients, at least 1, each of which uses both the map and the lock
   */
  public LinearizabilityLoad(ProcessCluster cluster, int count, int partitions, Observer observer) {
    this.observer = observer;
    for (int i = 0; i < count; i++) {
      Machines machines = Machines.connect(cluster.system(), cluster.nodes().clientAddresses());
      MapCaller caller = new MapCaller(i, BenchMachinesExtension.map(machines, partitions));
      Locks own = Locks.of(cluster.system(), machines);
      callers.add(caller);
      tasks.add(new RepeatingTask("map-caller-" + i, PAUSE, caller::callAny));
      tasks.add(new RepeatingTask("lock-caller-" + i, PAUSE, () -> holdOnce(own)));
    }
  }

  /**
   * Returns the result of a call, however long an outage delays it. A call fails by itself after
   * the client's timeout, and an earlier timeout of our own would end the caller.
   */
  private static <T> T awaitOutcome(CompletionStage<T> call) throws Exception {
    call.handle((result, failure) -> null).toCompletableFuture().get();
    return await(call);
  }

  private void holdOnce(Locks own) throws Exception {
    String name = "lock-" + lockOperations.addAndGet(2) / OPERATIONS_PER_KEY;
    long requestedAtNanos = System.nanoTime();
    FencedLock lock = own.acquire(name, TIME_TO_LIVE);
    CompletableFuture<Long> granted = lock.granted().toCompletableFuture();
    while (!granted.isDone()) {
      BlockingRequests.awaitQuietly(granted, TIME_TO_LIVE.toMillis());
      if (stopped && !granted.isDone()) {
        lock.release();
        return;
      }
    }
    long token = await(granted);
    locks.add(name, new LockOperation.Acquire(token), requestedAtNanos, System.nanoTime());
    Thread.sleep(PAUSE.toMillis());
    long now = System.nanoTime();
    long heldAt = lock.isHeld() ? now : requestedAtNanos;
    long end = OperationHistory.NEVER;
    try {
      awaitOutcome(lock.release());
      end = System.nanoTime();
      observer.succeeded(LOCK_LANE, now);
    } catch (MachineException e) {
      observer.failed(e);
      // The claim expires by itself, at an unknown time.
    }
    locks.add(name, new LockOperation.Release(token), heldAt, end);
  }

  /** Makes a read return an overwritten value, which {@link #stopAndCheck} must report. */
  public void plantStaleRead() throws Exception {
    MapCaller caller = new MapCaller(0, callers.get(0).map);
    long old = caller.put("planted");
    caller.put("planted");
    await(caller.map.put("planted", BenchMachinesExtension.value(old, Long.BYTES)));
    caller.get("planted");
  }

  /** Returns each key or lock whose history is not linearizable, with its operations. */
  public Map<String, String> stopAndCheck() throws Exception {
    stopped = true;
    for (RepeatingTask task : tasks) {
      task.stop();
    }
    // Without these reads, a key could lose its last write unnoticed.
    for (String key : keys.keys()) {
      long start = System.nanoTime();
      keys.add(
          key, new Get(numberOf(await(callers.get(0).map.get(key)))), start, System.nanoTime());
    }
    Map<String, String> violations = new TreeMap<>(keys.violations());
    violations.putAll(locks.violations());
    return violations;
  }

  public long mapOperations() {
    return keys.size();
  }

  public long lockOperations() {
    return locks.size();
  }

  private static long numberOf(Optional<Versioned<ByteBuffer>> found) {
    return found.map(it -> it.value().getLong(0)).orElse(ABSENT);
  }

  private final class MapCaller {
    private final int lane;
    private final ReplicatedMap<ByteBuffer> map;
    private OptionalLong failingSince = OptionalLong.empty();

    MapCaller(int lane, ReplicatedMap<ByteBuffer> map) {
      this.lane = lane;
      this.map = map;
    }

    void callAny() throws Exception {
      String key = "checked-" + mapOperations.incrementAndGet() / OPERATIONS_PER_KEY;
      switch (ThreadLocalRandom.current().nextInt(8)) {
        case 0 -> call(key, System.nanoTime(), map.remove(key), it -> new Put(ABSENT));
        case 1, 2 -> put(key);
        case 3, 4 -> compareAndSet(key, get(key).flatMap(it -> it));
        default -> get(key);
      }
    }

    long put(String key) throws Exception {
      long number = values.incrementAndGet();
      call(
          key,
          System.nanoTime(),
          map.put(key, BenchMachinesExtension.value(number, Long.BYTES)),
          it -> new Put(number));
      return number;
    }

    Optional<Optional<Versioned<ByteBuffer>>> get(String key) throws Exception {
      return call(
          key,
          System.nanoTime(),
          map.get(key),
          it -> it.map(found -> new Get(numberOf(found))).orElse(null));
    }

    private void compareAndSet(String key, Optional<Versioned<ByteBuffer>> seen) throws Exception {
      long number = values.incrementAndGet();
      ByteBuffer value = BenchMachinesExtension.value(number, Long.BYTES);
      call(
          key,
          System.nanoTime(),
          seen.isEmpty()
              ? map.putIfAbsent(key, value)
              : map.compareAndSet(key, seen.get().revision(), value),
          it -> new CompareAndSet(numberOf(seen), number, it.map(OptionalLong::isPresent)));
    }

    /**
     * Waits for a request's result, and adds it to the history.
     *
     * @param operation creates the history entry from the result, which is empty if the outcome is
     *     unknown; it then returns null if the request cannot have changed anything
     */
    private <R> Optional<R> call(
        String key,
        long start,
        CompletionStage<R> call,
        Function<Optional<R>, MapOperation> operation)
        throws Exception {
      try {
        Optional<R> result = Optional.of(awaitOutcome(call));
        keys.add(key, operation.apply(result), start, System.nanoTime());
        observer.succeeded(lane, failingSince.orElse(start));
        failingSince = OptionalLong.empty();
        return result;
      } catch (MachineException e) {
        observer.failed(e);
        failingSince = OptionalLong.of(failingSince.orElse(start));
        MapOperation unknown = e.isOutcomeUnknown() ? operation.apply(Optional.empty()) : null;
        if (unknown != null) {
          keys.add(key, unknown, start, OperationHistory.NEVER);
        }
        return Optional.empty();
      }
    }
  }
}
