package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.stream.FieldReader;
import io.tidemark.stream.FieldWriter;
import java.nio.ByteBuffer;

/**
 * The result of a {@code MachineCall}. A call with an error has changed nothing.
 *
 * @param value null with an error
 * @param reason empty without an error
 */
public record MachineReply(ErrorCode error, Payload value, String reason) {
  static ByteBuffer of(Payload value) {
    return value.end(new FieldWriter().number(ErrorCode.NONE.code()));
  }

  static ByteBuffer failed(ErrorCode error, String reason) {
    return new FieldWriter().number(error.code()).text("%.1000s".formatted(reason)).toBuffer();
  }

  public static MachineReply decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    ErrorCode error = ErrorCode.of((short) in.number());
    return error == ErrorCode.NONE
        ? new MachineReply(error, Payload.read(in), "")
        : new MachineReply(error, null, in.text());
  }
}
