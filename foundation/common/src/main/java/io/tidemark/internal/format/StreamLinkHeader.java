package io.tidemark.internal.format;

import io.tidemark.common.Header;
import io.tidemark.internal.record.encoding.Varint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record header that points to the previous record with the same key. The records of a key, such
 * as an entity's events, thus form a linked list (a stream) that can be read without scanning the
 * partition.
 *
 * <p>Most such records must also tell compaction to keep their predecessors. To save space, they
 * store the link as the value of the header {@link KeepFromHeader#KEEP_ALL} instead of having two
 * headers.
 *
 * @param previousOffset offset of the stream's record before this one; −1 for none
 * @param sequenceNr the key's highest sequence number up to and including this record, such as that
 *     of an entity's last event. It never decreases
 */
public record StreamLinkHeader(long previousOffset, long sequenceNr) {
  public static final String NAME = "tidemark.link";

  /**
   * Returns the header for a record that supersedes all earlier ones of its key, unless it also has
   * a {@link KeepFromHeader} header.
   */
  public Header header() {
    return new Header(NAME, encode(0).flip());
  }

  /**
   * Returns the headers that link a record of an internal topic to its predecessor, and let
   * compaction remove the key's records below the given offset. With offset 0, all records are
   * kept.
   */
  public List<Header> headers(long keepFromOffset) {
    return keepFromOffset == 0
        ? List.of(new Header(KeepFromHeader.KEEP_ALL, encode(0).flip()))
        : List.of(header(), KeepFromHeader.header(keepFromOffset));
  }

  /** Returns the headers of {@link #headers(long)}, followed by one more header. */
  public List<Header> headers(long keepFromOffset, Header extraHeader) {
    List<Header> headers = new ArrayList<>(headers(keepFromOffset));
    headers.add(extraHeader);
    return headers;
  }

  /** Encodes the link as a header value, leaving room for the caller to append further fields. */
  public ByteBuffer encode(int extraBytes) {
    ByteBuffer value =
        ByteBuffer.allocate(Varint.sizeOf(previousOffset) + Varint.sizeOf(sequenceNr) + extraBytes);
    Varint.put(value, previousOffset);
    Varint.put(value, sequenceNr);
    return value;
  }

  /** Returns a reader for the fields that follow the link. The headers must contain a link. */
  public static FieldReader extraFields(List<Header> headers) {
    FieldReader in = findLinkValue(headers);
    if (in == null) {
      throw missingLink();
    }
    in.readVarlong();
    in.readVarlong();
    return in;
  }

  /** Returns the link in a record's headers, or null if it is missing or too short. */
  public static @Nullable StreamLinkHeader findIn(List<Header> headers) {
    FieldReader in = findLinkValue(headers);
    try {
      return in == null ? null : new StreamLinkHeader(in.readVarlong(), in.readVarlong());
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  /**
   * Returns the link of a record that is known to belong to a stream.
   *
   * @throws IllegalStateException if the headers have no link
   */
  public static StreamLinkHeader requireIn(List<Header> headers) {
    StreamLinkHeader link = findIn(headers);
    if (link == null) {
      throw missingLink();
    }
    return link;
  }

  private static IllegalStateException missingLink() {
    return new IllegalStateException("every record of a stream must have a link header");
  }

  /** Returns a reader for the value of the header that holds the link, or null if there is none. */
  private static @Nullable FieldReader findLinkValue(List<Header> headers) {
    for (int i = 0; i < headers.size(); i++) {
      Header header = headers.get(i);
      if ((header.key().equals(KeepFromHeader.KEEP_ALL) || header.key().equals(NAME))
          && header.value() != null) {
        return new FieldReader(header.value());
      }
    }
    return null;
  }
}
