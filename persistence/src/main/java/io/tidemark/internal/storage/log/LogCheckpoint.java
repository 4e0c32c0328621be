package io.tidemark.internal.storage.log;

import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.segment.Segment;
import io.tidemark.internal.storage.segment.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Records how far the journal entries of one persistence ID have been deleted and flushed. It is
 * stored in the file {@code marks} in the log's folder, which is replaced atomically.
 *
 * <p>The segment files alone cannot show whether missing entries were deleted on purpose, or
 * whether an unreadable last entry had been flushed. The checkpoint answers both questions, and
 * lets recovery skip the entries before it.
 *
 * @param deletedSequenceNr highest deleted sequence number; 0 if none is deleted
 * @param durableSequenceNr the sequence number up to which entries must exist, so that an
 *     unreadable entry is damage rather than an interrupted write. It also preserves the highest
 *     sequence number after all segment files have been deleted
 * @param position the byte position in the last segment file at which recovery starts to read; 0 if
 *     the entries up to {@code durableSequenceNr} were acknowledged but may have been lost
 * @param salt the random number that identifies that segment
 */
public record LogCheckpoint(
    long deletedSequenceNr, long durableSequenceNr, long position, int salt) {
  /** The checkpoint of a log that has no checkpoint file. */
  public static final LogCheckpoint NONE =
      new LogCheckpoint(
          /* deletedSequenceNr= */ 0, /* durableSequenceNr= */ 0, /* position= */ 0, /* salt= */ 0);

  public static final String FILE = "marks";
  private static final int MAGIC = 0x544d4d4b;
  private static final int VERSION = 1;
  private static final int SIZE = 40;

  /** A larger file is damaged, whichever release has written it, and is not read into memory. */
  private static final int MAX_SIZE = 4_096;

  /**
   * Reads the checkpoint in a log's folder, or returns {@link #NONE} if there is none.
   *
   * @throws DamagedLogException if the file is corrupt
   */
  public static LogCheckpoint read(String persistenceId, Path folder) throws IOException {
    Path file = folder.resolve(FILE);
    if (!DurableFiles.exists(file)) {
      return NONE;
    }
    byte[] content = Files.size(file) > MAX_SIZE ? new byte[0] : DurableFiles.read(file);
    ByteBuffer bytes = ByteBuffer.wrap(content);
    boolean intact =
        content.length >= SIZE
            && bytes.getInt(content.length - 4) == crc(content)
            && bytes.getInt() == MAGIC;
    if (intact) {
      NewerFormatException.checkVersion("marks " + file, bytes.getInt(), VERSION);
    }
    if (!intact || content.length != SIZE) {
      throw new DamagedLogException(persistenceId, file, 0, 1, "marks file is unreadable");
    }
    return new LogCheckpoint(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getInt());
  }

  /**
   * Creates a checkpoint at the current end of a log. The log must be flushed before the checkpoint
   * is stored.
   *
   * @param lastSegment the log's last segment; null if there is none
   */
  static LogCheckpoint atEnd(
      long deletedSequenceNr, long durableSequenceNr, @Nullable Segment lastSegment) {
    if (lastSegment == null) {
      return new LogCheckpoint(deletedSequenceNr, durableSequenceNr, SegmentHeader.SIZE, 0);
    }
    return new LogCheckpoint(
        deletedSequenceNr, durableSequenceNr, lastSegment.endPosition(), lastSegment.header.salt());
  }

  /** Returns whether this checkpoint's position is in the segment, so recovery can start there. */
  boolean pointsInto(Segment segment) {
    return position > 0 && salt == segment.header.salt() && position <= segment.allocatedBytes();
  }

  /**
   * Returns the sequence number up to which all entries were valid and on disk. Returns 0 for a
   * checkpoint from {@link #recordRequiredEntry}, whose entries may be lost.
   */
  long verifiedSequenceNr() {
    return position > 0 ? durableSequenceNr : 0;
  }

  /**
   * Records that the log must have this entry, although it may be lost. Recovery then reports the
   * entry as damage instead of treating it as an unfinished write, unless the entry is deleted.
   */
  public static void recordRequiredEntry(Path folder, long sequenceNr) throws IOException {
    if (!DurableFiles.exists(folder)) {
      return;
    }
    // An earlier start may have written this checkpoint without flushing it. Flush it now, because
    // the write-ahead file that proves the loss is about to be deleted.
    DurableFiles.flushDirectory(folder);
    LogCheckpoint checkpoint;
    try {
      checkpoint = read(folder.getFileName().toString(), folder);
    } catch (DamagedLogException e) {
      // The log's own recovery reports the damage.
      return;
    }
    if (sequenceNr > Math.max(checkpoint.deletedSequenceNr(), checkpoint.durableSequenceNr())) {
      new LogCheckpoint(checkpoint.deletedSequenceNr(), sequenceNr, 0, 0).write(folder);
    }
  }

  public void write(Path folder) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(SIZE);
    bytes
        .putInt(MAGIC)
        .putInt(VERSION)
        .putLong(deletedSequenceNr)
        .putLong(durableSequenceNr)
        .putLong(position)
        .putInt(salt);
    bytes.putInt(crc(bytes.array()));
    DurableFiles.replace(folder.resolve(FILE), bytes.flip());
  }

  private static int crc(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, bytes.length - 4);
    return (int) crc.getValue();
  }
}
