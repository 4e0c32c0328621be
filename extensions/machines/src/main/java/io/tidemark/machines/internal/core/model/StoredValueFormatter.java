package io.tidemark.machines.internal.core.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Renders serialized events and states as truncated text or hexadecimal for the dashboard and the
 * command line. It does not deserialize them, so it needs none of the application's classes.
 */
public final class StoredValueFormatter {
  private static final int DEFAULT_MAX_BYTES = 2_000;

  private StoredValueFormatter() {}

  /**
   * Formats the first 2,000 bytes as text if they are printable UTF-8, and otherwise in
   * hexadecimal. Returns null if the content is null.
   */
  public static @Nullable String format(@Nullable ByteBuffer content) {
    return content == null ? null : format(content, DEFAULT_MAX_BYTES);
  }

  /**
   * Formats up to {@code maxBytes} as text if they are printable UTF-8, and otherwise in
   * hexadecimal. Truncated content is followed by its full size.
   */
  public static String format(ByteBuffer content, int maxBytes) {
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
