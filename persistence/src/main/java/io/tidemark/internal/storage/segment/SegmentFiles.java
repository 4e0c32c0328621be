package io.tidemark.internal.storage.segment;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Locale;

/**
 * Builds and parses the names of the journal's segment and index files, and preallocates file space
 * by writing zeros, which makes later flushes faster.
 */
public final class SegmentFiles {
  public static final String SUFFIX = ".seg";
  static final String INDEX_SUFFIX = ".idx";
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(256 * 1024).asReadOnlyBuffer();

  private SegmentFiles() {}

  /**
   * Returns a segment's file name, which sorts by sequence number. The salt makes the name unique,
   * so that a thread that is still flushing or removing an old file cannot affect a new file with
   * the same first sequence number.
   */
  static String fileName(long firstSequenceNr, int salt) {
    return String.format(Locale.ROOT, "%019d-%08x%s", firstSequenceNr, salt, SUFFIX);
  }

  /**
   * Parses a segment's first sequence number from its file name, or returns 0 if the name has none.
   */
  public static long firstSequenceNrOf(Path file) {
    try {
      return Long.parseLong(file.getFileName().toString().substring(0, 19));
    } catch (IndexOutOfBoundsException | NumberFormatException e) {
      return 0;
    }
  }

  /** Returns the path of a segment's index file. */
  public static Path indexFileOf(Path segment) {
    String name = segment.getFileName().toString();
    return segment.resolveSibling(
        name.substring(0, name.length() - SUFFIX.length()) + INDEX_SUFFIX);
  }

  /**
   * Fills the beginning of a future segment's file with zeros, without a flush.
   *
   * @return the number of zeros
   */
  static long preallocate(FileChannel channel, long capacity) throws IOException {
    long allocated = Math.min(capacity, SegmentSizes.preallocationStep(capacity));
    channel.truncate(0);
    writeZeros(channel, 0, allocated);
    return allocated;
  }

  public static void writeZeros(FileChannel channel, long from, long to) throws IOException {
    for (long position = from; position < to; ) {
      ByteBuffer zeros = ZEROS.duplicate();
      zeros.limit((int) Math.min(zeros.capacity(), to - position));
      position += channel.write(zeros, position);
    }
  }
}
