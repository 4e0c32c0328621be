package io.tidemark.internal.storage.segment;

import io.tidemark.internal.record.FileRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Iterates over the entries (serialized events) in one segment file of the local journal, and
 * verifies each entry's checksum.
 */
public final class EntryCursor {
  private static final int READ_AHEAD_BYTES = 128 * 1024;
  private static final int SMALL_READ_AHEAD_BYTES = 4 * 1024;

  private final Segment segment;
  private final long limit;

  /** The file's bytes from {@link #chunkPosition} on. */
  private ByteBuffer chunk;

  private long chunkPosition;
  private long entryPosition;
  private long position;
  private int readAheadBytes = READ_AHEAD_BYTES;

  /**
   * Creates a cursor before the entry at the position. It does not read bytes at or after the
   * limit.
   */
  public EntryCursor(Segment segment, long position, long limit) {
    this(
        segment,
        position,
        limit,
        ByteBuffer.allocate((int) Math.min(READ_AHEAD_BYTES, Math.max(0, limit - position))));
  }

  /** Creates a cursor that reads into the caller's buffer. */
  public EntryCursor(Segment segment, long position, long limit, ByteBuffer buffer) {
    this.segment = segment;
    this.position = position;
    this.limit = limit;
    this.chunk = buffer.limit(0);
  }

  /**
   * Reads as much as the buffer holds. If the buffer has room for all bytes up to the limit, the
   * entries' payloads then stay valid when the cursor moves. Returns false if the file ends early.
   */
  public boolean fillBuffer() throws IOException {
    return ensureBuffered((int) Math.min(chunk.capacity(), limit - position));
  }

  /** Reduces the read-ahead, for a reader that stops after a few entries. */
  public void reduceReadAhead() {
    readAheadBytes = SMALL_READ_AHEAD_BYTES;
  }

  /** Moves to the next entry. Returns false, and does not move, if there is no valid entry. */
  public boolean advance() throws IOException {
    long available = limit - position;
    if (available < EntryFormat.HEADER_SIZE || !ensureBuffered(EntryFormat.HEADER_SIZE)) {
      return false;
    }
    int index = (int) (position - chunkPosition);
    if (!EntryFormat.hasValidLengths(chunk, index, available)) {
      return false;
    }
    int length = chunk.getInt(index + EntryFormat.LENGTH);
    if (!ensureBuffered(length)) {
      return false;
    }
    index = (int) (position - chunkPosition);
    int crc =
        EntryFormat.crc(chunk, index, length, EntryFormat.saltAt(segment.header.salt(), position));
    if (crc != chunk.getInt(index + EntryFormat.CRC)) {
      return false;
    }
    entryPosition = position;
    position += length;
    return true;
  }

