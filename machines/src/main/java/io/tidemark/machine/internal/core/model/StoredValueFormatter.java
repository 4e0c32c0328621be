package io.tidemark.machine.internal.core.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.HexFormat;

/** Shows stored bytes to an operator, without the application's classes. */
public final class StoredValueFormatter {
  private static final int SHOWN_BYTES = 2_000;

  private StoredValueFormatter() {}

  /** The first bytes as text if they are text, otherwise in hexadecimal. Null stays null. */
  public static String of(ByteBuffer content) {
    return content == null ? null : of(content, SHOWN_BYTES);
  }

  public static String of(ByteBuffer content, int maxBytes) {
    byte[] bytes = new byte[Math.min(content.remaining(), maxBytes)];
    content.duplicate().get(bytes);
    boolean isWhole = bytes.length == content.remaining();
    CharBuffer text = CharBuffer.allocate(bytes.length);
    boolean isText =
        !UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes), text, isWhole).isError()
            && text.flip().chars().noneMatch(it -> it < ' ' && !Character.isWhitespace(it));
    return (isText ? text.toString() : "0x" + HexFormat.of().formatHex(bytes))
        + (isWhole ? "" : "… (" + content.remaining() + " bytes)");
  }
}
