package io.tidemark.internal.storage.log;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.commit.GroupCommit;
import io.tidemark.internal.storage.files.LogFolderNames;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.EntryEncoder;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.segment.SegmentSizes;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Logs of readable entries in a directory, reopened at will as after a restart. */
public final class SegmentLogFixture {
  public static final SegmentSizes SMALL_SEGMENTS = new SegmentSizes(4096, 16 * 1024);

  final Path directory;
  private final SegmentSizes sizes;
  private SegmentLogRegistry logs;

  public SegmentLogFixture(Path directory) throws IOException {
    this(directory, SMALL_SEGMENTS);
  }

  public SegmentLogFixture(Path directory, SegmentSizes sizes) throws IOException {
    this.directory = directory;
    this.sizes = sizes;
    restart();
  }

  /** All handles and memory gone, as if the process had been killed. */
  public void restart() throws IOException {
    if (logs != null) {
      logs.fileHandles().close();
    }
    logs = new SegmentLogRegistry(directory, sizes, 8, StorageMetrics.NONE, Runnable::run);
  }

  public SegmentLogRegistry logs() {
    return logs;
  }

  public SegmentLog log(String id) {
    return logs.log(id);
  }

  public EncodedAtomicWrite entries(String id, long firstSequenceNr, String... payloads) {
    return encoded(id, firstSequenceNr, payloads);
  }

  public static EncodedAtomicWrite encoded(String id, long firstSequenceNr, String... payloads) {
    EntryEncoder encoder = new EntryEncoder(new WriteBufferPool(0), 0);
    for (int i = 0; i < payloads.length; i++) {
      byte[] bytes = payloads[i].getBytes(StandardCharsets.UTF_8);
      boolean continues = i + 1 < payloads.length;
      addEntry(encoder, firstSequenceNr + i, continues, into -> into.put(bytes));
    }
    return new EncodedAtomicWrite(
        id, firstSequenceNr, firstSequenceNr + payloads.length - 1, encoder.finish());
  }

  /** Encodes an entry for a test in which its timestamp, serializer and writer do not matter. */
  public static void addEntry(
      EntryEncoder encoder,
      long sequenceNr,
      boolean continuesAtomicWrite,
      EntryEncoder.PayloadWriter payload) {
    encoder.add(
        sequenceNr,
        /* timestamp= */ 1,
        /* serializerId= */ 4,
        /* manifest= */ "m",
        /* eventManifest= */ "",
        /* writerUuid= */ "writer",
        continuesAtomicWrite,
        payload);
  }

  /**
   * Returns the write of an event that could not be serialized, which only uses up its sequence
   * number.
   */
  public static EncodedAtomicWrite rejectedWrite(String id, long sequenceNr) {
    return new EncodedAtomicWrite(id, sequenceNr, sequenceNr, /* bytes= */ null);
  }

  /**
   * Returns a task to pass directly to a group commit. Only a writer's queue would need its size
   * and deadline.
   */
  public static GroupCommit.Task writeTask(List<EncodedAtomicWrite> writes) {
    return new GroupCommit.Task(
        writes,
        /* bytes= */ 0,
        /* action= */ null,
        new CompletableFuture<>(),
        /* deadlineNanos= */ 0);
  }

  /** Appends entries without flushing them. */
  public void write(String id, long firstSequenceNr, String... payloads) throws IOException {
    log(id).append(entries(id, firstSequenceNr, payloads), true);
  }

  /** Appends entries, flushes them, and makes them visible to readers. */
  public void commit(String id, long firstSequenceNr, String... payloads) throws IOException {
    write(id, firstSequenceNr, payloads);
    log(id).acknowledge(log(id).flush());
  }

  /** Deletes entries, and gives their space back at once. */
  public static void delete(SegmentLog log, long toSequenceNr) throws IOException {
    log.deleteTo(toSequenceNr);
    for (boolean removed = true; removed; ) {
      removed = log.removeDeletedSegment();
    }
  }

  /** Returns each entry as its sequence number and its payload, such as {@code 2=two}. */
  public List<String> read(String id, long from) throws IOException {
    List<String> payloads = new ArrayList<>();
    logs.read(
        id,
        from,
        (sequenceNr, payload) ->
            payloads.add(sequenceNr + "=" + StandardCharsets.UTF_8.decode(payload)));
    return payloads;
  }

  public List<Path> segments(String id) throws IOException {
    return segmentsIn(directory.resolve(LogFolderNames.encode(id)));
  }

  public static List<Path> segmentsIn(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(it -> it.toString().endsWith(SegmentFiles.SUFFIX)).sorted().toList();
    }
  }

  /** Where each entry of the segment begins. */
  public static List<Integer> entryPositions(Path segment) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(segment));
    List<Integer> positions = new ArrayList<>();
    for (int at = SegmentHeader.SIZE; at + 4 <= bytes.limit() && bytes.getInt(at) != 0; ) {
      positions.add(at);
      at += bytes.getInt(at);
    }
    return positions;
  }

  /** Flips bits of one byte in the file. */
  public static void damage(Path file, long position) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[(int) position] ^= 0x5a;
    Files.write(file, bytes);
  }
}
