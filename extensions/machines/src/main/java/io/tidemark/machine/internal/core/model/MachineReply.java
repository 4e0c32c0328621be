package io.tidemark.machine.internal.core.model;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The wire format of the response to a state machine command or query: either a serialized reply or
 * an error. A request that is answered with an error has changed nothing.
 *
 * @param value the serialized reply, or null if the request failed
 * @param reason the error message, or empty if the request succeeded
 * @param thrown the exception that the application's code threw, followed by its causes; empty if
 *     there was none
 */
public record MachineReply(
    ErrorCode error, @Nullable Payload value, String reason, List<SerializedThrowable> thrown) {
  /** Returns the serialized reply of a request that is known to have succeeded. */
public Payload requireValue() {
if (value == null) { throw new IllegalStateException("a reply with the error " + error + " has no value"); }
return value;
}

public static ByteBuffer of(Payload value) {
    return value.end(new FieldWriter(1 + value.usualBytes()).number(ErrorCode.NONE.code()));
  }

  static ByteBuffer failed(ErrorCode error, String reason, List<SerializedThrowable> thrown) {
    return new FieldWriter()
        .number(error.code())
        .text("%.2000s".formatted(reason))
        .list(thrown, SerializedThrowable::write)
        .toBuffer();
  }

  public static MachineReply decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    ErrorCode error = ErrorCode.of((short) in.number());
    return error == ErrorCode.NONE
        ? new MachineReply(error, Payload.read(in), "", List.of())
        : new MachineReply(error, null, in.text(), in.list(SerializedThrowable::read));
  }
}
