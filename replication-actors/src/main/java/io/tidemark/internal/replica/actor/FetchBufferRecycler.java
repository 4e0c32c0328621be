package io.tidemark.internal.replica.actor;

import io.tidemark.internal.channel.socket.FrameBufferPool;
import io.tidemark.internal.log.LogEvent;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Returns the array of a follower's last answer to the pool, when its records are in the log.
 *
 * <p>Invariant: only the write has seen that array. Each received message has an array of its own,
 * and a follower that takes no pushes writes an answer once. But a leader sends its write in
 * flight, and readers keep parts of the tail cache. So a new view or a reader ends the reuse.
 */
@SuppressWarnings("ByteBufferBackingArray") // It needs the whole array, and reads nothing.
final class FetchBufferRecycler {
  private static final long READERS_STAY_NANOS = 5_000_000_000L;

  private final Consumer<byte[]> pool;
  private byte[] array;
  private boolean wasRead;
  private long readAt;

  FetchBufferRecycler(Consumer<byte[]> pool) {
    this.pool = pool;
  }

  /** Only for a follower that takes no pushes. */
  void received(ByteBuffer records, long now) {
    boolean isWanted = wasRead && now - readAt < READERS_STAY_NANOS;
    boolean isLarge = records.hasArray() && records.remaining() >= FrameBufferPool.MIN_BYTES;
    array = isLarge && !isWanted ? records.array() : null;
  }

  void viewChanged() {
    array = null;
  }

  void read(long now) {
    wasRead = true;
    readAt = now;
  }

  /** Returns whether the bytes of this durable event are gone. */
  boolean release(LogEvent.BatchesAppended written) {
    ByteBuffer bytes = written.content().buffer();
    if (!bytes.hasArray() || bytes.array() != array) {
      return false;
    }
    pool.accept(array);
    array = null;
    return true;
  }
}
