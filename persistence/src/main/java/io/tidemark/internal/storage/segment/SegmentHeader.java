package io.tidemark.internal.storage.segment;

import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.UnreadableFileException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The header at the start of each segment file of the local journal. It tells recovery where the
 * file belongs in the sequence of a persistence ID's events, and how to verify the file's entries.
 *
 * @param firstSequenceNr one above the last entry before this segment; also part of the file's
 *     name. The first entry can be higher, because rejected events use sequence numbers too
 * @param durableSequenceNr the sequence number up to which the log had been flushed when the
 *     segment was created
 * @param capacity maximum size of the file
 * @param salt random number, part of each entry's checksum, so that bytes of another file are never
 *     a valid entry
 */
public record SegmentHeader(long firstSequenceNr, long durableSequenceNr, long capacity, int salt) {
  public static final int SIZE = 64;
  private static final int MAGIC = 0x544d5347;
  private static final int VERSION = 1;

  /** The version of the first release, which every later release must read. */
  private static final int OLDEST_VERSION = 1;

  private static final int CRC_POSITION = 60;
  private static final Pattern FILE_NAME_PATTERN = Pattern.compile("(\\d{19})-([0-9a-f]{8})\\.seg");

  /** Creates the header of a new segment, with a random salt. */
  public static SegmentHeader create(long firstSequenceNr, long durableSequenceNr, long capacity) {
    int salt = ThreadLocalRandom.current().nextInt();
    return new SegmentHeader(firstSequenceNr, durableSequenceNr, capacity, salt);
  }

  public String fileName() {
    return SegmentFiles.fileName(firstSequenceNr, salt);
  }

  /** Returns the sequence number of the last entry before this segment, or 0 if there is none. */
  public long previousSequenceNr() {
    return firstSequenceNr - 1;
  }

  public ByteBuffer encode() {
    ByteBuffer bytes = ByteBuffer.allocate(SIZE);
    bytes.putInt(MAGIC).putInt(VERSION);
    bytes.putLong(firstSequenceNr).putLong(durableSequenceNr).putLong(capacity).putInt(salt);
    bytes.putInt(CRC_POSITION, crc(bytes));
    return bytes.clear();
  }

  /** Decodes a header, or returns empty if the bytes are damaged or have an unsupported version. */
  static Optional<SegmentHeader> decode(ByteBuffer bytes) {
    if (bytes.remaining() < SIZE
        || bytes.getInt(CRC_POSITION) != crc(bytes)
        || bytes.getInt() != MAGIC
        || !isSupported(bytes.getInt())) {
      return Optional.empty();
    }
    return Optional.of(
        new SegmentHeader(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getInt()));
  }

  /**
   * Reads the header of a segment file. A damaged header is rebuilt from the file's name and size,
   * so a new segment's header need not be flushed before its first entry is.
   *
   * @param bytes the first bytes of the file
   * @return empty when the file is not a segment, or a newer version wrote it
   */
  public static Optional<SegmentHeader> decodeOrReconstruct(
      Path file, ByteBuffer bytes, long fileSize) {
    Optional<SegmentHeader> header = decode(bytes.duplicate());
    if (isNewerFormat(bytes) || (header.isPresent() && file.endsWith(header.get().fileName()))) {
      return header;
    }
    Matcher name = FILE_NAME_PATTERN.matcher(file.getFileName().toString());
    if (!name.matches()) {
      return Optional.empty();
    }
    long firstSequenceNr = Long.parseLong(name.group(1));
    int salt = Integer.parseUnsignedInt(name.group(2), 16);
    return Optional.of(
        new SegmentHeader(
            firstSequenceNr, /* durableSequenceNr= */ 0, Math.max(fileSize, SIZE), salt));
  }

  /** Reads the first bytes of a segment file. */
  public static ByteBuffer readBytes(Path file) throws IOException {
    return UnreadableFileException.wrapReadErrors(
        file,
        0,
        () -> {
          try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate(SIZE);
            DurableFiles.readFully(channel, bytes, 0);
            return bytes.flip();
          }
        });
  }

  /** Returns whether a newer version wrote this header, which {@link #decode} cannot read. */
  public static boolean isNewerFormat(ByteBuffer bytes) {
    return bytes.remaining() >= SIZE
        && bytes.getInt(bytes.position()) == MAGIC
        && bytes.getInt(bytes.position() + 4) > VERSION
        && bytes.getInt(CRC_POSITION) == crc(bytes);
  }

  /**
   * Checks that the segment was not written in a newer format.
   *
   * @param bytes the first bytes of the file
   * @throws NewerFormatException when only a later release can read the file
   */
  public static void checkFormatVersion(Path file, ByteBuffer bytes) {
    if (isNewerFormat(bytes)) {
      NewerFormatException.checkVersion("segment " + file, bytes.getInt(4), VERSION);
    }
  }

  private static boolean isSupported(int version) {
    return version >= OLDEST_VERSION && version <= VERSION;
  }

  private static int crc(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(0, CRC_POSITION));
    return (int) crc.getValue();
  }
}
