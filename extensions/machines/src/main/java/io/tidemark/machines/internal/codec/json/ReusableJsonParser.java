package io.tidemark.machines.internal.codec.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import io.tidemark.machines.internal.codec.schema.CodecException;
import io.tidemark.machines.internal.codec.schema.JsonFormat;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/**
 * Parses many separate JSON values with a single Jackson parser, because creating a parser costs
 * more than reading a small event. The parser sees the values as one space-separated stream.
 *
 * <p>Invariant: after a successful read, the parser is at the root and has no bytes left. So no
 * value affects the next one. After a failure, it must be closed.
 */
final class ReusableJsonParser {
  private static final OutputStream DISCARD = OutputStream.nullOutputStream();
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  private final Source source = new Source();
  private final JsonParser in;
  private long parsedBytes;

  ReusableJsonParser(JsonFactory factory) throws IOException {
    // Jackson guesses the charset from the first bytes, and chooses UTF-8 for an empty value.
    source.setValue(EMPTY);
    in = factory.createParser(source);
  }

  /** Deserializes a value, and throws unless the bytes are exactly one JSON value. */
  Object read(JsonFormat format, ByteBuffer json) throws IOException {
    parsedBytes += json.remaining();
    source.setValue(json);
    Object value = in.nextToken() == null ? null : format.read(in);
    int unreadBytes = source.available() + in.releaseBuffered(DISCARD);
    // Do not keep the caller's buffer reachable while this parser is idle.
    source.json = EMPTY;
    // Any unread byte besides the separating space would be parsed as part of the next value.
    if (value == null || unreadBytes > 1 || !in.getParsingContext().inRoot()) {
      throw new CodecException("the bytes are not one value of JSON");
    }
    return value;
  }

  /** Returns the total size of the values parsed so far. */
  long parsedBytes() {
    return parsedBytes;
  }

  void close() throws IOException {
    in.close();
  }

  /**
   * Feeds the parser one value followed by a space. Without the space, the parser would reach the
   * end of the stream after a number.
   */
  private static final class Source extends InputStream {
    private ByteBuffer json = EMPTY;
    private int position;
    private int separatorIndex;

    /** Switches to the next value, without its trailing whitespace. */
    void setValue(ByteBuffer value) {
      json = value;
      position = value.position();
      separatorIndex = value.limit();
      while (separatorIndex > position && isWhitespace(value.get(separatorIndex - 1))) {
        separatorIndex--;
      }
    }

    private static boolean isWhitespace(byte character) {
      return character == ' ' || character == '\n' || character == '\r' || character == '\t';
    }

    @Override
    public int available() {
      return separatorIndex + 1 - position;
    }

    @Override
    public int read(byte[] target, int offset, int maxLength) {
      if (available() == 0) {
        return -1;
      }
      int length = Math.min(maxLength, separatorIndex - position);
      json.get(position, target, offset, length);
      if (length < maxLength) {
        target[offset + length++] = ' ';
      }
      position += length;
      return length;
    }

    @Override
    public int read() {
      byte[] buffer = new byte[1];
      return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
    }
  }
}
