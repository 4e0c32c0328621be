package io.tidemark.internal.protocol.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.internal.wire.ClientMessageCodec;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CborTagCheckTest {
  @ParameterizedTest
  @ValueSource(
      strings = {"d901008263616263d81900", "81c24101", "815a7ffffff0", "7bffffffffffffffff"})
  void references_huge_numbers_and_false_lengths_are_refused(String hex) {
    ByteBuffer cbor = ByteBuffer.wrap(HexFormat.of().parseHex(hex));

    assertThrows(IllegalArgumentException.class, () -> ClientMessageCodec.read(List.class, cbor));
  }

  @Test
  void bytes_that_only_look_like_tags_are_read() {
    List<Object> values = List.of("é".repeat(9_000), 0xc2c2, -1L << 40, 1.1, true);

    assertEquals(values, ClientMessageCodec.read(List.class, ClientMessageCodec.write(values)));
  }
}
