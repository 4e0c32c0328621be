package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.security.QuotaPacer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * The writes, or the reads, of one native client that wait for its byte quota. They take turns in
 * the order of their arrival, so writes keep their order, and no partition starves.
 *
 * <p>Invariant: at most one turn runs. The queue is bounded, because the memory of each waiting
 * request counts against the client's share. Only the connection's thread may use it.
 */
final class QuotaQueue {
  /** The clock and the thread of a connection. */
  interface Loop {
    default long nowNanos() {
      return System.nanoTime();
    }

    /** Runs the task on the connection's thread after the delay. Any thread may call it. */
    void schedule(long delayNanos, Runnable task);
  }

  /** The longest sleep, so that a raised quota soon takes effect. */
  private static final long MAX_SLEEP_NANOS = SECONDS.toNanos(1);

  private final QuotaPacer pacer;
  private final Loop loop;
  private final Queue<Consumer<Runnable>> waiting = new ArrayDeque<>();

  /** Whether a turn runs, or a timer will start the next turn. */
  private boolean isBusy;

  QuotaQueue(QuotaPacer pacer, Loop loop) {
    this.pacer = pacer;
    this.loop = loop;
  }

  /** Returns whether a request may proceed now, without overtaking another request. */
  boolean isClear() {
    return !isBusy && pacer.delayNanos(loop.nowNanos()) == 0;
  }

  int size() {
    return waiting.size();
  }

  /**
   * Queues a request.
   *
   * @param turn runs when the quota allows it, and receives the action that ends the turn
   */
  void add(Consumer<Runnable> turn) {
    waiting.add(turn);
    if (!isBusy) {
      startNextTurn();
    }
  }

  private void startNextTurn() {
    isBusy = !waiting.isEmpty();
    if (!isBusy) {
      return;
    }
    long delayNanos = pacer.delayNanos(loop.nowNanos());
    if (delayNanos > 0) {
      loop.schedule(Math.min(delayNanos, MAX_SLEEP_NANOS), this::startNextTurn);
    } else {
      waiting.remove().accept(() -> loop.schedule(0, this::startNextTurn));
    }
  }
}
