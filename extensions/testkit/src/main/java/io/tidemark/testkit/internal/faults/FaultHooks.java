package io.tidemark.testkit.internal.faults;

import java.io.IOException;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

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

  /**
   * The active faults by name. The value is the size of a delay or clock shift, and otherwise 1.
   */
  private static volatile Map<String, Long> activeFaults = Map.of();

  private static volatile @Nullable UnaryOperator<SocketAddress> connectionRouter;
  private static volatile @Nullable Object node;

  private FaultHooks() {}

  public static void setFaults(Map<String, Long> faults) {
    activeFaults = faults;
  }

  /** Sets the function that redirects the node's outgoing connections to a relay. */
  public static void setConnectionRouter(UnaryOperator<SocketAddress> router) {
    connectionRouter = router;
  }

  public static void setNode(Object startedNode) {
    node = startedNode;
  }

  /** Returns the node that this process started most recently, or null if it has started none. */
  public static @Nullable Object node() {
    return node;
  }

  /** Returns how often this process has flushed a file or directory. */
  public static long flushCount() {
    return FLUSHES.sum();
  }

  /**
   * Returns how many messages this process's actors have handled, except for the messages of Akka's
   * streams, transport and cluster membership.
   */
  public static long messageCount() {
    return MESSAGES.sum();
  }

  /** Returns how many frames this process has sent on Tidemark's own connections. */
  public static long frameCount() {
    return FRAMES.sum();
  }

  public static void beforeFrame() {
    FRAMES.increment();
  }

  public static boolean isActive(String fault) {
    return activeFaults.containsKey(fault);
  }

  /** Blocks until the fault has ended. Like a system call, it ignores interrupts. */
  public static void awaitFaultEnd(String fault) {
    blockWhileActive(fault, Long.MAX_VALUE);
  }

  /** Counts a flush, and blocks or delays it if a disk fault is active. */
  public static void beforeFlush() {
    FLUSHES.increment();
    awaitFaultEnd(DISK_HANGS);
    blockWhileActive(FLUSH_DELAY_MS, faultValue(FLUSH_DELAY_MS));
  }

  /**
   * Blocks a positional write while the disk hangs, and fails it if it would enlarge the file on a
   * full disk.
   */
  public static void beforeWrite(FileChannel file, ByteBuffer bytes, long position)
      throws IOException {
    awaitFaultEnd(DISK_HANGS);
    if (isActive(DISK_IS_FULL) && position + bytes.remaining() > file.size()) {
      throw new IOException("No space left on device");
    }
  }

  /**
   * Blocks a sequential write while the disk hangs, and fails it if it appends to the file on a
   * full disk.
   */
  public static void beforeWrite(FileChannel file) throws IOException {
    awaitFaultEnd(DISK_HANGS);
    if (isActive(DISK_IS_FULL) && file.position() >= file.size()) {
      throw new IOException("No space left on device");
    }
  }

  /** Returns the disk's real usable space, or 0 while the test simulates a full disk. */
  public static long usableSpace(long bytes) {
    return isActive(DISK_IS_FULL) ? 0 : bytes;
  }

  /** Delays a DNS lookup while the test simulates slow DNS. */
  public static void beforeLookUp() {
    blockWhileActive(DNS_DELAY_MS, faultValue(DNS_DELAY_MS));
  }

  /** Blocks a thread of Akka's default dispatcher while the test simulates thread starvation. */
  public static void beforeTask() {
    if (isActive(DISPATCHER_IS_BLOCKED)
        && Thread.currentThread().getName().contains("actor.default-dispatcher")) {
      awaitFaultEnd(DISPATCHER_IS_BLOCKED);
    }
  }

  /**
   * Returns the address to which a socket really connects, which may be a relay in front of the
   * target.
   */
  public static SocketAddress beforeConnect(SocketAddress target) {
    UnaryOperator<SocketAddress> router = connectionRouter;
    return router == null ? target : router.apply(target);
  }

  /**
   * Counts an actor message. Stream, I/O, remoting and membership messages are ignored, because
   * their number depends on the elapsed time and would mask a change in Tidemark's own messages.
   */
  public static void beforeMessage(Object message) {
    String type = message.getClass().getName();
    boolean isAkkaInternal =
        type.startsWith("akka.")
            && (type.contains(".stream.")
                || type.contains(".io.")
                || type.contains(".remote.")
                || (type.contains(".cluster.") && !type.contains(".sharding.")));
    if (!isAkkaInternal) {
      MESSAGES.increment();
    }
  }

  public static long currentTimeMillis() {
    return System.currentTimeMillis() + faultValue(CLOCK_SHIFT_MS);
  }

  public static Instant now() {
    return Instant.now().plusMillis(faultValue(CLOCK_SHIFT_MS));
  }

  private static long faultValue(String fault) {
    return activeFaults.getOrDefault(fault, 0L);
  }

  /**
   * Blocks while the fault is active, but at most for the given time. An interrupt is deferred
   * until then.
   */
  private static void blockWhileActive(String fault, long maxWaitMs) {
    if (!isActive(fault)) {
      return;
    }
    long startNanos = System.nanoTime();
    boolean interrupted = false;
    while (isActive(fault)
        && TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) < maxWaitMs) {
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
