package io.tidemark.bench.limits;

import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.machines.MachineException;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;

/**
 * Sends a benchmark's numbered requests with a limited number in flight, for example to fill or
 * verify a large map. Requests that fail with a {@link MachineException} are retried, so they must
 * be idempotent. Any other failure, or three minutes without a success, aborts the benchmark.
 */
public final class RetryingRequestRunner {
  /** How long a benchmark waits without any reply before it fails. */
  static final long PATIENCE_SECONDS = 180;

  static final long BACKOFF_MS = 20;

  private record Failed(int number, Throwable cause) {}

  private final ProcessCluster cluster;
  private final ProgressBar progress;
  private long repeated;

  public RetryingRequestRunner(ProcessCluster cluster, ProgressBar progress) {
    this.cluster = cluster;
    this.progress = progress;
  }

  /** Returns when the calls with the numbers below {@code count} have succeeded. */
  public void run(String what, int count, int inFlight, IntFunction<CompletionStage<?>> call)
      throws InterruptedException {
    AtomicInteger done = new AtomicInteger();
    Queue<Failed> failures = new ConcurrentLinkedQueue<>();
    long repeatedBefore = repeated;
    long repliedAt = System.nanoTime();
    for (int next = 0, seen = 0; seen < count; ) {
      for (; next < count && next - seen < inFlight; next++) {
        start(call, next, done, failures);
      }
      Thread.sleep(failures.isEmpty() ? 1 : BACKOFF_MS);
      for (int left = failures.size(); left > 0; left--) {
        Failed failed = failures.remove();
        if (!(failed.cause() instanceof MachineException)) {
          throw new IllegalStateException(what + ": " + failed.cause(), failed.cause());
        }
        if (repeated++ == repeatedBefore) {
          progress.printMessage(
              "retrying failed requests; the first failure: " + failed.cause().getMessage());
        }
        start(call, failed.number(), done, failures);
      }
      if (done.get() > seen) {
        seen = done.get();
        repliedAt = System.nanoTime();
      }
      requirePatience(repliedAt, what + ": no request has succeeded");
      cluster.checkNodes();
      progress.show(what, seen, count);
    }
  }

  private static void start(
      IntFunction<CompletionStage<?>> call,
      int number,
      AtomicInteger done,
      Queue<Failed> failures) {
    call.apply(number)
        .whenComplete(
            (reply, failure) -> {
              if (failure == null) {
                done.incrementAndGet();
              } else {
                boolean isWrapped = failure instanceof CompletionException;
                failures.add(new Failed(number, isWrapped ? failure.getCause() : failure));
              }
            });
  }

  static void requirePatience(long since, String what) {
    long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - since);
    require(seconds < PATIENCE_SECONDS, "%s for %s s", what, seconds);
  }

  static void require(boolean holds, String format, Object... arguments) {
    if (!holds) {
      throw new IllegalStateException(format.formatted(arguments));
    }
  }

  void report(String message) {
    progress.printMessage(message);
  }

  public long repeated() {
    return repeated;
  }
}
