package io.tidemark.internal.storage.segment;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.record.encoding.Crc32cCombiner;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Stores the {@link SparseIndex} of a journal segment file, which maps sequence numbers and offsets
 * to byte positions, in a second file. The index file is only a cache: if it is missing, outdated
 * or damaged, the first read rebuilds it from the segment. It contains no keys or values, and is
 * deleted with its segment.
 */
public final class IndexFile {
  private static final Logger LOG = EscapingLogger.of(IndexFile.class);
  private static final int MAGIC = 0x544d4958;
  private static final int VERSION = 2;
  private static final int HEADER_SIZE = 32;
  private static final int CRC_POSITION = 24;

  private IndexFile() {}

  /**
   * Writes the index without a flush. The checksum detects a file that a power loss has damaged. A
   * disk error is only reported.
   *
   * @return false after a disk error
   */
  public static boolean write(Segment segment, BackgroundFailures failures) {
    // A segment roll and a checkpoint may both write the index, through the same temporary file.
    synchronized (segment.index) {
      try {
        if (segment.index.isComplete() && !segment.index.isPagedOut()) {
          replaceFile(segment);
        }
        return true;
      } catch (IOException e) {
        failures.reportBriefly("Storing the index of a segment", e);
        LOG.warn(
            "Cannot write the index of {}; it will be rebuilt from the segment when needed: {}",
            segment.file,
            e.toString());
        return false;
      }
    }
  }

  /** Writes the segment's index to a temporary file, and renames that over the index file. */
  private static void replaceFile(Segment segment) throws IOException {
    ByteBuffer rows = segment.index.encode();
    ByteBuffer bytes = ByteBuffer.allocate(HEADER_SIZE + rows.remaining());
    bytes.putInt(MAGIC).putInt(VERSION);
    bytes.putInt(segment.header.salt()).putInt(rows.remaining());
    bytes.putLong(segment.index.endPosition());
    bytes.position(HEADER_SIZE);
    bytes.put(rows).flip();
    bytes.putInt(CRC_POSITION, crc(bytes));
    Path file = SegmentFiles.indexFileOf(segment.file);
    Path temporaryFile = DurableFiles.temporaryPathFor(file);
    try {
      try (FileChannel channel = DurableFiles.openOrCreate(temporaryFile)) {
        channel.truncate(0);
        DurableFiles.writeFully(channel, bytes, 0);
      }
      // A pooled handle would keep reading the replaced file.
      segment.files.evict(file);
      DurableFiles.rename(temporaryFile, file);
      if (Files.notExists(segment.file)) {
        // The segment was deleted while a reader rebuilt its index.
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      DurableFiles.discard(temporaryFile, e);
      throw e;
    }
  }

  /** Runs a lookup in the segment's index, which is first loaded or rebuilt if necessary. */
  public static <T extends @Nullable Object> T lookUp(
      Segment segment,
      IndexPageCache cache,
      BackgroundFailures failures,
      Function<SparseIndex, T> lookup) {
    SparseIndex index = segment.index;
    synchronized (index) {
      if (index.isComplete()) {
        try {
          return lookup.apply(index);
        } catch (UncheckedIOException e) {
          logUnreadable(segment, requireNonNull(e.getCause(), "it always wraps an IOException"));
          index.unload();
        }
      } else if (index.rowCount() == 0) {
        load(segment);
      }
      boolean isStored = completeIndex(segment, failures);
      T result = lookup.apply(index);
      if (isStored) {
        index.pageOut((position, length) -> readRows(segment, position, length), cache);
      }
      return result;
    }
  }

  /** Adds the entries that the index lacks, and returns whether the index file has them all. */
  private static boolean completeIndex(Segment segment, BackgroundFailures failures) {
    long storedEnd = segment.index.endPosition();
    if (!addEntries(segment, segment.allocatedBytes())) {
      return false;
    }
    segment.index.markComplete();
    return segment.index.endPosition() == storedEnd
        || (segment.index.rowCount() > 1 && write(segment, failures));
  }

  /**
   * Reads a range of bytes from the index file. The position is relative to the end of the file's
   * header.
   */
  private static ByteBuffer readRows(Segment segment, int position, int length) throws IOException {
    Path file = SegmentFiles.indexFileOf(segment.file);
    ByteBuffer rows =
        segment.files.withChannel(
            file,
            FileHandlePool.Access.READ,
            channel -> read(channel, HEADER_SIZE + position, length));
    if (rows.limit() < length) {
      throw new EOFException("the file is truncated");
    }
    return rows;
  }

  /**
   * Loads the index of a segment that may receive further writes, and adds any entries before the
   * position that are missing from the index file. The caller adds the later entries.
   */
  public static void recover(Segment segment, long position) {
    load(segment);
    addEntries(segment, position);
    segment.index.markComplete();
  }

  /**
   * Indexes the remaining entries up to the limit, and returns false after a disk error. Reporting
   * damage is left to the read that needs the entry.
   */
  private static boolean addEntries(Segment segment, long limit) {
    EntryCursor cursor = new EntryCursor(segment, segment.index.endPosition(), limit);
    // The index is usually complete already, so a large read would be wasted.
    cursor.reduceReadAhead();
    try {
      while (cursor.advance()) {
        cursor.addToIndex();
      }
      return true;
    } catch (IOException e) {
      LOG.debug("Cannot rebuild the index of {}", segment.file, e);
      return false;
    }
  }

  /**
   * Loads the index file into the segment's index, unless the file is missing, damaged or belongs
   * to another segment.
   */
  private static void load(Segment segment) {
    try (FileChannel channel =
        FileChannel.open(SegmentFiles.indexFileOf(segment.file), StandardOpenOption.READ)) {
      ByteBuffer header = read(channel, 0, HEADER_SIZE);
      long size = channel.size() - HEADER_SIZE;
      if (header.limit() == HEADER_SIZE
          && header.getInt(CRC_POSITION) == crc(header)
          && header.getInt() == MAGIC
          && header.getInt() == VERSION
          && header.getInt() == segment.header.salt()
          && header.getInt() == size) {
        segment.index.restore(read(channel, HEADER_SIZE, (int) size), header.getLong());
      }
    } catch (IOException e) {
      logUnreadable(segment, e);
    }
  }

  private static ByteBuffer read(FileChannel channel, long position, int size) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(size);
    DurableFiles.readFully(channel, bytes, position);
    return bytes.flip();
  }

  private static void logUnreadable(Segment segment, IOException cause) {
    if (cause instanceof NoSuchFileException) {
      LOG.trace("{} has no index file", segment.file);
      return;
    }
    LOG.warn(
        "Cannot read index {}; the segment is read instead: {}",
        SegmentFiles.indexFileOf(segment.file),
        cause.toString());
  }

  private static int crc(ByteBuffer header) {
    return Crc32cCombiner.checksum(header, 0, CRC_POSITION);
  }
}
