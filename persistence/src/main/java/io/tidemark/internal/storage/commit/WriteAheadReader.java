package io.tidemark.internal.storage.commit;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.segment.EntryCursor;
import io.tidemark.internal.storage.segment.EntryFormat;
import io.tidemark.internal.storage.segment.Segment;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.segment.StoredEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the local journal's write-ahead files ({@link WriteAheadLog}), for recovery and inspection.
 * These files hold copies of recent writes that may not have been flushed in their own logs yet.
 *
 * <p>An unreadable write is reported as damage only if a later write proves that it had been
 * flushed. Otherwise, it is treated as interrupted by a crash.
 */
public final class WriteAheadReader {
  /**
   * One write, with the place in the segment where it belongs.
   *
   * @param folderName name of the log's folder
   * @param segmentName name of the segment file
   * @param lastSequenceNr last sequence number in the data
   * @param position position in the segment
   * @param data the bytes; valid only until the visitor returns
   */
  public record Entry(
      String folderName, String segmentName, long lastSequenceNr, long position, ByteBuffer data) {

    private static Entry decode(StoredEntry record) {
      int slash = record.manifest().indexOf('/');
      return new Entry(
          record.manifest().substring(0, slash),
          record.manifest().substring(slash + 1),
          EntryFormat.lastSequenceNr(record.payload()),
          record.timestamp(),
          record.payload());
    }
  }

  /**
   * Identifies a write whose write-ahead record is unreadable.
   *
   * @param folderName the name of the log's folder
   * @param lastSequenceNr the sequence number of the write's last entry
   */
  public record LostWrite(String folderName, long lastSequenceNr) {
    /** Identifies the write before a record, whose log and sequence number the record repeats. */
    private static LostWrite preceding(StoredEntry record) {
      String previous = record.eventManifest();
      int slash = previous.indexOf('/');
      return new LostWrite(
          previous.substring(0, slash), Long.parseLong(previous.substring(slash + 1)));
    }
  }

  /** Receives the writes of a write-ahead file in order, and the damage between them. */
  public interface Visitor {
    /** Receives the next readable write. */
    void onWrite(Entry entry) throws IOException;

    /**
     * Handles records from this position on that were flushed but cannot be read.
     *
     * @param lostWrite the affected write if only one record is unreadable, and otherwise null,
     *     because the affected logs are then unknown
     */
    void onDamage(Path file, long position, @Nullable LostWrite lostWrite) throws IOException;
  }

  /** A missing record. It is damage only if a later record proves that it was flushed. */
  private record MissingRecord(long recordNr, long position, @Nullable LostWrite lostWrite) {}

  private WriteAheadReader() {}

  /**
   * Lists the write-ahead files of all writer threads, with each writer's files from oldest to
   * newest.
   */
  public static List<Path> listFiles(Path writeAheadFolder) throws IOException {
    List<Path> files = new ArrayList<>();
    for (Path writerFolder : DurableFiles.listFolders(writeAheadFolder)) {
      files.addAll(DurableFiles.list(writerFolder));
    }
    files.removeIf(it -> !it.toString().endsWith(SegmentFiles.SUFFIX));
    files.sort(Comparator.comparing(Path::toString));
    return files;
  }

  /**
   * Passes the file's valid records to the visitor in order. An invalid record counts as
   * interrupted by a crash, unless a later record proves that it was flushed.
   */
  public static void read(Path file, Visitor visitor) throws IOException {
    try (FileHandlePool files = new FileHandlePool(1)) {
      Segment records = open(file, files);
      EntryCursor cursor = new EntryCursor(records, SegmentHeader.SIZE, records.allocatedBytes());
      Deque<MissingRecord> missing = new ArrayDeque<>();
      long lastRecordNr = records.header.previousSequenceNr();
      for (long end = SegmentHeader.SIZE; cursor.advanceSkippingDamage(); end = cursor.position()) {
        StoredEntry record = cursor.entry();
        long missingCount = cursor.previousSequenceNr() - lastRecordNr;
        if (missingCount > 0) {
          missing.add(
              new MissingRecord(
                  lastRecordNr + 1, end, missingCount == 1 ? LostWrite.preceding(record) : null));
        }
        while (!missing.isEmpty() && missing.peek().recordNr <= cursor.durableSequenceNr()) {
          MissingRecord damage = missing.poll();
          visitor.onDamage(file, damage.position, damage.lostWrite);
        }
        lastRecordNr = cursor.sequenceNr();
        visitor.onWrite(Entry.decode(record));
      }
    }
  }

  private static Segment open(Path file, FileHandlePool files) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(SegmentHeader.SIZE);
    long size;
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      DurableFiles.readFully(channel, bytes, 0);
      size = channel.size();
    }
    SegmentHeader.checkFormatVersion(file, bytes.flip());
    SegmentHeader header =
        SegmentHeader.decodeOrReconstruct(file, bytes, size)
            .orElseThrow(() -> new IOException(file + " is not a write-ahead file"));
    return new Segment(files, file, header, size);
  }
}
