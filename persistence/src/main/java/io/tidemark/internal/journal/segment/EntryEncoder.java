package io.tidemark.internal.journal.segment;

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
      return Crc32cCombiner.of(written, from, to);
    }
  }

  private static final byte[] ZEROS = new byte[8];

  /**
   * A buffer above this size is replaced by a smaller one if it has more than {@link #MAX_ROOM}
   * times the written size.
   */
  private static final int SMALL = 16 * 1024;

  private static final int MAX_ROOM = 8;

  private final WriteBufferPool buffers;
  private ByteBuffer bytes;

  /**
   * Creates an encoder with a buffer from the pool.
   *
   * @param expected initial size of the buffer
   */
  public EntryEncoder(WriteBufferPool buffers, int expected) {
    this.buffers = buffers;
    this.bytes = buffers.take(expected);
  }

  /**
   * Appends one entry, without the checksum and the other fields that {@link EntryFormat#seal} sets later.
   *
   * @param continues whether another entry of the same atomic write follows
   */
  public void add(
      long sequenceNr,
      long timestamp,
      int serializerId,
      String manifest,
      String eventManifest,
      String writerUuid,
      boolean continues,
      PayloadWriter payload) {
    byte[] manifestUtf8 = utf8("serializer manifest", manifest);
    byte[] eventManifestUtf8 = utf8("event manifest", eventManifest);
    byte[] writerUtf8 = utf8("writer uuid", writerUuid);
    int start = bytes.position();
    int payloadAt =
        start
            + EntryFormat.FIXED
            + manifestUtf8.length
            + eventManifestUtf8.length
            + writerUtf8.length;
    reserve(payloadAt + 8);
    bytes.position(start + EntryFormat.FIXED);
    bytes.put(manifestUtf8).put(eventManifestUtf8).put(writerUtf8);
    int payloadEnd = writePayload(payloadAt, payload);
    reserve(payloadEnd + 8);
    int length = EntryFormat.padded(payloadEnd - start);
    bytes.position(payloadEnd).put(ZEROS, 0, length - (payloadEnd - start));
    bytes.putInt(start + EntryFormat.LENGTH, length);
    if (EntryFormat.hasPrecomputedChecksum(payloadEnd - payloadAt)) {
      bytes.putInt(start + EntryFormat.CRC, payload.checksum(bytes, payloadAt, payloadEnd));
    }
    bytes.putLong(start + EntryFormat.SEQUENCE_NR, sequenceNr);
    bytes.putLong(start + EntryFormat.TIMESTAMP, timestamp);
    bytes.putInt(start + EntryFormat.SERIALIZER_ID, serializerId);
    bytes.putInt(start + EntryFormat.PAYLOAD_LENGTH, payloadEnd - payloadAt);
    bytes.putShort(start + EntryFormat.MANIFEST_LENGTH, (short) manifestUtf8.length);
    bytes.putShort(start + EntryFormat.EVENT_MANIFEST_LENGTH, (short) eventManifestUtf8.length);
    bytes.putShort(start + EntryFormat.WRITER_LENGTH, (short) writerUtf8.length);
    bytes.putShort(start + EntryFormat.FLAGS, (short) (continues ? (EntryFormat.CONTINUES << 8) : 0));
  }

  /** Writes the payload at the position, doubling the buffer until it fits, and returns the position after it. */
  private int writePayload(int at, PayloadWriter payload) {
    while (true) {
      try {
        bytes.position(at);
        payload.write(bytes);
        return bytes.position();
      } catch (BufferOverflowException e) {
        bytes.position(at);
        reserve(Math.multiplyExact(bytes.capacity(), 2));
      }
    }
  }

  /** Grows the buffer to at least this capacity, keeping its position and content. */
  private void reserve(int capacity) {
    if (capacity > EntryFormat.LONGEST) {
      throw new IllegalArgumentException(
          "An atomic write must not be longer than " + EntryFormat.LONGEST + " bytes");
    }
    if (capacity > bytes.capacity()) {
      ByteBuffer larger = buffers.take(Math.max(capacity, bytes.capacity() * 2));
      larger.put(bytes.flip());
      buffers.giveBack(bytes);
      bytes = larger;
    }
  }

  /** Encodes a string field as UTF-8, and throws if it is too long for an entry. */
  private static byte[] utf8(String what, String text) {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    if (utf8.length > EntryFormat.LONGEST_STRING) {
      throw new IllegalArgumentException(
          "The " + what + " is longer than " + EntryFormat.LONGEST_STRING + " bytes");
    }
    return utf8;
  }

  /**
   * Returns the encoded entries. A small write is first moved out of a large buffer, because the
   * write queue's memory limit counts only the bytes in use.
   */
  public ByteBuffer finish() {
    bytes.flip();
    if (bytes.capacity() > SMALL && bytes.capacity() / MAX_ROOM > bytes.limit()) {
      ByteBuffer fitting = buffers.take(bytes.limit()).put(bytes).flip();
      buffers.giveBack(bytes);
      bytes = fitting;
    }
    return bytes;
  }

  /** Returns the buffer to the pool after encoding has failed. */
  public void abandon() {
    buffers.giveBack(bytes);
  }
}
