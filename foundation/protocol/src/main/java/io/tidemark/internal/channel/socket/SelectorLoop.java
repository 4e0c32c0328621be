package io.tidemark.internal.channel.socket;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.dispatch.Trampoline;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A thread that serves many non-blocking sockets with one NIO selector, and runs their timers. To
 * save a thread switch, it can also run the actors that receive the messages, as long as they
 * finish quickly (see {@link Trampoline}).
 */
public final class SelectorLoop implements AutoCloseable {
  private static final long TICK_NANOS = SECONDS.toNanos(1);
  private static final long SHUTDOWN_TIMEOUT_MS = SECONDS.toMillis(3);

  /** The owner of a registered socket. The loop calls it on the selector thread. */
  interface Selectable {
    /** Handles the I/O events that the selector has reported for the socket. */
    void handleReady(SelectionKey key, long now);

    /** Runs periodic checks, once a second. */
    default void tick(long now) {}

    void close(String reason);
  }

  private record Timer(long deadlineNanos, long sequence, Runnable task)
      implements Comparable<Timer> {
    @Override
    public int compareTo(Timer other) {
      return Long.signum(
          deadlineNanos == other.deadlineNanos
              ? sequence - other.sequence
              : deadlineNanos - other.deadlineNanos);
    }
  }

  private final RateLimitedLogger log =
      new RateLimitedLogger(EscapingLogger.of(SelectorLoop.class));
  private final boolean runsActors;
  private final Selector selector;
  private final Thread thread;

  /**
   * The scheduled tasks. The set is never empty between tasks, because each tick schedules the
   * next.
   */
  private final NavigableSet<Timer> timers = new ConcurrentSkipListSet<>();

  private final AtomicLong timerSequence = new AtomicLong();
  private volatile boolean closed;

  /**
   * Opens a selector and starts its thread.
   *
   * @param threads the actor system's thread factory, so that fatal errors are handled according to
   *     its settings
   * @param runsActors whether receiving actors may run on this thread. Pass false if a slow message
   *     would delay the actors that wait for the thread
   */
  public SelectorLoop(ThreadFactory threads, String name, boolean runsActors) throws IOException {
    this.runsActors = runsActors;
    this.selector = Selector.open();
    this.thread = threads.newThread(this::run);
    schedule(TICK_NANOS, this::tick);
    thread.setName(name);
    thread.setDaemon(true);
    thread.start();
  }

  /** Runs the task on this loop's thread, and returns an action that cancels it. */
  public Runnable schedule(long delayNanos, Runnable task) {
    Timer timer = new Timer(System.nanoTime() + delayNanos, timerSequence.incrementAndGet(), task);
    timers.add(timer);
    wakeUp();
    return () -> timers.remove(timer);
  }

  /**
   * Registers a socket with the selector, initially for no events. Any thread may call this method.
   */
  synchronized SelectionKey register(SelectableChannel socket, Selectable owner)
      throws IOException {
    if (closed) {
      throw new IOException("the actor system is terminating");
    }
    return socket.configureBlocking(false).register(selector, 0, owner);
  }

  /**
   * Wakes the selector thread, so that it notices new timers, changed interest sets and closed
   * sockets.
   */
  void wakeUp() {
    if (Thread.currentThread() != thread) {
      selector.wakeup();
    }
  }

  private void run() {
    while (!closed) {
      try {
        // Round up, because a timeout of 0 would make the selector wait forever.
        selector.select(1 + NANOSECONDS.toMillis(runTimers()));
        if (runsActors) {
          Trampoline.run(this::processSelectedKeys);
        } else {
          processSelectedKeys();
        }
      } catch (IOException | RuntimeException | Error e) {
        // Keep running, because this thread serves all connections.
        log.warn(
            () ->
                "Error in thread %s, which keeps running: %s at %s"
                    .formatted(thread.getName(), e, Arrays.toString(e.getStackTrace())));
      }
    }
    selector.keys().forEach(key -> ownerOf(key).close("the actor system is terminating"));
    closeQuietly(selector);
  }

  /** Runs the timers that are due, and returns the nanoseconds until the next one. */
  private long runTimers() {
    while (true) {
      Timer next = timers.first();
      long remainingNanos = next.deadlineNanos() - System.nanoTime();
      if (remainingNanos > 0) {
        return remainingNanos;
      }
      if (timers.remove(next)) {
        next.task().run();
      }
    }
  }

  private void processSelectedKeys() {
    for (Iterator<SelectionKey> keys = selector.selectedKeys().iterator(); keys.hasNext(); ) {
      SelectionKey key = keys.next();
      keys.remove();
      ownerOf(key).handleReady(key, System.nanoTime());
    }
  }

  private void tick() {
    schedule(TICK_NANOS, this::tick);
    long now = System.nanoTime();
    for (SelectionKey key : selector.keys()) {
      if (key.isValid()) {
        ownerOf(key).tick(now);
      }
    }
  }

  private static Selectable ownerOf(SelectionKey key) {
    return (Selectable) key.attachment();
  }

  static void closeQuietly(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      EscapingLogger.of(SelectorLoop.class).debug("cannot close {}: {}", socket, e.toString());
    }
  }

  /**
   * Stops the thread, and waits up to three seconds until it has closed all sockets, so that a new
   * actor system can use the same ports.
   */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    selector.wakeup();
    try {
      thread.join(SHUTDOWN_TIMEOUT_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
