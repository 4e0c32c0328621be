package io.tidemark.internal.storage.segment;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.files.UnreadableFileException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/**
 * Reads what is left of a possibly damaged segment file of the journal, so that a repair can
 * salvage the intact entries. Instead of failing the read, pages that the disk cannot read appear
 * as zeros, and so does a missing file.
 */
public final class DamagedSegment extends Segment {
  private static final int PAGE_BYTES = 4096;

  private boolean faulty;

  private DamagedSegment(FileHandlePool files, Path file, SegmentHeader header, long size) {
    super(files, file, header, size);
  }

  /** Lists the segment files in a folder, oldest first. */
  public static List<Path> listFiles(Path folder) throws IOException {
    return DurableFiles.list(folder).stream()
        .filter(
            file -> SegmentHeader.decodeOrReconstruct(file, ByteBuffer.allocate(0), 0).isPresent())
        .toList();
  }

  /**
   * Opens a segment file, even if its header is damaged or the file has disappeared.
   *
   * @param file one of {@link #listFiles}
   */
  public static DamagedSegment open(FileHandlePool files, Path file) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(0);
    long size = 0;
    try {
      size = UnreadableFileException.wrapReadErrors(file, 0, () -> Files.size(file));
      bytes = SegmentHeader.readBytes(file);
    } catch (UnreadableFileException | NoSuchFileException e) {
      // Continue without the header: the file name also has the first sequence number and the salt.
    }
    SegmentHeader.checkFormatVersion(file, bytes);
    SegmentHeader header = SegmentHeader.decodeOrReconstruct(file, bytes, size).orElseThrow();
    DamagedSegment segment = new DamagedSegment(files, file, header, size);
    segment.faulty = !header.encode().equals(bytes);
    return segment;
  }

  /**
   * Returns a cursor that starts reading at the byte position. Use {@link
   * EntryCursor#advanceSkippingDamage} to skip damaged entries.
   */
  public EntryCursor cursorAt(long position) {
    return new EntryCursor(this, position, allocatedBytes());
  }

  /** Returns whether the header is damaged, or a read has failed so far. */
  public boolean isFaulty() {
    return faulty;
  }

  @Override
  public void read(ByteBuffer into, long position) throws IOException {
    if (tryToRead(into, position)) {
      return;
    }
    // Retry page by page, so that one bad sector does not lose the data around it.
    for (long pagePosition = position; into.hasRemaining(); ) {
      int length = (int) Math.min(into.remaining(), PAGE_BYTES - pagePosition % PAGE_BYTES);
      ByteBuffer page = ByteBuffer.allocate(length);
      tryToRead(page, pagePosition);
      into.put(page.clear());
      pagePosition += length;
    }
  }

  /**
   * Reads into the buffer. If the file is unreadable or missing, marks the segment as faulty and
   * returns false.
   */
  private boolean tryToRead(ByteBuffer into, long position) throws IOException {
    int start = into.position();
    try {
      super.read(into, position);
      return true;
    } catch (UnreadableFileException | NoSuchFileException e) {
      into.position(start);
      faulty = true;
      return false;
    }
  }
}
