package io.tidemark.internal.partition.actor;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.channel.socket.FrameBufferPool;
import io.tidemark.internal.log.LogEvent;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Returns the byte array of a follower's latest fetch response to the network buffer pool once its
 * records are on disk. This avoids allocating a large array for every fetch.
 *
 * <p>Invariant: an array is recycled only if nothing but the log write refers to it. Recycling is
 * therefore skipped if a consumer has recently read from this replica's cache, or if the metadata
 * has changed and the replica may now be sending these records as the leader.
 */
@SuppressWarnings("ByteBufferBackingArray") // It needs the whole array, and reads nothing.
final class FetchBufferRecycler {
  /** How long recycling is suspended after a read from this replica's cache. */
  private static final long SUSPEND_AFTER_READ_NANOS = SECONDS.toNanos(5);

  private final Consumer<byte[]> pool;

  /** The array to recycle when its records are durable; null if there is none. */
  private byte @Nullable [] array;

  private boolean wasRead;
  private long lastReadNanos;

  FetchBufferRecycler(Consumer<byte[]> pool) {
    this.pool = pool;
  }

  /**
   * Marks the array of a fetch response for recycling. Do not call this on a follower that accepts
   * pushed records, because it may still have them buffered.
   */
  void markForRecycling(ByteBuffer records, long now) {
    boolean wasReadRecently = wasRead && now - lastReadNanos < SUSPEND_AFTER_READ_NANOS;
    boolean isLarge = records.hasArray() && records.remaining() >= FrameBufferPool.MIN_BYTES;
    array = isLarge && !wasReadRecently ? records.array() : null;
  }

  /** Cancels the pending recycling, because new metadata may make this replica the leader. */
  void cancel() {
    array = null;
  }

  /** Notes a read from this replica's cache, which suspends recycling for a few seconds. */
  void recordRead(long now) {
    wasRead = true;
    lastReadNanos = now;
  }

  /**
   * Recycles the array of a durable append if possible. If this returns true, the event's batches
   * must no longer be read or cached.
   */
  boolean tryRecycle(LogEvent.BatchesAppended written) {
    ByteBuffer bytes = written.content().buffer();
    if (!bytes.hasArray() || bytes.array() != array) {
      return false;
    }
    pool.accept(array);
    array = null;
    return true;
  }
}
