package io.tidemark.client.internal.session;

import io.tidemark.internal.memory.MemoryAccount;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the memory of the replies that wait for the application's callbacks in one {@link
 * SessionClient} (the client of a state machine type or of the replicated journal). This class is
 * thread-safe.
 *
 * <p>The client stops sending requests when the waiting replies take at least 4 MiB and their
 * memory pool has no room for as much again. That can deadlock, because a callback may be blocked
 * in {@code join()} on a request that the client has not sent. So if requests that callbacks have
 * made are pending, and no memory is freed for one second, the client sends again. If the waiting
 * replies then reach 32 MiB, it drops further replies of 512 bytes or more, and their requests fail
 * with a timeout. A reply is not dropped while the callback that requested it is still running.
 */
final class ReplyMemoryLimiter {
  static final String DROP_REASON =
      "there is no memory for its reply, because the callbacks of earlier requests block";

  /**
   * How long sending stays paused without progress: one second. It is counted in ticks, so that a
   * JVM pause is not mistaken for a blocked callback.
   */
  static final int MAX_PAUSE_TICKS = 50;

  /**
   * The size from which a reply is counted. The limit on pending operations already bounds the
   * smaller replies.
   */
  private static final int LARGE_REPLY_BYTES = 512;

  private static final long PAUSE_THRESHOLD_BYTES = 4 << 20;
  private static final long DROP_THRESHOLD_BYTES = 32 << 20;

  private final MemoryAccount memory;
  private final AtomicInteger ticksWithoutProgress = new AtomicInteger();

  ReplyMemoryLimiter(MemoryAccount memory) {
    this.memory = memory;
  }

  /**
   * Returns whether the replies have used up their memory. As much again must stay free in the
   * pool, for loading state and recovering entities.
   */
  private boolean isFull() {
    return memory.bytes() >= PAUSE_THRESHOLD_BYTES && !memory.hasRoom(memory.bytes());
  }

  /**
   * Returns whether the client should stop sending until callbacks have freed memory. The pause
   * ends after one second without progress, in case it is causing a deadlock.
   */
  boolean shouldPauseSending() {
    return isFull() && ticksWithoutProgress.get() < MAX_PAUSE_TICKS;
  }

  /**
   * Returns whether large replies must be dropped, because blocked callbacks have let at least 32
   * MiB of replies accumulate.
   */
  boolean isDropping() {
    return ticksWithoutProgress.get() == MAX_PAUSE_TICKS
        && memory.bytes() >= DROP_THRESHOLD_BYTES
        && isFull();
  }

  static boolean isLarge(int bytes) {
    return bytes >= LARGE_REPLY_BYTES;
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

  /**
   * Counts time without progress. Call this method every 20 ms while requests that callbacks have
   * made are pending.
   */
  void tick() {
    if (shouldPauseSending()) {
      ticksWithoutProgress.incrementAndGet();
    }
  }

  void close() {
    memory.close();
  }
}
