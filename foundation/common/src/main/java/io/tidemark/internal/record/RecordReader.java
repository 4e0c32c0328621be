package io.tidemark.internal.record;

import static io.tidemark.internal.record.BatchLayout.MIN_RECORD_BYTES;

import io.tidemark.common.Header;
import io.tidemark.internal.record.encoding.Varint;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the records of a batch. {@link #next} checks a whole record and stores only the
 * positions of its parts, so validating a batch allocates nothing per record. {@link #record}
 * creates a {@code Record} for the current position when the caller needs one.
 */
public final class RecordReader {
  /**
   * The maximum number of headers in a produced record. It is limited because a header of 2 bytes
   * takes about 100 in a reader's heap.
   */
  public static final int MAX_HEADERS = 1_000;

  private static final int ABSENT = -1;

  private final ByteBuffer payload;
  private final int end;
  private final long baseOffset;
  private final long baseTimestamp;
  private final boolean logAppendTime;
  private final int lastOffsetDelta;
  private final int recordCount;

  private int position;
  private int recordsRead;

  /** The current record's offset relative to the base offset, or −1 before the first record. */
  private int offsetDelta = -1;

  private long timestampDelta;
  private int bodyPosition;
  private int keyPosition;
  private int keyLength;
  private int valuePosition;
  private int valueLength;
  private int headersPosition;
  private int headerCount;

  /**
   * The headers that were read last. Their names are reused, because the records of a batch mostly
   * have the same ones.
   */
  private List<Header> lastHeaders = List.of();

  /**
   * Creates a reader that is positioned before the first record of a decompressed payload.
   *
   * @param baseTimestamp with {@code logAppendTime}, the timestamp of all records
   */
  RecordReader(
      ByteBuffer payload,
      int recordCount,
      long baseOffset,
      int lastOffsetDelta,
      long baseTimestamp,
      boolean logAppendTime) {
    this.payload = payload;
    this.end = payload.limit();
    this.baseOffset = baseOffset;
    this.baseTimestamp = baseTimestamp;
    this.logAppendTime = logAppendTime;
    this.lastOffsetDelta = lastOffsetDelta;
    this.recordCount = recordCount;
    if (recordCount > end / MIN_RECORD_BYTES) {
      throw corruptBatch("%s records cannot fit into %s bytes".formatted(recordCount, end));
    }
  }

  /**
   * Moves to the next record. Returns false after the last one, and then checks that no bytes are
   * left.
   */
  public boolean next() {
    if (recordsRead == recordCount) {
      if (position != end) {
        throw corruptBatch("%s extra bytes after its last record".formatted(end - position));
      }
      return false;
    }
    int length = readVarint(end);
    if (length < 0 || length > end - position) {
      throw corrupt("length %s, but only %s bytes left".formatted(length, end - position));
    }
    int recordEnd = position + length;
    readByte(recordEnd); // The record's attributes; Kafka does not use them.
    timestampDelta = readVarlong(recordEnd);
    int delta = readVarint(recordEnd);
    if (delta <= offsetDelta || delta > lastOffsetDelta) {
      throw corrupt(
          "offset delta is %s, but must be above %s and at most %s"
              .formatted(delta, offsetDelta, lastOffsetDelta));
    }
    offsetDelta = delta;
    bodyPosition = position;
    keyLength = readLength(recordEnd, "key", ABSENT);
    keyPosition = skip(keyLength);
    valueLength = readLength(recordEnd, "value", ABSENT);
    valuePosition = skip(valueLength);
    checkHeaders(recordEnd);
    if (position != recordEnd) {
      throw corrupt("%s extra bytes after its headers".formatted(recordEnd - position));
    }
    recordsRead++;
    return true;
  }

  /** Returns the offset of the current record, relative to the batch's base offset. */
  int offsetDelta() {
    return offsetDelta;
  }

  int headerCount() {
    return headerCount;
  }

  /** Returns the size of all records, after decompression. */
  int payloadBytes() {
    return end;
  }

  /** Returns the size of the buffer that this reader keeps, if its batch was compressed. */
  public int retainedBytes() {
    return payload.capacity();
  }

  /** Returns how many records follow the current one. */
  public int remainingCount() {
    return recordCount - recordsRead;
  }

  /**
   * Moves past the next records, and returns a reader with a copy of only them. It has at least one
   * record, and no more than are needed to reach the given size.
   */
  public RecordReader copyNext(int bytes) {
    int start = position;
    int readBefore = recordsRead;
    boolean hasMore = next();
    while (hasMore && position - start < bytes) {
      hasMore = next();
    }
    ByteBuffer copy =
        ByteBuffer.allocate(position - start).put(0, payload, start, position - start);
    return new RecordReader(
        copy.asReadOnlyBuffer(),
        recordsRead - readBefore,
        baseOffset,
        lastOffsetDelta,
        baseTimestamp,
        logAppendTime);
  }

  /** Returns whether no record follows. Offsets that compaction has removed may still follow. */
  public boolean isAtLast() {
    return recordsRead == recordCount;
  }

  public Record record() {
    return new Record(offset(), timestamp(), key(), value(), headers());
  }

  public long offset() {
    return baseOffset + offsetDelta;
  }

  /** Returns the current record's timestamp in milliseconds since the epoch. */
  public long timestamp() {
    return logAppendTime ? baseTimestamp : baseTimestamp + timestampDelta;
  }

  /** Returns a new read-only view of the current record's key, or null if it has none. */
  public @Nullable ByteBuffer key() {
    return view(keyPosition, keyLength);
  }

  /** Returns a new read-only view of the current record's value, or null if it has none. */
  public @Nullable ByteBuffer value() {
    return view(valuePosition, valueLength);
  }

  /**
   * Returns the key of a record that is known to have one.
   *
   * @throws IllegalStateException if the current record has no key
   */
  public ByteBuffer requireKey() {
    ByteBuffer key = key();
    if (key == null) {
      throw new IllegalStateException("the record at offset " + offset() + " must have a key");
    }
    return key;
  }

  public boolean hasKey() {
    return keyLength != ABSENT;
  }

  public boolean hasValue() {
    return valueLength != ABSENT;
  }

  /** Returns the encoded size of the current record's key, value and headers. */
  public int bodyBytes() {
    return position - bodyPosition;
  }

  /** Returns the current record's key, value and headers in their encoded form. */
  ByteBuffer body() {
    return payload.slice(bodyPosition, bodyBytes());
  }

  /**
   * Returns the value of the current record's last header with this name. The result is null if
   * there is no such header, and empty if the header has no value.
   *
   * @param name the header's name, which must be ASCII
   */
  public @Nullable ByteBuffer header(String name) {
    int start = findHeader(name);
    if (start == ABSENT) {
      return null;
    }
    int recordEnd = position;
    position = start;
    int length = Math.max(0, readVarint(recordEnd));
    ByteBuffer value = view(position, length);
    position = recordEnd;
    return value;
  }

  /**
   * Returns whether the current record has a header with this name.
   *
   * @param name the header's name, which must be ASCII
   */
  public boolean hasHeader(String name) {
    return findHeader(name) != ABSENT;
  }

  /** Returns the position of the value's length in the last header with this name, or −1. */
  private int findHeader(String name) {
    int found = ABSENT;
    int recordEnd = position;
    position = headersPosition;
    for (int i = 0; i < headerCount; i++) {
      int length = readVarint(recordEnd);
      if (equalsAscii(name, skip(length), length)) {
        found = position;
      }
      skip(readVarint(recordEnd));
    }
    return found;
  }

  /** Returns whether the bytes spell the text. Non-ASCII bytes are negative, and so never match. */
  private boolean equalsAscii(String text, int start, int length) {
    boolean isSame = text.length() == length;
    for (int i = 0; isSame && i < length; i++) {
      isSame = payload.get(start + i) == text.charAt(i);
    }
    return isSame;
  }

  public List<Header> headers() {
    return headerCount == 0 ? List.of() : readHeaders();
  }

  /** Skips the current record's headers, and checks that their lengths fit into the record. */
  private void checkHeaders(int recordEnd) {
    headerCount = readVarint(recordEnd);
    // A header takes at least two bytes.
    if (headerCount < 0 || headerCount > (recordEnd - position) / 2) {
      throw corrupt(
          "%s headers do not fit into %s bytes".formatted(headerCount, recordEnd - position));
    }
    headersPosition = position;
    for (int i = 0; i < headerCount; i++) {
      skip(readLength(recordEnd, "header key", 0));
      skip(readLength(recordEnd, "header value", ABSENT));
    }
  }

  /**
   * Decodes the current record's headers, which {@link #checkHeaders} has validated. The read
   * position ends up where it was.
   */
  private List<Header> readHeaders() {
    int recordEnd = position;
    position = headersPosition;
    if (headerCount <= 2) {
      Header first = readHeader(0, recordEnd);
      lastHeaders = headerCount == 1 ? List.of(first) : List.of(first, readHeader(1, recordEnd));
    } else {
      List<Header> headers = new ArrayList<>(headerCount);
      for (int i = 0; i < headerCount; i++) {
        headers.add(readHeader(i, recordEnd));
      }
      lastHeaders = Collections.unmodifiableList(headers);
    }
    return lastHeaders;
  }

  private Header readHeader(int index, int limit) {
    int nameLength = readVarint(limit);
    int namePosition = skip(nameLength);
    String name = index < lastHeaders.size() ? lastHeaders.get(index).key() : "";
    if (!equalsAscii(name, namePosition, nameLength)) {
      byte[] bytes = new byte[nameLength];
      payload.get(namePosition, bytes);
      name = new String(bytes, StandardCharsets.UTF_8);
    }
    int length = readVarint(limit);
    return new Header(name, view(skip(length), length));
  }

  private @Nullable ByteBuffer view(int start, int length) {
    return length == ABSENT ? null : payload.slice(start, length);
  }

  private int readLength(int limit, String fieldName, int minLength) {
    int length = readVarint(limit);
    if (length < minLength || length > limit - position) {
      throw corrupt(
          "%s has length %s, but only %s bytes are left"
              .formatted(fieldName, length, limit - position));
    }
    return length;
  }

  /**
   * Advances past a field, and returns the position at which it begins. An absent field, whose
   * length is −1, takes no bytes.
   */
  private int skip(int length) {
    int start = position;
    position += Math.max(length, 0);
    return start;
  }

  private byte readByte(int limit) {
    if (position >= limit) {
      throw corrupt("ends inside a field");
    }
    return payload.get(position++);
  }

  /**
   * Reads a varint. The first two bytes are read without a loop, because nearly all varints are
   * that short.
   */
  private int readVarint(int limit) {
    int first = readByte(limit);
    if (first >= 0) {
      return Varint.unzigzag(first);
    }
    int second = readByte(limit);
    int raw = (first & 0x7f) | ((second & 0x7f) << 7);
    return second >= 0 ? Varint.unzigzag(raw) : readRestOfVarint(raw, limit);
  }

  private int readRestOfVarint(int firstTwo, int limit) {
    int raw = firstTwo;
    for (int shift = 14; shift < Varint.MAX_INT_BYTES * 7; shift += 7) {
      byte b = readByte(limit);
      raw |= (b & 0x7f) << shift;
      if (b >= 0) {
        // Java's clients drop the bits that overflow, but librdkafka reads them as a larger number.
        if ((long) b << shift > 0xffff_ffffL) {
          throw corrupt("a varint of more than 32 bits");
        }
        return Varint.unzigzag(raw);
      }
    }
    throw corrupt("a varint of more than %s bytes".formatted(Varint.MAX_INT_BYTES));
  }

  private long readVarlong(int limit) {
    int first = readByte(limit);
    return first >= 0 ? Varint.unzigzag(first) : readRestOfVarlong(first & 0x7f, limit);
  }

  private long readRestOfVarlong(int first, int limit) {
    long raw = first;
    for (int shift = 7; shift < Varint.MAX_LONG_BYTES * 7; shift += 7) {
      byte b = readByte(limit);
      raw |= (b & 0x7fL) << shift;
      if (b >= 0) {
        return Varint.unzigzag(raw);
      }
    }
    throw corrupt("a varlong of more than %s bytes".formatted(Varint.MAX_LONG_BYTES));
  }

  private CorruptRecordException corrupt(String reason) {
    return corruptBatch("record %s: %s".formatted(recordsRead, reason));
  }

  private CorruptRecordException corruptBatch(String reason) {
    return CorruptRecordException.inBatch(baseOffset, reason, null);
  }
}
