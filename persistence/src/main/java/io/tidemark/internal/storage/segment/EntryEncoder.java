package io.tidemark.internal.storage.segment;

import io.tidemark.internal.record.encoding.Crc32cCombiner;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Encodes the events of one atomic write as journal entries ({@link EntryFormat}), in a pooled
 * buffer that grows as needed. The checksums and other fields that depend on the position in the
 * log are filled in later, so encoding can run outside the journal's writer thread.
 */
public final class EntryEncoder {
  public interface PayloadWriter {
    /**
     * Writes the payload into the buffer. It is called again with a larger buffer after an
     * overflow.
     */
    void write(ByteBuffer into);

    /** Returns the checksum of the bytes between the two positions. */
    default int checksum(ByteBuffer written, int from, int to) {
      return Crc32cCombiner.checksum(written, from, to);
    }
  }

  private static final byte[] ZEROS = new byte[8];

  /**
   * A buffer above this size is replaced by a smaller one if it has more than {@link
   * #MAX_OVERSIZE_FACTOR} times the written size.
   */
  private static final int SMALL_BUFFER_BYTES = 16 * 1024;

  private static final int MAX_OVERSIZE_FACTOR = 8;

  private final WriteBufferPool buffers;
  private ByteBuffer buffer;

  /**
   * Creates an encoder with a buffer from the pool.
   *
   * @param expectedBytes initial size of the buffer
   */
  public EntryEncoder(WriteBufferPool buffers, int expectedBytes) {
    this.buffers = buffers;
    this.buffer = buffers.acquire(expectedBytes);
  }

  /**
   * Appends one entry, without the checksum and the other fields that {@link
   * EntryFormat#completeHeaders} sets later.
   *
   * @param continuesAtomicWrite whether another entry of the same atomic write follows
   */
  public void add(
      long sequenceNr,
      long timestamp,
      int serializerId,
      String manifest,
      String eventManifest,
      String writerUuid,
      boolean continuesAtomicWrite,
      PayloadWriter payload) {
    byte[] manifestUtf8 = encodeUtf8("serializer manifest", manifest);
    byte[] eventManifestUtf8 = encodeUtf8("event manifest", eventManifest);
    byte[] writerUtf8 = encodeUtf8("writer uuid", writerUuid);
    int start = buffer.position();
    int payloadStart =
        start
            + EntryFormat.HEADER_SIZE
            + manifestUtf8.length
            + eventManifestUtf8.length
            + writerUtf8.length;
    ensureCapacity(payloadStart + 8);
    buffer.position(start + EntryFormat.HEADER_SIZE);
    buffer.put(manifestUtf8).put(eventManifestUtf8).put(writerUtf8);
    int payloadEnd = writePayload(payloadStart, payload);
    ensureCapacity(payloadEnd + 8);
    int length = EntryFormat.paddedLength(payloadEnd - start);
    buffer.position(payloadEnd).put(ZEROS, 0, length - (payloadEnd - start));
    buffer.putInt(start + EntryFormat.LENGTH, length);
    if (EntryFormat.hasPrecomputedChecksum(payloadEnd - payloadStart)) {
      buffer.putInt(start + EntryFormat.CRC, payload.checksum(buffer, payloadStart, payloadEnd));
    }
    buffer.putLong(start + EntryFormat.SEQUENCE_NR, sequenceNr);
    buffer.putLong(start + EntryFormat.TIMESTAMP, timestamp);
    buffer.putInt(start + EntryFormat.SERIALIZER_ID, serializerId);
    buffer.putInt(start + EntryFormat.PAYLOAD_LENGTH, payloadEnd - payloadStart);
    buffer.putShort(start + EntryFormat.MANIFEST_LENGTH, (short) manifestUtf8.length);
    buffer.putShort(start + EntryFormat.EVENT_MANIFEST_LENGTH, (short) eventManifestUtf8.length);
    buffer.putShort(start + EntryFormat.WRITER_LENGTH, (short) writerUtf8.length);
    buffer.putShort(
        start + EntryFormat.FLAGS,
        (short) (continuesAtomicWrite ? (EntryFormat.CONTINUES << 8) : 0));
  }

  /**
   * Writes the payload at the position, doubling the buffer until it fits, and returns the position
   * after it.
   */
  private int writePayload(int position, PayloadWriter payload) {
    while (true) {
      try {
        buffer.position(position);
        payload.write(buffer);
        return buffer.position();
      } catch (BufferOverflowException e) {
        buffer.position(position);
        ensureCapacity(Math.multiplyExact(buffer.capacity(), 2));
      }
    }
  }

  /** Grows the buffer to at least this capacity, keeping its position and content. */
  private void ensureCapacity(int capacity) {
    if (capacity > EntryFormat.MAX_ENTRY_BYTES) {
      throw new IllegalArgumentException(
          "An atomic write must not be longer than " + EntryFormat.MAX_ENTRY_BYTES + " bytes");
    }
    if (capacity > buffer.capacity()) {
      ByteBuffer larger = buffers.acquire(Math.max(capacity, buffer.capacity() * 2));
      larger.put(buffer.flip());
      buffers.release(buffer);
      buffer = larger;
    }
  }

  /** Encodes a string field as UTF-8, and throws if it is too long for an entry. */
  private static byte[] encodeUtf8(String fieldName, String text) {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    if (utf8.length > EntryFormat.MAX_STRING_BYTES) {
      throw new IllegalArgumentException(
          "The " + fieldName + " is longer than " + EntryFormat.MAX_STRING_BYTES + " bytes");
    }
    return utf8;
  }

  /**
   * Returns the encoded entries. A small write is first moved out of a large buffer, because the
   * write queue's memory limit counts only the bytes in use.
   */
  public ByteBuffer finish() {
    buffer.flip();
    if (buffer.capacity() > SMALL_BUFFER_BYTES
        && buffer.capacity() / MAX_OVERSIZE_FACTOR > buffer.limit()) {
      ByteBuffer fitting = buffers.acquire(buffer.limit()).put(buffer).flip();
      buffers.release(buffer);
      buffer = fitting;
    }
    return buffer;
  }

  /** Returns the buffer to the pool after encoding has failed. */
  public void releaseBuffer() {
    buffers.release(buffer);
  }
}
