package io.tidemark.internal.storage.segment;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes the replacement for a damaged segment file of the journal, and swaps it in safely. Entries
 * may move within the file, so it gets a new name and a new checksum salt. That keeps indexes,
 * write-ahead files and readers from applying old positions to it.
 *
 * <p>The new file has the suffix {@code .next} while it is written, and is renamed to {@code
 * .mended} once it is flushed. Only then is the old segment deleted. If the node crashes before
 * that rename, the old segment stays in place. If it crashes later, the next recovery finishes the
 * replacement.
 */
public final class RepairedSegment implements AutoCloseable {
  private static final String STAGED_SUFFIX = ".mended";

  private final WriteBufferPool buffers = new WriteBufferPool(4 << 20);
  private final SegmentHeader draftHeader;
  private final long lastSequenceNr;
  private final Path file;
  private final FileChannel channel;
  private final long minCapacity;
  private long nextSequenceNr;
  private long size = SegmentHeader.SIZE;

  /** Begins a segment for the entries between two sequence numbers, both included. */
  public RepairedSegment(Path folder, long firstSequenceNr, long lastSequenceNr)
      throws IOException {
    this(folder, firstSequenceNr, lastSequenceNr, /* minCapacity= */ 0);
  }

  /** Begins a segment that accepts further appends until it has {@code minCapacity} bytes. */
  public RepairedSegment(Path folder, long firstSequenceNr, long lastSequenceNr, long minCapacity)
      throws IOException {
    this.minCapacity = minCapacity;
    this.draftHeader = SegmentHeader.create(firstSequenceNr, firstSequenceNr - 1, 0);
    this.lastSequenceNr = lastSequenceNr;
    this.nextSequenceNr = firstSequenceNr;
    this.file = folder.resolve(draftHeader.fileName());
    this.channel = DurableFiles.openOrCreate(DurableFiles.temporaryPathFor(file));
  }

  /** Returns the sequence number with which the finished segment must end. */
  public long lastSequenceNr() {
    return lastSequenceNr;
  }

  /** Returns the sequence number that the next appended entry must have. */
  public long nextSequenceNr() {
    return nextSequenceNr;
  }

  public void append(StoredEntry entry) throws IOException {
    if (entry.sequenceNr() != nextSequenceNr) {
      throw new IllegalArgumentException(
          "expected entry " + nextSequenceNr + ", not " + entry.sequenceNr());
    }
    EntryEncoder encoder = new EntryEncoder(buffers, entry.payload().remaining() + 256);
    encoder.add(
        nextSequenceNr,
        entry.timestamp(),
        entry.serializerId(),
        entry.manifest(),
        entry.eventManifest(),
        entry.writerUuid(),
        /* continuesAtomicWrite= */ false,
        into -> into.put(entry.payload().duplicate()));
    ByteBuffer bytes = encoder.finish();
    // Each entry can declare the whole segment durable, because the file is flushed before its use.
    EntryFormat.completeHeaders(
        bytes, draftHeader.salt(), size, nextSequenceNr - 1, lastSequenceNr);
    int length = bytes.remaining();
    DurableFiles.writeFully(channel, bytes, size);
    buffers.release(bytes);
    size += length;
    nextSequenceNr++;
  }

  /** Returns a header that leaves no room for appends, unless a minimum capacity was given. */
  private SegmentHeader header() {
    return new SegmentHeader(
        draftHeader.firstSequenceNr(),
        draftHeader.durableSequenceNr(),
        Math.max(size, minCapacity),
        draftHeader.salt());
  }

  /** Writes the header and flushes. Call it after the last entry, before {@link #moveIntoPlace}. */
  public void finishAndFlush() throws IOException {
    DurableFiles.writeFully(channel, header().encode(), 0);
    channel.force(true);
  }

  /**
   * Gives the file its final name, deleting any old segment with the same first sequence number,
   * and returns the new segment.
   */
  public Segment moveIntoPlace(FileHandlePool files) throws IOException {
    Path staged = file.resolveSibling(file.getFileName() + STAGED_SUFFIX);
    DurableFiles.moveIntoPlace(DurableFiles.temporaryPathFor(file), staged);
    finishReplacements(DurableFiles.parentOf(file), files);
    Segment segment = new Segment(files, file, header(), size);
    segment.setEndPosition(size);
    return segment;
  }

  /** Replaces old segments with all repaired segments in the folder that are completely flushed. */
  public static void finishReplacements(Path folder, FileHandlePool files) throws IOException {
    List<Path> allFiles = DurableFiles.list(folder);
    for (Path staged : allFiles) {
      String name = staged.getFileName().toString();
      if (name.endsWith(STAGED_SUFFIX)) {
        // Make the rename durable before deleting the old segment, or a power loss could lose both.
        // A process that crashed may not have flushed the directory.
        DurableFiles.flushDirectory(folder);
        for (Path old : allFiles) {
          if (old.toString().endsWith(SegmentFiles.SUFFIX)
              && SegmentFiles.firstSequenceNrOf(old) == SegmentFiles.firstSequenceNrOf(staged)) {
            Files.deleteIfExists(SegmentFiles.indexFileOf(old));
            Files.deleteIfExists(old);
            files.evict(old);
            files.evict(SegmentFiles.indexFileOf(old));
          }
        }
        DurableFiles.flushDirectory(folder);
        DurableFiles.moveIntoPlace(
            staged, folder.resolve(name.substring(0, name.length() - STAGED_SUFFIX.length())));
      }
    }
  }

  /** Closes the file, and deletes it if it has not been moved into place. */
  @Override
  public void close() throws IOException {
    channel.close();
    Files.deleteIfExists(DurableFiles.temporaryPathFor(file));
  }
}
