package io.tidemark.internal.record.encoding;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.util.Random;
import java.util.zip.CRC32C;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class Crc32cCombinerTest {
  @Property(tries = 300)
  void combining_two_checksums_gives_the_checksum_of_the_concatenation(
      @ForAll long seed,
      @ForAll @IntRange(max = 1 << 20) int first,
      @ForAll @IntRange(max = 1 << 20) int second) {
    byte[] bytes = new byte[first + second];
    new Random(seed).nextBytes(bytes);
    CRC32C whole = new CRC32C();
    whole.update(bytes);
    ByteBuffer buffer = ByteBuffer.wrap(bytes);

    int joined =
        Crc32cCombiner.combine(
            Crc32cCombiner.checksum(buffer, 0, first),
            Crc32cCombiner.checksum(buffer, first, bytes.length),
            bytes.length - first);

    assertEquals((int) whole.getValue(), joined);
  }
}
