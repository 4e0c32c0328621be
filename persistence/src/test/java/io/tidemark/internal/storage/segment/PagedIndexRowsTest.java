package io.tidemark.internal.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PagedIndexRowsTest {
  private static final int PAGES = 11;
  private static final int ROWS = PAGES * IndexPageCache.PAGE_ROWS - 5;
  private static final int SALT = 42;
  private static final int ENTRY_BYTES = 1_000;

  private final SparseIndex index = new SparseIndex(SALT);
  private final IndexPageCache cache = new IndexPageCache();
  private int reads;

  @BeforeEach
  void createIndex() {
    ByteBuffer rows = ByteBuffer.allocate(ROWS * IndexRow.BYTES);
    for (int row = 0; row < ROWS; row++) {
      new IndexRow(row, positionOf(row), row, false, ENTRY_BYTES, null).encodeInto(rows, row, SALT);
    }
    index.restore(rows, positionOf(ROWS));
    index.pageOut(
        (position, length) -> {
          reads++;
          return rows.slice(position, length);
        },
        cache);
  }

  private static long positionOf(int row) {
    return SegmentHeader.SIZE + (long) row * ENTRY_BYTES;
  }

  private void lookUpAllRows() {
    for (int row = 0; row < ROWS; row++) {
      assertThat(index.positionBefore(row)).isEqualTo(positionOf(row));
    }
  }

  @Test
  void lookups_in_cached_pages_do_not_read_the_file() {
    lookUpAllRows();
    lookUpAllRows();

    assertThat(reads).isEqualTo(PAGES);
  }

  @Test
  void a_full_cache_evicts_pages_and_a_lookup_reads_only_the_page_with_its_row() {
    cache.setMaxBytes(IndexPageCache.PAGE_BYTES);

    lookUpAllRows();
    lookUpAllRows();

    assertThat(reads).isEqualTo(2 * PAGES);
  }
}
