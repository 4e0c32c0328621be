package io.tidemark.internal.record;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.github.luben.zstd.ZstdOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the implementation in Java. All other tests run with the native one. */
class ZstdFormatTest {
  private static final ByteBuffer TEXT = Batches.bytes("a text that repeats, ".repeat(20_000));

  private final ZstdFormat pureJava = new ZstdFormat.PureJava();

  @Test
  void the_native_implementation_is_used_where_it_can_be_loaded() {
    assertInstanceOf(ZstdFormat.Native.class, ZstdFormat.AVAILABLE);
  }

  @ParameterizedTest
  @CsvSource({"-5, 19", "3, 21", "12, 23", "3, 27"})
  void streams_of_any_level_and_window_are_readable(int level, int windowLog) throws IOException {
    assertEquals(TEXT, pureJava.decompress(compressedText(level, windowLog), TEXT.remaining()));
  }

  @Test
  void a_frame_that_exceeds_the_size_limit_by_one_byte_is_rejected() throws IOException {
    ByteBuffer frame = compressedText(3, 21);

    assertThrows(
        DecompressionLimitException.class, () -> pureJava.decompress(frame, TEXT.remaining() - 1));
  }

  @Test
  void damaged_frames_fail_only_with_the_declared_exceptions() throws IOException {
    long seed = new Random().nextLong();
    System.out.println("seed " + seed);
    Random random = new Random(seed);
    byte[] intact = compressedText(3, 21).array();

    for (int i = 0; i < 300; i++) {
      byte[] damaged = intact.clone();
      damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
      try {
        pureJava.decompress(ByteBuffer.wrap(damaged), TEXT.remaining());
      } catch (IOException | DecompressionLimitException expected) {
        // Some damage cannot be noticed, so a result is as acceptable as these exceptions.
      }
    }
  }

  /** Compresses as Kafka's client does, which declares a window instead of the size. */
  private static ByteBuffer compressedText(int level, int windowLog) throws IOException {
    ByteArrayOutputStream frame = new ByteArrayOutputStream();
    try (OutputStream zstd = new ZstdOutputStream(frame, level).setWindowLog(windowLog)) {
      zstd.write(TEXT.array());
    }
    return ByteBuffer.wrap(frame.toByteArray());
  }
}
