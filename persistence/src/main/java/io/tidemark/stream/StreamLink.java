package io.tidemark.stream;

import io.tidemark.common.Header;
import io.tidemark.record.Varint;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The header that makes a record a part of its key's stream. The record also needs a {@code
 * KeepFrom} header, or it replaces all records before it.
 *
 * @param previous offset of the stream's record before this one; −1 for none
 * @param number the stream's highest sequence number with this record. It never decreases
 */
public record StreamLink(long previous, long number) {
  public static final String NAME = "tidemark.link";

  private static final ByteBuffer NO_FIELDS = ByteBuffer.allocate(0);

  public Header header() {
    return header(NO_FIELDS);
  }

  /** With further fields of the stream's owner. */
  public Header header(ByteBuffer laterFields) {
    ByteBuffer value = ByteBuffer.allocate(2 * Varint.MAX_LONG_BYTES + laterFields.remaining());
    Varint.put(value, previous);
    Varint.put(value, number);
    return new Header(NAME, value.put(laterFields.duplicate()).flip());
  }

  /** The bytes behind the link; none without one. */
  public static ByteBuffer laterFields(List<Header> headers) {
    for (Header header : headers) {
      if (header.key().equals(NAME)) {
        FieldReader in = new FieldReader(header.value());
        in.number();
        in.number();
        return in.rest();
      }
    }
    return NO_FIELDS;
  }

  /** Returns null without such a header, or if it is too short. Later fields are skipped. */
  public static StreamLink in(List<Header> headers) {
    for (Header header : headers) {
      if (header.key().equals(NAME) && header.value() != null) {
        ByteBuffer value = header.value().duplicate();
        try {
          return new StreamLink(Varint.get(value), Varint.get(value));
        } catch (BufferUnderflowException e) {
          return null;
        }
      }
    }
    return null;
  }
}
