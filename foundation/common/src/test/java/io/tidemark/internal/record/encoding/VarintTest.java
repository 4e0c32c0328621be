package io.tidemark.internal.record.encoding;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.record.GrowableByteArray;
import org.junit.jupiter.api.Test;

class VarintTest {

  @Test
  void computed_sizes_match_the_written_bytes() {
    for (int bits = 0; bits < Long.SIZE; bits++) {
      for (long around = -2; around <= 2; around++) {
        long value = (1L << bits) + around;
        assertEquals(written(value), Varint.sizeOf(value), () -> "of " + value);
        assertEquals(written((int) value), Varint.sizeOf((int) value), () -> "of " + (int) value);
      }
    }
  }

  private static int written(long value) {
    GrowableByteArray bytes = new GrowableByteArray(0, 0);
    bytes.writeVarlong(value);
    return bytes.writtenBytes();
  }
}
