package io.tidemark.internal.storage.segment;

import static io.tidemark.internal.storage.segment.IndexPageCache.PAGE_BYTES;
import static io.tidemark.internal.storage.segment.IndexPageCache.PAGE_ROWS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of a full segment's index from the index file, one page at a time, because the
 * indexes of large logs do not fit into the heap. Only the first row of each page stays in memory,
 * so that a binary search can choose its page without reading any other.
 *
 * <p>The file must not be memory-mapped instead. A thread that waits for a hanging disk in a page
 * fault cannot reach a safepoint, so the next garbage collection would stop the whole JVM.
 *
 * <p>Callers hold the lock of the {@link SparseIndex}.
 */
final class PagedIndexRows {
  interface Source {
    /** Reads exactly this many bytes. The position is relative to the first row. */
    ByteBuffer read(int position, int length) throws IOException;
  }

  private final Source source;
  private final IndexPageCache cache;
  private final int totalBytes;
  private final ByteBuffer firstRows;
  private final List<AtomicReference<@Nullable ByteBuffer>> pages = new ArrayList<>();

  /**
   * Copies the first row of each page, so that the caller can free the other rows.
   *
   * @param rows all encoded rows, which the source has too
   */
  PagedIndexRows(ByteBuffer rows, Source source, IndexPageCache cache) {
    this.source = source;
    this.cache = cache;
    this.totalBytes = rows.limit();
    int pageCount = (totalBytes + PAGE_BYTES - 1) / PAGE_BYTES;
    this.firstRows = ByteBuffer.allocate(pageCount * IndexRow.BYTES);
    for (int page = 0; page < pageCount; page++) {
      firstRows.put(IndexRow.bytesOf(rows, page * PAGE_ROWS));
      pages.add(new AtomicReference<>());
    }
  }

  /**
   * Chooses the row that a binary search examines next, from {@code low} up to but excluding {@code
   * high}. That is the first row of a page, as long as the range contains one.
   */
  static int choosePivot(int low, int high) {
    int firstPage = (low + PAGE_ROWS - 1) / PAGE_ROWS;
    int lastPage = (high - 1) / PAGE_ROWS;
    if (firstPage <= lastPage) {
      return (firstPage + lastPage) / 2 * PAGE_ROWS;
    }
    return (low + high) >>> 1;
  }

  /**
   * Returns the bytes of one row.
   *
   * @throws UncheckedIOException if the row's page is not cached and cannot be read
   */
  ByteBuffer row(int rowNumber) {
    int page = rowNumber / PAGE_ROWS;
    int rowInPage = rowNumber % PAGE_ROWS;
    return rowInPage == 0
        ? IndexRow.bytesOf(firstRows, page)
        : IndexRow.bytesOf(loadPage(page), rowInPage);
  }

  /** Returns a page from the cache, or else reads it from the index file and caches it. */
  private ByteBuffer loadPage(int pageNumber) {
    ByteBuffer page = pages.get(pageNumber).get();
    if (page == null) {
      int position = pageNumber * PAGE_BYTES;
      try {
        page = source.read(position, Math.min(PAGE_BYTES, totalBytes - position));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      cache.put(pages.get(pageNumber), page);
    }
    return page;
  }
}
