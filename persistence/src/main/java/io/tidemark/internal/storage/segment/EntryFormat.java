package io.tidemark.internal.storage.segment;

import io.tidemark.internal.record.encoding.Crc32cCombiner;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Defines the binary layout and the checksum of a journal entry, which stores one persisted event
 * in a segment file. The constants are byte positions within the entry. Fields are big-endian, and
 * entries are aligned to 8 bytes so that a reader can search for the next entry after damage. See
 * {@code docs/internals/formats.md}.
 */
public final class EntryFormat {
  static final int LENGTH = 0;
  public static final int CRC = 4;
  public static final int SEQUENCE_NR = 8;
  static final int PREVIOUS_SEQUENCE_NR = 16;
  static final int DURABLE_SEQUENCE_NR = 24;
  static final int TIMESTAMP = 32;
  static final int SERIALIZER_ID = 40;
  static final int PAYLOAD_LENGTH = 44;
  static final int MANIFEST_LENGTH = 48;
  static final int EVENT_MANIFEST_LENGTH = 50;
  static final int WRITER_LENGTH = 52;
  static final int FLAGS = 54;
  public static final int HEADER_SIZE = 56;

  /** The flag that says that the next entry belongs to the same atomic write. */
  static final byte CONTINUES = 1;

  static final int MAX_STRING_BYTES = 0xffff;

  /** Maximum size of an entry. An entry up to this size gets its own segment if necessary. */
  static final int MAX_ENTRY_BYTES = 1 << 30;

  private EntryFormat() {}

  /** Rounds a length up to a multiple of 8. */
  static int paddedLength(int length) {
    return (length + 7) & ~7;
  }

  /**
   * Returns whether a payload is large enough for its checksum to be computed during encoding. The
   * entry's checksum field then holds that value until {@link #completeHeaders} completes the
   * entry.
   */
  static boolean hasPrecomputedChecksum(int payloadLength) {
    return payloadLength >= Crc32cCombiner.MIN_BYTES_TO_COMBINE;
  }

  /**
   * Completes encoded entries with the fields that are known only at the write: their place in the
   * log, and the checksums.
   *
   * @param position where the first entry will be in the segment
   * @param previousSequenceNr the sequence number of the log's last entry before these
   * @param durableSequenceNr the sequence number up to which the log has been flushed
   */
  public static void completeHeaders(
      ByteBuffer entries,
      int segmentSalt,
      long position,
      long previousSequenceNr,
      long durableSequenceNr) {
    long predecessor = previousSequenceNr;
    int entryStart = entries.position();
    while (entryStart < entries.limit()) {
      int length = entries.getInt(entryStart + LENGTH);
      entries.putLong(entryStart + PREVIOUS_SEQUENCE_NR, predecessor);
      entries.putLong(entryStart + DURABLE_SEQUENCE_NR, durableSequenceNr);
      int salt = saltAt(segmentSalt, position + entryStart - entries.position());
      int crc =
          hasPrecomputedChecksum(entries.getInt(entryStart + PAYLOAD_LENGTH))
              ? crcFromPayloadChecksum(entries, entryStart, length, salt)
              : crc(entries, entryStart, length, salt);
      entries.putInt(entryStart + CRC, crc);
      predecessor = entries.getLong(entryStart + SEQUENCE_NR);
      entryStart += length;
    }
  }

  /**
   * Returns the salt for the checksum of the entry at a position. If a disk writes a block to the
   * wrong place in a segment, the entries in that block are therefore invalid, like any other
   * damage.
   */
  static int saltAt(int segmentSalt, long position) {
    return segmentSalt ^ Long.hashCode(position);
  }

  /** Returns the sequence number of the last of the encoded entries. */
  public static long lastSequenceNr(ByteBuffer entries) {
    long last = 0;
    for (int entryStart = entries.position();
        entryStart < entries.limit();
        entryStart += entries.getInt(entryStart + LENGTH)) {
      last = entries.getLong(entryStart + SEQUENCE_NR);
    }
    return last;
  }

  /**
   * Computes an entry's CRC-32C, which covers the salt and everything after the checksum field. The
   * salt ties the entry to its file and position.
   */
  public static int crc(ByteBuffer bytes, int entryStart, int length, int salt) {
    CRC32C crc = new CRC32C();
    crc.update(salt >>> 24);
    crc.update(salt >>> 16);
    crc.update(salt >>> 8);
    crc.update(salt);
    crc.update(bytes.slice(entryStart + SEQUENCE_NR, length - SEQUENCE_NR));
    return (int) crc.getValue();
  }

  /**
   * Computes an entry's checksum from its payload's known checksum, without reading the payload.
   */
  private static int crcFromPayloadChecksum(
      ByteBuffer bytes, int entryStart, int length, int salt) {
    int payloadLength = bytes.getInt(entryStart + PAYLOAD_LENGTH);
    int payloadStart = entryStart + HEADER_SIZE + stringsLength(bytes, entryStart);
    int payloadEnd = payloadStart + payloadLength;
    int crc = crc(bytes, entryStart, payloadStart - entryStart, salt);
    crc = Crc32cCombiner.combine(crc, bytes.getInt(entryStart + CRC), payloadLength);
    return Crc32cCombiner.combine(
        crc,
        Crc32cCombiner.checksum(bytes, payloadEnd, entryStart + length),
        entryStart + length - payloadEnd);
  }

  /** Returns the total length in bytes of an entry's two manifests and its writer UUID. */
  static int stringsLength(ByteBuffer bytes, int entryStart) {
    return Short.toUnsignedInt(bytes.getShort(entryStart + MANIFEST_LENGTH))
        + Short.toUnsignedInt(bytes.getShort(entryStart + EVENT_MANIFEST_LENGTH))
        + Short.toUnsignedInt(bytes.getShort(entryStart + WRITER_LENGTH));
  }

  /** Returns whether the lengths at the position describe an entry that ends within the limit. */
  static boolean hasValidLengths(ByteBuffer bytes, int entryStart, long availableBytes) {
    int length = bytes.getInt(entryStart + LENGTH);
    int payloadLength = bytes.getInt(entryStart + PAYLOAD_LENGTH);
    if (length < HEADER_SIZE
        || length > availableBytes
        || length > MAX_ENTRY_BYTES
        || (length & 7) != 0) {
      return false;
    }
    long unpadded = (long) HEADER_SIZE + stringsLength(bytes, entryStart) + payloadLength;
    return payloadLength >= 0 && ((unpadded + 7) & ~7L) == length;
  }
}
