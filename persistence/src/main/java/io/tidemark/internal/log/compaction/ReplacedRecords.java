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
  private static final int PAGES = 4_096;

  private final List<BitSet> pages = new ArrayList<>();
  private final int pageBits;
  private int pagesLeft;

  ReplacedRecords(int maxBytes) {
    this.pageBits = Byte.SIZE * Math.max(1, maxBytes / PAGES);
    this.pagesLeft = Math.min(maxBytes, PAGES);
  }

  /** Marks a record as superseded. Returns false if there is no memory left for its bit. */
  boolean add(long number) {
    int page = Math.toIntExact(number / pageBits);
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
    pages.get(page).set((int) (number % pageBits));
    return true;
  }

  boolean contains(long number) {
    long page = number / pageBits;
    BitSet bits = page < pages.size() ? pages.get((int) page) : null;
    return bits != null && bits.get((int) (number % pageBits));
  }
}
