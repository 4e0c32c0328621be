package io.tidemark.internal.log.compaction;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A bit set in which log compaction notes the superseded records, so that its second phase can drop
 * them without keeping the keys in memory. Bit n stands for the n-th record that the compaction
 * pass reads. Memory is allocated in pages as bits are set, up to a fixed limit.
 */
final class ReplacedRecords {
  private static final int MAX_PAGES = 4_096;

  private final List<BitSet> pages = new ArrayList<>();
  private final int pageBits;
  private int pagesLeft;

  ReplacedRecords(int maxBytes) {
    this.pageBits = Byte.SIZE * Math.max(1, maxBytes / MAX_PAGES);
    this.pagesLeft = Math.min(maxBytes, MAX_PAGES);
  }

  /** Marks a record as superseded. Returns false if there is no memory left for its bit. */
  boolean add(long recordIndex) {
    int page = Math.toIntExact(recordIndex / pageBits);
    while (pages.size() <= page) {
      pages.add(null);
    }
    if (pages.get(page) == null) {
      if (pagesLeft == 0) {
        return false;
      }
      pagesLeft--;
      pages.set(page, new BitSet(pageBits));
    }
    pages.get(page).set((int) (recordIndex % pageBits));
    return true;
  }

  boolean contains(long recordIndex) {
    long page = recordIndex / pageBits;
    BitSet bits = page < pages.size() ? pages.get((int) page) : null;
    return bits != null && bits.get((int) (recordIndex % pageBits));
  }
}
