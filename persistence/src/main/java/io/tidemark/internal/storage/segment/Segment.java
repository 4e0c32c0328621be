package io.tidemark.internal.storage.segment;

import io.tidemark.internal.record.FileRegion;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.files.FileHandlePool.Access;
import io.tidemark.internal.storage.files.UnreadableFileException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * One append-only file of the local journal, which holds consecutive events of one persistence ID.
 * A log is split into segments so that old events can be removed by deleting whole files.
 *
 * <p>The space for small writes is filled with zeros in advance. That makes an fsync faster,
 * because it need not update the file's size or allocate blocks. Writers hold the log's lock; any
 * thread may read.
 */
public class Segment implements FileRegion.Source {

  final FileHandlePool files;
  public final Path file;
  public final SegmentHeader header;

  /**
   * The path relative to the journal's directory, by which write-ahead records name the segment.
   */
  public final String relativePath;

  public final SparseIndex index;

  private volatile boolean hasEquivalentReplacement;

  /** Position of the next entry. */
  private volatile long endPosition = SegmentHeader.SIZE;

  /** Size of the file; all bytes after {@link #endPosition} are zeros. */
  private volatile long allocatedBytes;

  private volatile boolean sealed;

  public Segment(FileHandlePool files, Path file, SegmentHeader header, long allocatedBytes) {
    this.files = files;
    this.file = file;
    this.header = header;
    this.index = new SparseIndex(header.salt());
    this.relativePath = DurableFiles.parentOf(file).getFileName() + "/" + file.getFileName();
    this.allocatedBytes = allocatedBytes;
  }

  /** Creates a segment. A power loss can remove it until the file and its folder are flushed. */
  public static Segment create(
      FileHandlePool files, Path folder, PreallocatedSegment spare, SegmentHeader header)
      throws IOException {
    Path file = folder.resolve(header.fileName());
    Path temporaryFile = DurableFiles.temporaryPathFor(file);
    try {
      long allocatedBytes = spare.moveIfReady(temporaryFile);
      try (FileChannel channel = DurableFiles.openOrCreate(temporaryFile)) {
        if (allocatedBytes == 0) {
          allocatedBytes = SegmentFiles.preallocate(channel, header.capacity());
        }
        DurableFiles.writeFully(channel, header.encode(), 0);
      }
      DurableFiles.rename(temporaryFile, file);
      Segment segment = new Segment(files, file, header, allocatedBytes);
      segment.index.markComplete();
      return segment;
    } catch (IOException e) {
      DurableFiles.discard(temporaryFile, e);
      throw e;
    }
  }

  public boolean hasRoomFor(int bytes) {
    return !sealed && endPosition + bytes <= header.capacity();
  }

  public boolean isEmpty() {
    return endPosition == SegmentHeader.SIZE;
  }

  /** Returns the byte position at which the next entry will be written. */
  public long endPosition() {
    return endPosition;
  }

  /** Returns the size of the file, including the zeros after the last entry. */
  public long allocatedBytes() {
    return allocatedBytes;
  }

  /**
   * Writes entries that have their final checksums, without changing the buffer's position.
   *
   * @param preallocate whether to zero space for later writes if none is left
   * @return the entries' position
   */
  public long append(ByteBuffer entries, boolean preallocate) throws IOException {
    ByteBuffer bytes = entries.duplicate();
    long start = endPosition;
    long newEnd = start + bytes.remaining();
    files.runWithChannel(
        file,
        Access.WRITE,
        channel -> {
          long newFileSize = Math.max(allocatedBytes, newEnd);
          if (newEnd > allocatedBytes && preallocate) {
            newFileSize =
                Math.min(
                    header.capacity(),
                    newEnd + SegmentSizes.bytesToPreallocate(bytes.remaining(), header.capacity()));
            SegmentFiles.writeZeros(channel, newEnd, newFileSize);
          }
          DurableFiles.writeFully(channel, bytes, start);
          allocatedBytes = newFileSize;
        });
    endPosition = newEnd;
    return start;
  }

  /** Writes and flushes a header that was lost. */
  public void writeHeader() throws IOException {
    files.runWithChannel(
        file,
        Access.WRITE,
        channel -> {
          DurableFiles.writeFully(channel, header.encode(), 0);
          channel.force(true);
        });
  }

