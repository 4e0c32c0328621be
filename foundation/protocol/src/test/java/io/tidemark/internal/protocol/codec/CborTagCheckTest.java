package io.tidemark.internal.protocol.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.internal.wire.ClientMessageCodec;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CborTagCheckTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "d901008263616263d81900", // a string, and a reference to it
        "81c24101", // a bignum
        "815a7ffffff0", // a byte string that claims to have 2 GiB
        "7bffffffffffffffff" // a text whose length overflows a long
      })
  void string_references_bignums_and_false_lengths_are_rejected(String hex) {
    ByteBuffer cbor = ByteBuffer.wrap(HexFormat.of().parseHex(hex));

    assertThrows(IllegalArgumentException.class, () -> ClientMessageCodec.read(List.class, cbor));
  }

  @Test
  void bytes_that_only_look_like_tags_are_read() {
    List<Object> values = List.of("é".repeat(9_000), 0xc2c2, -1L << 40, 1.1, true);

    assertEquals(values, ClientMessageCodec.read(List.class, ClientMessageCodec.write(values)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "81", // an array
        "9f", // an array of indefinite length
        "a16161", // a map
        "bf6161", // a map of indefinite length
        "8280", // an array that starts with an empty array
        "829fff", // an array that starts with an array of indefinite length
        "827f6161ff" // an array that starts with a text of indefinite length
      })
  void deep_nesting_is_rejected_by_the_tag_check_without_relying_on_jackson(String level) {
    CborTagCheck.check(ByteBuffer.wrap(HexFormat.of().parseHex(level.repeat(30))));
    ByteBuffer deep = ByteBuffer.wrap(HexFormat.of().parseHex(level.repeat(33)));

    assertThrows(IllegalArgumentException.class, () -> CborTagCheck.check(deep));
  }

  @Test
  void siblings_do_not_count_as_nesting() {
    List<Object> values = Collections.nCopies(100, List.of(Map.of("key", List.of()), List.of(1)));

    assertEquals(values, ClientMessageCodec.read(List.class, ClientMessageCodec.write(values)));
  }
}
