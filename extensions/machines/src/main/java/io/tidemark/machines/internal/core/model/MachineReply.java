package io.tidemark.machines.internal.core.model;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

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
    if (value == null) {
      throw new IllegalStateException("a reply with the error " + error + " has no value");
    }
    return value;
  }

  public static ByteBuffer encodeSuccess(Payload value) {
    return value.writeAsLastField(
        new FieldWriter(1 + value.estimatedBytes()).writeVarlong(ErrorCode.NONE.code()));
  }

  static ByteBuffer encodeFailure(
      ErrorCode error, String reason, List<SerializedThrowable> thrown) {
    return new FieldWriter()
        .writeVarlong(error.code())
        .writeString("%.2000s".formatted(reason))
        .writeList(thrown, SerializedThrowable::write)
        .toBuffer();
  }

  public static MachineReply decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    ErrorCode error = ErrorCode.of((short) in.readVarlong());
    return error == ErrorCode.NONE
        ? new MachineReply(error, Payload.read(in), "", List.of())
        : new MachineReply(error, null, in.readString(), in.readList(SerializedThrowable::read));
  }
}