  public void flush() throws IOException {
    files.runWithChannel(file, Access.WRITE, channel -> channel.force(false));
  }

  /** Reads from the position until the buffer is full or the file ends. */
  public void read(ByteBuffer into, long position) throws IOException {
    files.checkUsable();
    UnreadableFileException.wrapReadErrors(
        file,
        position,
        () ->
            files.withChannel(
                file,
                Access.READ,
                channel -> {
                  DurableFiles.readFully(channel, into, position);
                  return into;
                }));
  }

  /** Makes the next write begin a new segment. */
  public void seal() {
    sealed = true;
  }

  /** Notes that this segment is being replaced by a copy with the same offsets in each entry. */
  public void markEquivalentReplacement() {
    hasEquivalentReplacement = true;
  }

  /** Returns whether a read that has lost this segment's file may continue in its replacement. */
  public boolean hasEquivalentReplacement() {
    return hasEquivalentReplacement;
  }

  @Override
  public long transfer(long position, long count, FileRegion.Target target) throws IOException {
    return files.withChannel(
        file,
        Access.READ,
        channel -> {
          try {
            long transferred = target.transferFrom(channel, position, count);
            if (!channel.isOpen() || (transferred <= 0 && position >= channel.size())) {
              throw new FileSystemException(file.toString(), null, "unreadable at " + position);
            }
            return transferred;
          } catch (ClosedChannelException e) {
            // Wrap the exception so that the handle pool does not retry the transfer, which could
            // send some bytes twice.
            throw new IOException("the transfer from " + file + " was interrupted", e);
          }
        });
  }

  /**
   * Truncates the segment at {@link #endPosition} permanently: zeros the bytes after it, writes the
   * bytes from the given position on again, and flushes all. Writing them again matters after a
   * failed flush, because the page cache may hold bytes that the kernel will not write anymore.
   *
   * @param endsInZeros whether the caller has checked that only zeros follow the end
   */
  public void truncateAndFlush(long rewriteFrom, boolean endsInZeros) throws IOException {
    long limit = endsInZeros ? endPosition : allocatedBytes;
    files.runWithChannel(
        file,
        Access.WRITE,
        channel -> {
          ByteBuffer chunk = ByteBuffer.allocate(64 * 1024);
          for (long chunkPosition = rewriteFrom;
              chunkPosition < limit;
              chunkPosition += chunk.limit()) {
            chunk.clear().limit((int) Math.min(chunk.capacity(), allocatedBytes - chunkPosition));
            DurableFiles.readFully(channel, chunk, chunkPosition);
            int bytesToKeep =
                (int) Math.max(0, Math.min(chunk.limit(), endPosition - chunkPosition));
            if (bytesToKeep > 0 || !isAllZeros(chunk, bytesToKeep)) {
              Arrays.fill(chunk.array(), bytesToKeep, chunk.limit(), (byte) 0);
              DurableFiles.writeFully(channel, chunk.rewind(), chunkPosition);
            }
          }
          channel.force(true);
        });
  }

  /**
   * Sets the end of the segment, as found by recovery.
   *
   * @return whether the index had rows after the position, which belong to truncated entries
   */
  public boolean setEndPosition(long position) {
    endPosition = position;
    return index.truncateTo(position);
  }

  /** Returns whether there are bytes other than zero after the position. */
  public boolean hasDataAfter(long position) throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(64 * 1024);
    for (long chunkPosition = position;
        chunkPosition < allocatedBytes;
        chunkPosition += chunk.limit()) {
      chunk.clear().limit((int) Math.min(chunk.capacity(), allocatedBytes - chunkPosition));
      read(chunk, chunkPosition);
      if (!isAllZeros(chunk, 0)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isAllZeros(ByteBuffer chunk, int from) {
    for (int i = from; i < chunk.limit(); i++) {
      if (chunk.get(i) != 0) {
        return false;
      }
    }
    return true;
  }

  /** Deletes the file. The caller flushes the folder. */
  public void remove() throws IOException {
    Files.deleteIfExists(file);
    files.evict(file);
    Files.deleteIfExists(SegmentFiles.indexFileOf(file));
    files.evict(SegmentFiles.indexFileOf(file));
  }
}
