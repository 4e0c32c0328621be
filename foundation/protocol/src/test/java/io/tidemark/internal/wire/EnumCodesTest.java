package io.tidemark.internal.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.common.Acks;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class EnumCodesTest {
  @Test
  void each_enum_constant_keeps_its_wire_code_and_unknown_codes_are_rejected() {
    assertCodes(
        List.of(Acks.NONE, Acks.LEADER, Acks.ALL), EnumCodes::encode, EnumCodes::decodeAcks);
    assertCodes(
        List.of(IsolationLevel.READ_UNCOMMITTED, IsolationLevel.READ_COMMITTED),
        EnumCodes::encode,
        EnumCodes::decodeIsolation);
    assertCodes(
        List.of(Position.EARLIEST, Position.LATEST, Position.AT_TIME),
        EnumCodes::encode,
        EnumCodes::decodePosition);
  }

  private static <E extends Enum<E>> void assertCodes(
      List<E> byCode, Function<E, Byte> encode, Function<Byte, E> decode) {
    for (E constant : byCode.get(0).getDeclaringClass().getEnumConstants()) {
      byte code = (byte) byCode.indexOf(constant);
      assertEquals(code, encode.apply(constant));
      assertEquals(constant, decode.apply(code));
    }
    assertThrows(IllegalArgumentException.class, () -> decode.apply((byte) byCode.size()));
    assertThrows(IllegalArgumentException.class, () -> decode.apply((byte) -1));
  }
}
