package io.tidemark.internal.format;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.Header;
import io.tidemark.internal.record.encoding.Varint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A record header that points to the previous record with the same key. The records of a key, such
 * as an entity's events, thus form a linked list (a stream) that can be read without scanning the
 * partition.
 *
 * <p>Most such records must also tell compaction to keep their predecessors. To save space, they
 * store the link as the value of the header {@link KeepFromHeader#KEEP_ALL} instead of having two
 * headers.
 *
 * @param previous offset of the stream's record before this one; −1 for none
 * @param number the key's highest sequence number up to and including this record, such as that of
 *     an entity's last event. It never decreases
 */
public record StreamLinkHeader(long previous, long number) {
  public static final String NAME = "tidemark.link";

  /**
   * Returns the header for a record that supersedes all earlier ones of its key, unless it also has
   * a {@link KeepFromHeader} header.
   */
  public Header header() {
    return new Header(NAME, fields(0).flip());
  }

  /** Returns the headers that link a record of an internal topic to its predecessor, and let compaction remove the key's records below the given offset. With offset 0, all records are kept. */
  public List<Header> headers(long keepFrom) {
    return keepFrom == 0
        ? List.of(new Header(KeepFromHeader.KEEP_ALL, fields(0).flip()))
        : List.of(header(), KeepFromHeader.header(keepFrom));
  }

  /** Returns the headers of {@link #headers(long)}, followed by one more header. */
  public List<Header> headers(long keepFrom, Header other) {
    List<Header> all = new ArrayList<>(headers(keepFrom));
    all.add(other);
    return all;
  }

  /** Encodes the link as a header value, leaving room for the caller to append further fields. */
  public ByteBuffer fields(int laterBytes) {
    ByteBuffer value =
        ByteBuffer.allocate(Varint.sizeOf(previous) + Varint.sizeOf(number) + laterBytes);
    Varint.put(value, previous);
    Varint.put(value, number);
    return value;
  }

  /** Returns a reader for the fields that follow the link. The headers must contain a link. */
  public static FieldReader laterFields(List<Header> headers) {
    FieldReader in = fieldsIn(headers);
    if (in == null) { throw missingLink(); }
in.number();
    in.number();
    return in;
  }

  /** Returns the link in a record's headers, or null if it is missing or too short. */
  public static @Nullable StreamLinkHeader in(List<Header> headers) {
    FieldReader in = fieldsIn(headers);
    try {
      return in == null ? null : new StreamLinkHeader(in.number(), in.number());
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
StreamLinkHeader link = in(headers);
if (link == null) { throw missingLink(); }
return link;
}

private static IllegalStateException missingLink() { return new IllegalStateException("every record of a stream must have a link header"); }

/** Returns a reader for the value of the header that holds the link, or null if there is none. */
private static @Nullable FieldReader fieldsIn(List<Header> headers) {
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
