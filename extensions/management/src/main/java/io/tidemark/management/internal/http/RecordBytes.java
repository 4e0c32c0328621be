package io.tidemark.management.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * A record's key or value, or a header's name or value, in a form that JSON carries without loss.
 * It holds a copy of the first bytes, so that it does not keep a whole record batch in memory.
 *
 * @param kind describes the whole content, even if {@code base64} has only its beginning
 * @param size the size of the whole content in bytes, or 0 if the content is null
 * @param base64 the first bytes of the content
 */
record RecordBytes(Kind kind, int size, String base64) {
  private static final int DECODER_CHARS = 1024;
  private static final char ESCAPE = 0x1b;

  enum Kind {
    /** There is no content. A record whose value is null is a tombstone. */
    NULL,
    EMPTY,
    /** Valid UTF-8 with no character below U+0020 other than tabs, line breaks and escapes. */
    TEXT,
    BINARY;

    static Kind of(@Nullable ByteBuffer content) {
      if (content == null) {
        return NULL;
      }
      if (!content.hasRemaining()) {
        return EMPTY;
      }
      return isText(content.duplicate()) ? TEXT : BINARY;
    }
  }

  /** Describes the content, and copies at most {@code maxBytes} of it. */
  static RecordBytes of(@Nullable ByteBuffer content, int maxBytes) {
    if (content == null) {
      return new RecordBytes(Kind.NULL, 0, "");
    }
    byte[] first = new byte[Math.min(content.remaining(), maxBytes)];
    content.get(content.position(), first);
    return new RecordBytes(
        Kind.of(content), content.remaining(), Base64.getEncoder().encodeToString(first));
  }

  /** Decodes the content piece by piece, because a value can have many megabytes. */
  private static boolean isText(ByteBuffer content) {
    CharsetDecoder decoder = UTF_8.newDecoder();
    CharBuffer piece = CharBuffer.allocate(Math.min(content.remaining(), DECODER_CHARS));
    CoderResult result;
    do {
      result = decoder.decode(content, piece.clear(), /* endOfInput= */ true);
      if (result.isError() || piece.flip().chars().anyMatch(RecordBytes::isForeignToText)) {
        return false;
      }
    } while (result.isOverflow());
    return true;
  }

  private static boolean isForeignToText(int character) {
    return switch (character) {
      case '\t', '\n', '\r', ESCAPE -> false;
      default -> character < ' ';
    };
  }
}
