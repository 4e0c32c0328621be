package io.tidemark.testkit.internal.faults;

import org.jspecify.annotations.Nullable;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.UnaryOperator;

/**
 * Applies the faults that a test has requested inside a node's JVM, for example by blocking a disk
 * write or shifting the clock. {@link FaultHookTransformer} inserts calls of these methods into the
 * JDK, Akka and the application. The hooks also count disk flushes, frames and actor messages for
 * benchmarks.
 *
 * <p>Because JDK classes call it, this class is loaded by the bootstrap class loader, which sees no
 * other Tidemark class. It must therefore depend only on the JDK, have no nested classes, and be
 * public even for callers in this package.
 */
public final class FaultHooks {
  static final String FLUSH_DELAY_MS = "flush-delay-ms";
  static final String DISK_HANGS = "disk-hangs";
  static final String DISK_IS_FULL = "disk-is-full";
  static final String DNS_DELAY_MS = "dns-delay-ms";
  static final String DISPATCHER_IS_BLOCKED = "dispatcher-is-blocked";
  static final String CLOCK_SHIFT_MS = "clock-shift-ms";

  private static final long POLL_MILLIS = 5;
  private static final LongAdder FLUSHES = new LongAdder();
  private static final LongAdder MESSAGES = new LongAdder();
  private static final LongAdder FRAMES = new LongAdder();

  /** The active faults by name. The value is the size of a delay or clock shift, and otherwise 1. */
  private static volatile Map<String, Long> faults = Map.of();
  private static volatile @Nullable UnaryOperator<SocketAddress> route;
  private static volatile @Nullable Object node;

  private FaultHooks() {}

  public static void setFaults(Map<String, Long> current) {
    faults = current;
  }

  /** Sets the function that redirects the node's outgoing connections to a relay. */
  public static void setRoute(UnaryOperator<SocketAddress> newRoute) {
    route = newRoute;
  }

  public static void setNode(Object started) {
    node = started;
  }

  /** Returns the node that this process started most recently, or null if it has started none. */
  public static @Nullable Object node() {
    return node;
  }

  /** Returns how often this process has flushed a file or directory. */
  public static long flushes() {
    return FLUSHES.sum();
  }

  /** Returns how many messages this process's actors have handled, except for the messages of Akka's streams, transport and cluster membership. */
  public static long messages() {
    return MESSAGES.sum();
  }

  /** Returns how many frames this process has sent on Tidemark's own connections. */
  public static long frames() {
    return FRAMES.sum();
  }

  public static void beforeFrame() {
    FRAMES.increment();
  }

  public static boolean isOn(String fault) {
    return faults.containsKey(fault);
  }

  /** Blocks until the fault has ended. Like a system call, it ignores interrupts. */
  public static void awaitEnd(String fault) {
    waitWhile(fault, Long.MAX_VALUE);
  }

  /** Counts a flush, and blocks or delays it if a disk fault is active. */
  public static void beforeFlush() {
    FLUSHES.increment();
    awaitEnd(DISK_HANGS);
    waitWhile(FLUSH_DELAY_MS, valueOf(FLUSH_DELAY_MS));
  }

  /** Blocks a positional write while the disk hangs, and fails it if it would enlarge the file on a full disk. */
  public static void beforeWrite(FileChannel file, ByteBuffer bytes, long position)
      throws IOException {
    awaitEnd(DISK_HANGS);
    if (isOn(DISK_IS_FULL) && position + bytes.remaining() > file.size()) {
      throw new IOException("No space left on device");
    }
  }

  /** Blocks a sequential write while the disk hangs, and fails it if it appends to the file on a full disk. */
  public static void beforeWrite(FileChannel file) throws IOException {
    awaitEnd(DISK_HANGS);
    if (isOn(DISK_IS_FULL) && file.position() >= file.size()) {
      throw new IOException("No space left on device");
    }
  }

  /** Returns the disk's real usable space, or 0 while the test simulates a full disk. */
  public static long usableSpace(long bytes) {
    return isOn(DISK_IS_FULL) ? 0 : bytes;
  }

  /** Delays a DNS lookup while the test simulates slow DNS. */
  public static void beforeLookUp() {
    waitWhile(DNS_DELAY_MS, valueOf(DNS_DELAY_MS));
  }

  /** Blocks a thread of Akka's default dispatcher while the test simulates thread starvation. */
  public static void beforeTask() {
    if (isOn(DISPATCHER_IS_BLOCKED)
        && Thread.currentThread().getName().contains("actor.default-dispatcher")) {
      awaitEnd(DISPATCHER_IS_BLOCKED);
    }
  }

  /** Returns the address to which a socket really connects, which may be a relay in front of the target. */
  public static SocketAddress beforeConnect(SocketAddress to) {
    UnaryOperator<SocketAddress> current = route;
    return current == null ? to : current.apply(to);
  }

  /**
   * Counts an actor message. Stream, I/O, remoting and membership messages are ignored, because
   * their number depends on the elapsed time and would mask a change in Tidemark's own messages.
   */
  public static void beforeMessage(Object message) {
    String type = message.getClass().getName();
    boolean isAkkas =
        type.startsWith("akka.")
            && (type.contains(".stream.")
                || type.contains(".io.")
                || type.contains(".remote.")
                || (type.contains(".cluster.") && !type.contains(".sharding.")));
    if (!isAkkas) {
      MESSAGES.increment();
    }
  }

  public static long currentTimeMillis() {
    return System.currentTimeMillis() + valueOf(CLOCK_SHIFT_MS);
  }

  public static Instant now() {
    return Instant.now().plusMillis(valueOf(CLOCK_SHIFT_MS));
  }

  private static long valueOf(String fault) {
    return faults.getOrDefault(fault, 0L);
  }

  /** Blocks while the fault is active, but at most for the given time. An interrupt is deferred until then. */
  private static void waitWhile(String fault, long mostMillis) {
    if (!isOn(fault)) {
      return;
    }
    long start = System.nanoTime();
    boolean interrupted = false;
    while (isOn(fault) && TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start) < mostMillis) {
      try {
        Thread.sleep(POLL_MILLIS);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
