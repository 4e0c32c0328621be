package io.tidemark.internal.storage.segment;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap that all logs of a node use for pages of their index files ({@link
 * PagedIndexRows}). When the limit is reached, the page that was loaded first is evicted. Readers
 * find a page in its slot without calling this class, so a cache hit takes no shared lock. This
 * class is thread-safe.
 */
public final class IndexPageCache {
  static final int PAGE_ROWS = 128;
  static final int PAGE_BYTES = PAGE_ROWS * IndexRow.BYTES;

  private static final long DEFAULT_BYTES = 4 << 20;

  private final Deque<AtomicReference<@Nullable ByteBuffer>> filledSlots = new ArrayDeque<>();
  private long maxBytes = DEFAULT_BYTES;

  /** Sets the limit. The cache always has room for one page. */
  public synchronized void setMaxBytes(long bytes) {
    maxBytes = bytes;
  }

  /** Puts a page into an empty slot, which is cleared again when the page is evicted. */
  synchronized void put(AtomicReference<@Nullable ByteBuffer> slot, ByteBuffer page) {
    while (!filledSlots.isEmpty() && filledSlots.size() >= maxBytes / PAGE_BYTES) {
      filledSlots.remove().set(null);
    }
    slot.set(page);
    filledSlots.add(slot);
  }
}