  /**
   * Moves to the next valid entry, skipping any damaged bytes by trying each multiple of 8. Returns
   * false if no valid entry is left.
   */
  public boolean advanceSkippingDamage() throws IOException {
    for (; limit - position >= EntryFormat.HEADER_SIZE; position += 8) {
      if (ensureBuffered(EntryFormat.HEADER_SIZE)
          && chunk.getInt((int) (position - chunkPosition)) != 0
          && advance()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Makes this many bytes from the current position available in the buffer, reusing those that are
   * already there. Returns false if the file ends before that.
   */
  private boolean ensureBuffered(int bytes) throws IOException {
    if (position >= chunkPosition && position + bytes <= chunkPosition + chunk.limit()) {
      return true;
    }
    int keptBytes = (int) Math.max(0, chunkPosition + chunk.limit() - position);
    if (position < chunkPosition || keptBytes > chunk.limit()) {
      keptBytes = 0;
    }
    ByteBuffer next = bytes > chunk.capacity() ? ByteBuffer.allocate(bytes) : chunk;
    if (next != chunk || keptBytes < chunk.limit()) {
      next.put(0, chunk, chunk.limit() - keptBytes, keptBytes);
    }
    // After a large entry only the next header is read, because the reader may stop here.
    int bytesToRead =
        Math.min(
            next.capacity(),
            bytes < readAheadBytes / 4 ? readAheadBytes : bytes + EntryFormat.HEADER_SIZE);
    next.clear().position(keptBytes).limit((int) Math.min(bytesToRead, limit - position));
    chunk = next;
    chunkPosition = position;
    segment.read(chunk, position + keptBytes);
    chunk.flip();
    return chunk.limit() >= bytes;
  }

  /** Returns the byte position at which the next entry begins, or would begin. */
  public long position() {
    return position;
  }

  /** Adds the current entry to the segment's index. */
  public void addToIndex() {
    segment.index.add(chunk, fieldIndex(0), entryPosition);
  }

  /** Returns the byte position of the current entry in the file. */
  public long entryPosition() {
    return entryPosition;
  }

  /** Returns the index in the read buffer of the current entry's field at this offset. */
  private int fieldIndex(int fieldOffset) {
    return (int) (entryPosition - chunkPosition) + fieldOffset;
  }

  public long sequenceNr() {
    return chunk.getLong(fieldIndex(EntryFormat.SEQUENCE_NR));
  }

  /** Returns the sequence number of the preceding entry, which each entry stores to reveal gaps. */
  public long previousSequenceNr() {
    return chunk.getLong(fieldIndex(EntryFormat.PREVIOUS_SEQUENCE_NR));
  }

  /**
   * Returns the sequence number up to which the log had been flushed when the current entry was
   * written.
   */
  public long durableSequenceNr() {
    return chunk.getLong(fieldIndex(EntryFormat.DURABLE_SEQUENCE_NR));
  }

  /** Returns whether the next entry belongs to the same atomic write as the current one. */
  public boolean continuesAtomicWrite() {
    return (chunk.get(fieldIndex(EntryFormat.FLAGS)) & EntryFormat.CONTINUES) != 0;
  }

  private int stringLength(int fieldOffset) {
    return Short.toUnsignedInt(chunk.getShort(fieldIndex(fieldOffset)));
  }

  /** Returns the current entry's serialized event, which is valid only until the cursor moves. */
  public ByteBuffer payload() {
    return chunk.slice(payloadIndex(), chunk.getInt(fieldIndex(EntryFormat.PAYLOAD_LENGTH)));
  }

  /**
   * Returns the location of the current entry's serialized event in the file, for a zero-copy
   * transfer.
   */
  public FileRegion payloadRegion() {
    return new FileRegion(
        segment,
        chunkPosition + payloadIndex(),
        chunk.getInt(fieldIndex(EntryFormat.PAYLOAD_LENGTH)));
  }

  private int payloadIndex() {
    return fieldIndex(EntryFormat.HEADER_SIZE)
        + stringLength(EntryFormat.MANIFEST_LENGTH)
        + stringLength(EntryFormat.EVENT_MANIFEST_LENGTH)
        + stringLength(EntryFormat.WRITER_LENGTH);
  }

  /** Decodes the current entry. Its payload is valid only until the cursor moves. */
  public StoredEntry entry() {
    int manifestLength = stringLength(EntryFormat.MANIFEST_LENGTH);
    int eventManifestLength = stringLength(EntryFormat.EVENT_MANIFEST_LENGTH);
    int writerUuidLength = stringLength(EntryFormat.WRITER_LENGTH);
    int index = fieldIndex(EntryFormat.HEADER_SIZE);
    return new StoredEntry(
        sequenceNr(),
        chunk.getLong(fieldIndex(EntryFormat.TIMESTAMP)),
        chunk.getInt(fieldIndex(EntryFormat.SERIALIZER_ID)),
        readUtf8(index, manifestLength),
        readUtf8(index + manifestLength, eventManifestLength),
        readUtf8(index + manifestLength + eventManifestLength, writerUuidLength),
        payload());
  }

  private String readUtf8(int index, int length) {
    byte[] bytes = new byte[length];
    chunk.get(index, bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
