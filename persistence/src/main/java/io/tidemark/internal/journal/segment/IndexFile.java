package io.tidemark.internal.journal.segment;

import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.slf4j.Logger;

/**
 * Stores a segment's sparse index in a file beside it. The index only speeds up reads. If it is
 * missing, old or damaged, reading the segment rebuilds it.
 */
public final class IndexFile {
  private static final Logger LOG = EscapingLogger.of(IndexFile.class);
  private static final int MAGIC = 0x544d4958;
  private static final int VERSION = 1;
  private static final int FIXED = 32;
  private static final int CRC_AT = 24;
  private static final int POINT = 16;

  private IndexFile() {}

  /**
   * Writes the index without a flush. The checksum detects a file that a power loss has damaged. A
   * disk error is only reported.
   */
  public static void write(Segment segment, BackgroundFailures failures) {
    // The writer that fills a segment and a snapshot's checkpoint may write the index at the
    // same time.
    synchronized (segment.index) {
      try {
        replace(segment);
      } catch (IOException e) {
        failures.reportBriefly("Storing the index of a segment", e);
        LOG.warn(
            "Cannot write the index of {}; reads begin at the segment's start instead: {}",
            segment.file,
            e.toString());
      }
    }
  }

  private static void replace(Segment segment) throws IOException {
    ByteBuffer points = segment.index.encode();
    ByteBuffer bytes = ByteBuffer.allocate(FIXED + points.remaining());
    bytes.putInt(MAGIC).putInt(VERSION);
    bytes.putInt(segment.header.salt()).putInt(points.remaining() / POINT);
    bytes.putLong(segment.header.firstSequenceNr());
    bytes.position(FIXED);
    bytes.put(points).flip();
    bytes.putInt(CRC_AT, crc(bytes));
    Path file = SegmentFiles.indexOf(segment.file);
    Path next = DurableFiles.next(file);
    try {
      try (FileChannel channel = DurableFiles.openOrCreate(next)) {
        channel.truncate(0);
        DurableFiles.writeFully(channel, bytes, 0);
      }
      DurableFiles.rename(next, file);
    } catch (IOException e) {
      DurableFiles.discard(next, e);
      throw e;
    }
  }

  /** Loads the segment's index from its file, if there is a valid one. The index must be empty. */
  public static void load(Segment segment) {
    ByteBuffer bytes;
    try {
      bytes = ByteBuffer.wrap(DurableFiles.readAllBytes(SegmentFiles.indexOf(segment.file)));
    } catch (NoSuchFileException e) {
      return;
    } catch (IOException e) {
      LOG.warn(
          "Cannot read index {}; the segment is read instead: {}",
          SegmentFiles.indexOf(segment.file),
          e.toString());
      return;
    }
    if (bytes.limit() < FIXED
        || bytes.getInt(CRC_AT) != crc(bytes)
        || bytes.getInt() != MAGIC
        || bytes.getInt() != VERSION
        || bytes.getInt() != segment.header.salt()
        || bytes.getInt() != (bytes.limit() - FIXED) / POINT
        || bytes.getLong() != segment.header.firstSequenceNr()) {
      return;
    }
    bytes.position(FIXED);
    while (bytes.hasRemaining()) {
      segment.index.note(bytes.getLong(), bytes.getLong());
    }
  }

  private static int crc(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(0, CRC_AT));
    crc.update(bytes.slice(FIXED, bytes.limit() - FIXED));
    return (int) crc.getValue();
  }
}
