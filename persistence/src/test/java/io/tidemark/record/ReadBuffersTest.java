package io.tidemark.record;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class ReadBuffersTest {
  @Test
  void a_buffer_is_used_again_only_after_its_release() {
    ByteBuffer first = ReadBuffers.take(1 << 20);
    assertNotSame(first.array(), ReadBuffers.take(1 << 20).array());
    ReadBuffers.release(first.slice(10, 20));
    assertSame(first.array(), ReadBuffers.take(1 << 20).array());
  }

  @Test
  void a_buffer_from_elsewhere_is_never_handed_out() {
    ByteBuffer cached = ByteBuffer.allocate(ReadBuffers.BYTES);
    ReadBuffers.release(cached);
    assertNotSame(cached.array(), ReadBuffers.take(1 << 20).array());
  }

  @Test
  void a_small_answer_does_not_hold_a_large_buffer() {
    ByteBuffer trimmed = ReadBuffers.trim(ReadBuffers.take(1 << 20).put((byte) 7).flip());
    assertArrayEquals(new byte[] {7}, trimmed.array());
  }
}
