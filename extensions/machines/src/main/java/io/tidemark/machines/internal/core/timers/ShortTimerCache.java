package io.tidemark.machines.internal.core.timers;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Caches the records of timers that the leader has just appended with a delay of at most ten
 * seconds, as far as memory allows. A timer's command is normally read back from the log when it
 * fires, which costs reading its whole record batch.
 */
final class ShortTimerCache {
  private static final long MAX_DELAY_MS = SECONDS.toMillis(10);
  private static final int MAX_BYTES = 2 << 20;

  /** The heap overhead of a cached timer, including its map entry. */
  private static final int ENTRY_OVERHEAD_BYTES = 350;

  /**
   * The cache grows only while this multiple of its size is free, because entries cannot be
   * evicted.
   */
  private static final int FREE_MEMORY_FACTOR = 32;

  private final Map<Long, TimerRecord> byOffset = new HashMap<>();
  private final MemoryAccount memory;
  private long bytes;

  /**
   * Creates an empty cache.
   *
   * @param memory the account that is checked for free memory. The cache's owner charges {@link
   *     #bytes} to it
   */
  ShortTimerCache(MemoryAccount memory) {
    this.memory = memory;
  }

  /**
   * Caches the record of a newly started timer, if its delay is short and enough memory is free.
   */
  void offer(long offset, TimerRecord record) {
    long newBytes = bytes + heapBytesOf(record);
    long delayMs = record.timer().delayMs();
    if (delayMs >= 0
        && delayMs <= MAX_DELAY_MS
        && newBytes <= MAX_BYTES
        && memory.hasRoom(FREE_MEMORY_FACTOR * newBytes)) {
      byOffset.put(offset, record);
      bytes = newBytes;
    }
  }

  /** Removes and returns the cached timer, or returns null if it must be read from the log. */
  @Nullable TimerRecord remove(long offset) {
    TimerRecord record = byOffset.remove(offset);
    if (record != null) {
      bytes -= heapBytesOf(record);
    }
    return record;
  }

  void clear() {
    byOffset.clear();
    bytes = 0;
  }

  long bytes() {
    return bytes;
  }

  private static long heapBytesOf(TimerRecord record) {
    return ENTRY_OVERHEAD_BYTES
        + 2L * (record.machineId().length() + record.timer().key().length())
        + record.requireCommand().estimatedBytes();
  }
}
