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

  public Header header() {
    ByteBuffer value = ByteBuffer.allocate(2 * Varint.MAX_LONG_BYTES);
    Varint.put(value, previous);
    Varint.put(value, number);
    return new Header(NAME, value.flip());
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
