package io.tidemark.client.internal.session;

import io.tidemark.internal.memory.MemoryAccount;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The memory of one client's replies that wait for their callbacks. Without room, the client sends
 * nothing until they catch up. If none begins while callbacks have made further calls, they may be
 * waiting for those. Then the client goes on, and drops the large replies. Thread-safe.
 */
final class ReplyMemoryLimiter {
  static final String REASON =
      "its reply found no memory, because the callbacks of earlier calls block";

  /** A second. It counts ticks, so that a pause of the JVM does not look like a block. */
  static final int PATIENT_TICKS = 50;

  /** The limit for calls bounds the smaller ones. */
  private static final int LARGE_BYTES = 512;

  private static final long MIN_BYTES = 4 << 20;
  private static final long DROP_BYTES = 32 << 20;

  private final MemoryAccount memory;
  private final AtomicInteger ticksWithoutProgress = new AtomicInteger();

  ReplyMemoryLimiter(MemoryAccount memory) {
    this.memory = memory;
  }

  /** It leaves half of the pool for loads and recoveries. */
  private boolean isFull() {
    return memory.bytes() >= MIN_BYTES && !memory.hasRoom(memory.bytes());
  }

  boolean pausesCalls() {
    return isFull() && ticksWithoutProgress.get() < PATIENT_TICKS;
  }

  boolean isDropping() {
    return ticksWithoutProgress.get() == PATIENT_TICKS && memory.bytes() >= DROP_BYTES && isFull();
  }

  static boolean isLarge(int bytes) {
    return bytes >= LARGE_BYTES;
  }

  void add(int bytes) {
    if (isLarge(bytes)) {
      memory.add(bytes);
    }
  }

  void remove(int bytes) {
    if (isLarge(bytes)) {
      memory.add(-bytes);
      ticksWithoutProgress.set(0);
    }
  }

  /** Call it every 20 ms while a callback may wait for a call. */
  void tick() {
    if (pausesCalls()) {
      ticksWithoutProgress.incrementAndGet();
    }
  }

  void close() {
    memory.close();
  }
}
