package io.tidemark.internal.backup.archive.store;

import java.util.concurrent.Semaphore;
import java.util.function.LongConsumer;

/**
 * Bounds the bytes that parallel transfers hold on the heap. Limiting the number of transfers
 * instead would either allow many large ones, or make small ones wait for the store's latency one
 * after the other.
 *
 * <p>Invariant: a transfer holds nothing while it waits, so transfers cannot deadlock. They are
 * admitted in the order in which they asked. This class is thread-safe.
 */
public final class TransferMemory {
  private final int limitBytes;
  private final Semaphore freeBytes;
  private final LongConsumer onChange;

  /**
   * Creates an instance in which nothing is reserved.
   *
   * @param onChange receives each change of the reserved bytes
   */
  public TransferMemory(int limitBytes, LongConsumer onChange) {
    this.limitBytes = limitBytes;
    this.freeBytes = new Semaphore(limitBytes, /* fair= */ true);
    this.onChange = onChange;
  }

  public static TransferMemory unlimited() {
    return new TransferMemory(Integer.MAX_VALUE, _ -> {});
  }

  /** Blocks until the bytes are free, and reserves them. A size above the limit takes all bytes. */
  public Reservation reserve(long bytes) {
    Reservation reservation = new Reservation();
    reservation.resize(bytes);
    return reservation;
  }

  /** The bytes of one transfer. It is used by one thread. */
  public final class Reservation implements AutoCloseable {
    private int bytes;

    /** Releases the reserved bytes, and then blocks until the new amount is reserved. */
    public void resize(long newBytes) {
      close();
      int wanted = Math.clamp(newBytes, 0, limitBytes);
      freeBytes.acquireUninterruptibly(wanted);
      bytes = wanted;
      onChange.accept(bytes);
    }

    @Override
    public void close() {
      onChange.accept(-bytes);
      freeBytes.release(bytes);
      bytes = 0;
    }
  }
}
