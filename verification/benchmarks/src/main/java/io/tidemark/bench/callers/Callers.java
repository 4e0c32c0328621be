package io.tidemark.bench.callers;

import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Generates state machine commands inside one benchmark node, as an application that embeds
 * Tidemark or SOFAJRaft would. It simulates a fixed number of callers, each of which waits for its
 * reply before it sends again.
 *
 * <p>The callers either increment counters without pausing, or place shop orders. Before each
 * order, a caller pauses for a random time, so that orders do not arrive in synchronized waves.
 * With a fixed rate, requests instead arrive at random times that do not depend on the replies.
 */
public final class Callers {
  /** Counters are called in turns. Customer n is called 1/n as often as the first (Zipf's law). */
  public static final int COUNTERS = 1_000;

  public static final int CUSTOMERS = 10_000;

  private static final long MEAN_PAUSE_NANOS = 1_000_000;

  /** Due orders are sent at this interval. A wake-up per order would mostly measure OS timers. */
  private static final long TICK_NANOS = 250_000;

  /** On average, one in this many orders starts a timer, and one has an idempotency key. */
  private static final int SOME = 10;

  /** A replicated service. Each call's {@code done} gets null, or the failure. */
  public interface Service {
    void add(int counter, Consumer<Throwable> done);

    void place(Request request, Consumer<Throwable> done);
  }

  /**
   * @param idempotencyKey empty for none
   * @param expires whether it starts the customer's timer
   */
  public record Request(int customer, String idempotencyKey, Order order, boolean expires) {}

  private final Service service;
  private final CallerLoad load;
  private final Semaphore requestPermits;
  private final Thread sender;
  private final SplittableRandom random = new SplittableRandom();
  private final Recorder latencies = new Recorder(3);
  private volatile Throwable failure;
  private volatile boolean stopped;
  private long sent;

  Callers(Service service, CallerLoad load) {
    this.service = service;
    this.load = load;
    requestPermits = new Semaphore(load.inFlight());
    sender = new Thread(this::generateLoad, "callers");
    sender.setDaemon(true);
    sender.start();
  }

  private void generateLoad() {
    if (load.rate() > 0) {
      sendAtFixedRate();
    } else if (load.orders()) {
      placeOrders();
    } else {
      addToCounters();
    }
  }

  /** Counts each latency from the scheduled time, so that a stall counts for all that it delays. */
  private void sendAtFixedRate() {
    double meanIntervalNanos = (double) TimeUnit.SECONDS.toNanos(1) / load.rate();
    long dueAt = System.nanoTime();
    while (!stopped) {
      dueAt += (long) (random.nextExponential() * meanIntervalNanos);
      while (dueAt - System.nanoTime() > 0) {
        LockSupport.parkNanos(dueAt - System.nanoTime());
      }
      requestPermits.acquireUninterruptibly();
      send(dueAt);
    }
  }

  private void addToCounters() {
    while (!stopped) {
      requestPermits.acquireUninterruptibly();
      send(System.nanoTime());
    }
  }

  private void placeOrders() {
    Queue<Long> pauseEnds = new PriorityQueue<>();
    while (!stopped) {
      if (pauseEnds.isEmpty()) {
        requestPermits.acquireUninterruptibly();
        requestPermits.release();
      }
      long now = System.nanoTime();
      for (int left = requestPermits.drainPermits(); left > 0; left--) {
        pauseEnds.add(now + (long) (random.nextExponential() * MEAN_PAUSE_NANOS));
      }
      LockSupport.parkNanos(TICK_NANOS);
      for (now = System.nanoTime(); !pauseEnds.isEmpty() && pauseEnds.peek() <= now; ) {
        pauseEnds.remove();
        send(System.nanoTime());
      }
    }
    requestPermits.release(pauseEnds.size());
  }

  private Request drawRequest() {
    return new Request(
        (int) Math.pow(CUSTOMERS + 1, random.nextDouble()) - 1,
        random.nextInt(SOME) == 0 ? Long.toHexString(random.nextLong()) : "",
        Order.draw(random),
        random.nextInt(SOME) == 0);
  }

  private void send(long began) {
    if (load.orders()) {
      service.place(drawRequest(), recordLatencySince(began));
    } else {
      service.add((int) (sent % COUNTERS), recordLatencySince(began));
    }
    sent++;
  }

  private Consumer<Throwable> recordLatencySince(long began) {
    return failed -> {
      if (failed == null) {
        latencies.recordValue(System.nanoTime() - began);
      } else {
        failure = failed;
      }
      requestPermits.release();
    };
  }

  /** Returns the latencies recorded since the previous call, in nanoseconds. */
  Histogram takeLatencies() {
    return latencies.getIntervalHistogram();
  }

  /** Returns the number of calls, when all of them have succeeded. */
  long stop() throws InterruptedException {
    stopped = true;
    sender.join(TimeUnit.MINUTES.toMillis(1));
    if (sender.isAlive()
        || !requestPermits.tryAcquire(load.inFlight(), 1, TimeUnit.MINUTES)
        || failure != null) {
      throw new IllegalStateException("a request failed or got no reply", failure);
    }
    return sent;
  }
}
