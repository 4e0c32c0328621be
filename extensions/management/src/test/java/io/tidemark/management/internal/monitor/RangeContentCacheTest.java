package io.tidemark.management.internal.monitor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.management.internal.status.GroupLagTracker.Range;
import io.tidemark.management.internal.status.RangeContent;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RangeContentCacheTest {
  private static final Range RANGE = new Range("orders", 0, 499, 500);

  private final RangeContentCache cache = new RangeContentCache();
  private final List<Range> scans = new ArrayList<>();

  private void assertLookUp(RangeContent content, int scanCount) {
    assertEquals(content, cache.lookUp(RANGE, scans::add));
    assertEquals(scanCount, scans.size());
  }

  @Test
  void a_failed_scan_counts_as_records_only_until_another_scan_succeeds() {
    assertLookUp(RangeContent.UNKNOWN, 1);
    cache.fail(RANGE);
    assertLookUp(RangeContent.RECORDS, 2);
    assertLookUp(RangeContent.RECORDS, 2);

    cache.complete(RANGE, RangeContent.NOTHING);
    assertLookUp(RangeContent.NOTHING, 2);
  }

  @Test
  void a_range_is_scanned_again_after_an_open_transaction() {
    assertLookUp(RangeContent.UNKNOWN, 1);
    cache.complete(RANGE, RangeContent.OPEN_TRANSACTION);

    assertLookUp(RangeContent.OPEN_TRANSACTION, 1);
    assertLookUp(RangeContent.UNKNOWN, 2);
  }

  @Test
  void a_scan_for_which_there_was_no_room_starts_with_the_next_lookup() {
    cache.lookUp(RANGE, _ -> false);

    assertLookUp(RangeContent.UNKNOWN, 1);
  }
}
