package io.tidemark.internal.journal.segment;

import io.tidemark.internal.record.FileRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Iterates over the entries (serialized events) in one segment file of the local journal, and
 * verifies each entry's checksum.
 */
public final class EntryCursor {
  private static final int CHUNK = 128 * 1024;
  private static final int LITTLE = 4 * 1024;

  private final Segment segment;
  private final long limit;

  /** The file's bytes from {@link #chunkAt} on. */
  private ByteBuffer chunk;

  private long chunkAt;
  private long entryAt;
  private long position;
  private int ahead = CHUNK;

  /**
   * Creates a cursor before the entry at the position. It does not read bytes at or after the
   * limit.
   */
  public EntryCursor(Segment segment, long position, long limit) {
    this(
        segment,
        position,
        limit,
        ByteBuffer.allocate((int) Math.min(CHUNK, Math.max(0, limit - position))));
  }

  /** Creates a cursor that reads into the caller's buffer. */
  public EntryCursor(Segment segment, long position, long limit, ByteBuffer buffer) {
    this.segment = segment;
    this.position = position;
    this.limit = limit;
    this.chunk = buffer.limit(0);
  }

  /** Reduces the read-ahead, for a reader that stops after a few entries. */
  public void readLittleAhead() {
    ahead = LITTLE;
  }

  /** Moves to the next entry. Returns false, and does not move, if there is no valid entry. */
  public boolean advance() throws IOException {
    long available = limit - position;
    if (available < EntryFormat.FIXED || !load(EntryFormat.FIXED)) {
      return false;
    }
    int at = (int) (position - chunkAt);
    if (!EntryFormat.isPlausible(chunk, at, available)) {
      return false;
    }
    int length = chunk.getInt(at + EntryFormat.LENGTH);
    if (!load(length)) {
      return false;
    }
    at = (int) (position - chunkAt);
    int crc =
        EntryFormat.crc(chunk, at, length, EntryFormat.saltAt(segment.header.salt(), position));
    if (crc != chunk.getInt(at + EntryFormat.CRC)) {
      return false;
    }
    entryAt = position;
    position += length;
    return true;
  }

  /** Moves to the next valid entry, skipping any damaged bytes by trying each multiple of 8. Returns false if no valid entry is left. */
  public boolean search() throws IOException {
    for (; limit - position >= EntryFormat.FIXED; position += 8) {
      if (load(EntryFormat.FIXED) && chunk.getInt((int) (position - chunkAt)) != 0 && advance()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Makes this many bytes from the current position available in the buffer, reusing those that are
   * already there. Returns false if the file ends before that.
   */
  private boolean load(int bytes) throws IOException {
    if (position >= chunkAt && position + bytes <= chunkAt + chunk.limit()) {
      return true;
    }
    int kept = (int) Math.max(0, chunkAt + chunk.limit() - position);
    if (position < chunkAt || kept > chunk.limit()) {
      kept = 0;
    }
    ByteBuffer next = bytes > chunk.capacity() ? ByteBuffer.allocate(bytes) : chunk;
    if (next != chunk || kept < chunk.limit()) {
      next.put(0, chunk, chunk.limit() - kept, kept);
    }
    // After a large entry only the next header is read, because the reader may stop here.
    int bytesToRead =
        Math.min(next.capacity(), bytes < ahead / 4 ? ahead : bytes + EntryFormat.FIXED);
    next.clear().position(kept).limit((int) Math.min(bytesToRead, limit - position));
    chunk = next;
    chunkAt = position;
    segment.read(chunk, position + kept);
    chunk.flip();
    return chunk.limit() >= bytes;
  }

  /** Returns the byte position at which the next entry begins, or would begin. */
  public long position() {
    return position;
  }

  /** Adds the current entry to the segment's index. */
  public void addToIndex() {
    segment.index.add(chunk, field(0), entryAt);
  }

  /** Returns the byte position of the current entry in the file. */
  public long entryAt() {
    return entryAt;
  }

  /** Returns the index in the read buffer of the current entry's field at this offset. */
  private int field(int offset) {
    return (int) (entryAt - chunkAt) + offset;
  }

  public long sequenceNr() {
    return chunk.getLong(field(EntryFormat.SEQUENCE_NR));
  }

  /** Returns the sequence number of the preceding entry, which each entry stores to reveal gaps. */
  public long previousSequenceNr() {
    return chunk.getLong(field(EntryFormat.PREVIOUS));
  }

  /** Returns the sequence number up to which the log had been flushed when the current entry was written. */
  public long durableSequenceNr() {
    return chunk.getLong(field(EntryFormat.DURABLE));
  }

  /** Returns whether the next entry belongs to the same atomic write as the current one. */
  public boolean continues() {
    return (chunk.get(field(EntryFormat.FLAGS)) & EntryFormat.CONTINUES) != 0;
  }

  private int stringLength(int offset) {
    return Short.toUnsignedInt(chunk.getShort(field(offset)));
  }

  /** Returns the current entry's serialized event, which is valid only until the cursor moves. */
  public ByteBuffer payload() {
    return chunk.slice(payloadAt(), chunk.getInt(field(EntryFormat.PAYLOAD_LENGTH)));
  }

  /** Returns the location of the current entry's serialized event in the file, for a zero-copy transfer. */
  public FileRegion payloadRegion() {
    return new FileRegion(
        segment, chunkAt + payloadAt(), chunk.getInt(field(EntryFormat.PAYLOAD_LENGTH)));
  }

  private int payloadAt() {
    return field(EntryFormat.FIXED)
        + stringLength(EntryFormat.MANIFEST_LENGTH)
        + stringLength(EntryFormat.EVENT_MANIFEST_LENGTH)
        + stringLength(EntryFormat.WRITER_LENGTH);
  }

  /** Decodes the current entry. Its payload is valid only until the cursor moves. */
  public StoredEntry entry() {
    int manifest = stringLength(EntryFormat.MANIFEST_LENGTH);
    int eventManifest = stringLength(EntryFormat.EVENT_MANIFEST_LENGTH);
    int writer = stringLength(EntryFormat.WRITER_LENGTH);
    int at = field(EntryFormat.FIXED);
    return new StoredEntry(
        sequenceNr(),
        chunk.getLong(field(EntryFormat.TIMESTAMP)),
        chunk.getInt(field(EntryFormat.SERIALIZER_ID)),
        utf8(at, manifest),
        utf8(at + manifest, eventManifest),
        utf8(at + manifest + eventManifest, writer),
        payload());
  }

  private String utf8(int at, int length) {
    byte[] bytes = new byte[length];
    chunk.get(at, bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
