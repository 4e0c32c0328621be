package io.tidemark.internal.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class SegmentSizesTest {
  private static final long CAPACITY = 64 << 20;

  @Test
  void zero_filling_precedes_small_writes_but_not_large_ones() {
    assertThat(SegmentSizes.bytesToPreallocate(4 << 10, CAPACITY))
        .isGreaterThanOrEqualTo(64 * (4 << 10));
    assertEquals(0, SegmentSizes.bytesToPreallocate(12 << 10, CAPACITY));
    assertEquals(0, SegmentSizes.bytesToPreallocate(63 << 10, CAPACITY));
    assertEquals(0, SegmentSizes.bytesToPreallocate(256 << 10, CAPACITY));
    assertEquals(0, SegmentSizes.bytesToPreallocate(1 << 20, CAPACITY));
  }
}
