package io.tidemark.internal.journal.segment;

import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.journal.files.FileHandlePool;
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
  private static final String STAGED = ".mended";

  private final WriteBufferPool buffers = new WriteBufferPool(4 << 20);
  private final SegmentHeader draft;
  private final long last;
  private final Path file;
  private final FileChannel channel;
  private long next;
  private long size = SegmentHeader.SIZE;

  /** Begins a segment for the entries between two sequence numbers, both included. */
  public RepairedSegment(Path folder, long first, long last) throws IOException {
    this.draft = SegmentHeader.create(first, first - 1, 0);
    this.last = last;
    this.next = first;
    this.file = folder.resolve(draft.fileName());
    this.channel = DurableFiles.openOrCreate(DurableFiles.next(file));
  }

  /** Returns the sequence number with which the finished segment must end. */
  public long last() {
    return last;
  }

  /** Returns the sequence number that the next appended entry must have. */
  public long next() {
    return next;
  }

  public void append(StoredEntry entry) throws IOException {
    if (entry.sequenceNr() != next) {
      throw new IllegalArgumentException("expected entry " + next + ", not " + entry.sequenceNr());
    }
    EntryEncoder encoder = new EntryEncoder(buffers, entry.payload().remaining() + 256);
    encoder.add(
        next,
        entry.timestamp(),
        entry.serializerId(),
        entry.manifest(),
        entry.eventManifest(),
        entry.writerUuid(), /* continuesAtomicWrite= */ false,
        into -> into.put(entry.payload().duplicate()));
    ByteBuffer bytes = encoder.finish();
    // Each entry can declare the whole segment durable, because the file is flushed before its use.
    EntryFormat.seal(bytes, draft.salt(), size, next - 1, last);
    int length = bytes.remaining();
    DurableFiles.writeFully(channel, bytes, size);
    buffers.giveBack(bytes);
    size += length;
    next++;
  }

  /** Returns a header whose capacity is the file's size, so that appends start a new segment. */
  private SegmentHeader header() {
    return new SegmentHeader(
        draft.firstSequenceNr(), draft.durableSequenceNr(), size, draft.salt());
  }

  /** Writes the header and flushes. Call it after the last entry, before {@link #moveIntoPlace}. */
  public void force() throws IOException {
    DurableFiles.writeFully(channel, header().encode(), 0);
    channel.force(true);
  }

  /** Gives the file its final name, deleting any old segment with the same first sequence number, and returns the new segment. */
  public Segment moveIntoPlace(FileHandlePool files) throws IOException {
    Path staged = file.resolveSibling(file.getFileName() + STAGED);
    DurableFiles.moveIntoPlace(DurableFiles.next(file), staged);
    finishReplacements(DurableFiles.parentOf(file), files);
    Segment segment = new Segment(files, file, header(), size);
    segment.endsAt(size);
    return segment;
  }

  /** Replaces old segments with all repaired segments in the folder that are completely flushed. */
  public static void finishReplacements(Path folder, FileHandlePool files) throws IOException {
    List<Path> all = DurableFiles.list(folder);
    for (Path staged : all) {
      String name = staged.getFileName().toString();
      if (name.endsWith(STAGED)) {
        // Make the rename durable before deleting the old segment, or a power loss could lose both.
        // A process that crashed may not have flushed the directory.
        DurableFiles.forceDirectory(folder);
        for (Path old : all) {
          if (old.toString().endsWith(SegmentFiles.SUFFIX)
              && SegmentFiles.firstSequenceNrIn(old) == SegmentFiles.firstSequenceNrIn(staged)) {
            Files.deleteIfExists(SegmentFiles.indexOf(old));
            Files.deleteIfExists(old);
            files.forget(old);
            files.forget(SegmentFiles.indexOf(old));
          }
        }
        DurableFiles.forceDirectory(folder);
        DurableFiles.moveIntoPlace(
            staged, folder.resolve(name.substring(0, name.length() - STAGED.length())));
      }
    }
  }

  /** Closes the file, and deletes it if it has not been moved into place. */
  @Override
  public void close() throws IOException {
    channel.close();
    Files.deleteIfExists(DurableFiles.next(file));
  }
}
