package io.tidemark.bench.machines;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.ReplicatedMap;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Generates the load for state machine benchmarks. It sends commands or queries round-robin to
 * 1,000 replicated counters or map keys, with a fixed number in flight.
 *
 * <p>Because this class is the only writer, it knows which value every reply must contain. A lower
 * value reveals a lost command, and a higher value reveals a command that ran twice.
 */
final class MachineRequestLoad {
  static final int KEYS = 1_000;

  private static final long STOP_SECONDS = 120;
  private static final int BURSTS_PER_SECOND = 10;

  enum Kind {
    COMMANDS,
    QUERIES,
    PUTS,
    GETS;

    boolean writes() {
      return this == COMMANDS || this == PUTS;
    }

    boolean usesMap() {
      return this == PUTS || this == GETS;
    }
  }

  /**
   * @param rate the most calls a second
   * @param valueBytes of the map's values
   */
  record Plan(Kind kind, int partitions, int inFlight, int rate, int valueBytes) {}

  final AckRecorder tally = new AckRecorder(1);

  private final Plan plan;
  private final List<MachineRef<Long>> counters;
  private final ReplicatedMap<ByteBuffer> map;
  private final List<String> keys = IntStream.range(0, KEYS).mapToObj(it -> "key-" + it).toList();
  private final Semaphore window;
  private final Thread sender = new Thread(this::send, "machine-calls");

  /** By key: how far a result was below or above the expected one, at most. */
  private final AtomicLongArray behind = new AtomicLongArray(KEYS);

  private final AtomicLongArray ahead = new AtomicLongArray(KEYS);
  private final long[] rounds = new long[KEYS];
  private volatile boolean stopped;

  MachineRequestLoad(Machines machines, Plan plan) {
    this.plan = plan;
    MachineSet<?, Long> set = machines.init(BenchMachinesExtension.counters(plan.partitions()));
    counters = keys.stream().map(set::refFor).toList();
    map = BenchMachinesExtension.map(machines, plan.partitions());
    window = new Semaphore(plan.inFlight());
  }

  String topic() {
    return plan.kind().usesMap() ? map.topic() : BenchMachinesExtension.counters(1).topic();
  }

  /** Writes each key once, and starts. The counters may have sums from an earlier turn. */
  void start() throws Exception {
    await(
        CompletableFuture.allOf(
            IntStream.range(0, KEYS)
                .mapToObj(
                    key -> write(key).thenAccept(it -> rounds[key] = it).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new)));
    sender.setDaemon(true);
    sender.start();
  }

  private void send() {
    long burstEndsAt = System.nanoTime();
    int burst = 0;
    for (int key = 0; !stopped; key = (key + 1) % KEYS) {
      if (++burst > plan.rate() / BURSTS_PER_SECOND) {
        burst = 1;
        burstEndsAt += TimeUnit.SECONDS.toNanos(1) / BURSTS_PER_SECOND;
        LockSupport.parkNanos(burstEndsAt - System.nanoTime());
      }
      window.acquireUninterruptibly();
      long sentAt = System.nanoTime();
      CompletionStage<Long> result = plan.kind().writes() ? write(key) : read(key);
      int called = key;
      long expected = rounds[key];
      result.whenComplete(
          (found, failure) -> {
            if (failure == null) {
              compare(called, found, expected);
              tally.acknowledged(0, sentAt, System.nanoTime());
            } else {
              tally.failed(failure.toString());
            }
            window.release();
          });
    }
  }

  private CompletionStage<Long> write(int key) {
    long round = ++rounds[key];
    return plan.kind().usesMap()
        ? map.put(keys.get(key), BenchMachinesExtension.value(round, plan.valueBytes()))
            .thenApply(it -> round)
        : counters.get(key).ask(new BenchMachinesExtension.Add(1));
  }

  private CompletionStage<Long> read(int key) {
    return plan.kind().usesMap()
        ? map.get(keys.get(key))
            .thenApply(it -> it.map(found -> found.value().getLong(0)).orElse(0L))
        : counters.get(key).ask(new BenchMachinesExtension.Get());
  }

  private void compare(int key, long found, long expected) {
    if (found != expected) {
      (found < expected ? behind : ahead)
          .accumulateAndGet(key, Math.abs(found - expected), Math::max);
    }
  }

  /** Waits for all replies, and reads each key. Only counters can show a duplicate. */
  void stopAndCheck(RunResults figures) throws Exception {
    stopped = true;
    sender.join(TimeUnit.SECONDS.toMillis(STOP_SECONDS));
    if (sender.isAlive() || !window.tryAcquire(plan.inFlight(), STOP_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException("requests got neither a reply nor a failure");
    }
    List<CompletionStage<Long>> last = IntStream.range(0, KEYS).mapToObj(this::read).toList();
    for (int key = 0; key < KEYS; key++) {
      compare(key, await(last.get(key)), rounds[key]);
    }
    long lost = IntStream.range(0, KEYS).mapToLong(behind::get).sum();
    long duplicates = IntStream.range(0, KEYS).mapToLong(ahead::get).sum();
    figures
        .add("lost", "commands lost", lost, 0)
        .add("duplicates", "commands run twice", duplicates, 0)
        .add("failed", "requests that failed", tally.failed(), 0)
        .faultIf(lost > 0, lost + " commands were lost")
        .faultIf(duplicates > 0, duplicates + " commands ran twice")
        .faultIf(
            tally.failed() > 0,
            tally.failed() + " requests failed; first: " + tally.firstFailure());
  }
}
