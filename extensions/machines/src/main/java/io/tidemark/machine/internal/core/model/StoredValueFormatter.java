package io.tidemark.machine.internal.core.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.HexFormat;

/**
 * Renders serialized commands, events and states as truncated text or hexadecimal for the dashboard
 * and the command line. It does not deserialize them, so it needs none of the application's
 * classes.
 */
public final class StoredValueFormatter {
  private static final int SHOWN_BYTES = 2_000;

  private StoredValueFormatter() {}

  /** The first bytes as text if they are text, otherwise in hexadecimal. Null stays null. */
  public static String of(ByteBuffer content) {
    return content == null ? null : of(content, SHOWN_BYTES);
  }

  /** Shows a command. For a result, it shows the request and the reply or the failure. */
  public static String ofCommand(Payload command) {
    if (!ResultCommand.isOne(command)) {
      return of(command.bytes());
    }
    ResultCommand result = ResultCommand.of(command);
    return of(result.request().bytes())
        + " -> "
        + (result.isFailure() ? result.failure().summary() : ofReply(result.reply()));
  }

  public static String ofReply(Payload reply) {
    return switch (reply.type()) {
      case "+" -> "Done";
      case "-" -> "null";
      default -> (reply.type() + " " + of(reply.bytes())).strip();
    };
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
