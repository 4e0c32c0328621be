package io.tidemark.machine.internal.codec.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import io.tidemark.machine.internal.codec.schema.CodecException;
import io.tidemark.machine.internal.codec.schema.JsonFormat;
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
  private long bytes;

  ReusableJsonParser(JsonFactory factory) throws IOException {
    // Jackson guesses the charset from the first bytes, and chooses UTF-8 for an empty value.
    source.begin(EMPTY);
    in = factory.createParser(source);
  }

  /** Deserializes a value, and throws unless the bytes are exactly one JSON value. */
  Object read(JsonFormat format, ByteBuffer json) throws IOException {
    bytes += json.remaining();
    source.begin(json);
    Object value = in.nextToken() == null ? null : format.read(in);
    int unread = source.available() + in.releaseBuffered(DISCARD);
    // Do not keep the caller's buffer reachable while this parser is idle.
source.json = EMPTY;
    // Any unread byte besides the separating space would be parsed as part of the next value.
    if (value == null || unread > 1 || !in.getParsingContext().inRoot()) {
      throw new CodecException("the bytes are not one value of JSON");
    }
    return value;
  }

  /** Returns the total size of the values parsed so far. */
  long bytes() {
    return bytes;
  }

  void close() throws IOException {
    in.close();
  }

  /** Feeds the parser one value followed by a space. Without the space, the parser would reach the end of the stream after a number. */
  private static final class Source extends InputStream {
    private ByteBuffer json = EMPTY;
    private int position;
    private int spaceAt;

    /** Switches to the next value, without its trailing whitespace. */
    void begin(ByteBuffer value) {
      json = value;
      position = value.position();
      spaceAt = value.limit();
      while (spaceAt > position && isSpace(value.get(spaceAt - 1))) {
        spaceAt--;
      }
    }

    private static boolean isSpace(byte it) {
      return it == ' ' || it == '\n' || it == '\r' || it == '\t';
    }

    @Override
    public int available() {
      return spaceAt + 1 - position;
    }

    @Override
    public int read(byte[] target, int from, int room) {
      if (available() == 0) {
        return -1;
      }
      int length = Math.min(room, spaceAt - position);
      json.get(position, target, from, length);
      if (length < room) {
        target[from + length++] = ' ';
      }
      position += length;
      return length;
    }

    @Override
    public int read() {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }
  }
}
