package io.tidemark.internal.storage.commit;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.internal.storage.log.LostWriteReplayer;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.log.SegmentLog.UnflushedWrite;
import io.tidemark.internal.storage.segment.EntryEncoder;
import io.tidemark.internal.storage.segment.EntryFormat;
import io.tidemark.internal.storage.segment.Segment;
import io.tidemark.internal.storage.segment.SegmentHeader;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Makes writes to many logs durable with a single fsync. Each persistence ID has its own segment
 * files, and flushing each of them for every commit would be slow. A journal writer thread
 * therefore also appends the writes, with their positions in the segments, to one write-ahead file,
 * and flushes only that. After a power loss, {@link WriteAheadReplay} restores the segments from
 * it.
 *
 * <p>Two files alternate. While one receives writes, a background thread <em>settles</em> the
 * other: it flushes all logs with writes in that file. If this takes too long, the active file
 * grows up to {@link #MAX_GROWTH_FACTOR} times its normal size. Beyond that, or after an I/O error,
 * the caller has to flush each log separately.
 *
 * <p>Invariant: a file is reused or deleted only after each of its logs has been flushed or found
 * to be damaged.
 */
public final class WriteAheadLog implements LostWriteReplayer {
  private static final Logger LOG = EscapingLogger.of(WriteAheadLog.class);
  private static final long RETRY_MILLIS = 1_000;
  private static final int MAX_GROWTH_FACTOR = 8;

  /**
   * The limit on files that are retained because a log cannot be flushed. Above it, no new
   * write-ahead file is started.
   */
  private static final int MAX_RETAINED_FILES = 8;

  private final Path folder;
  private final long capacityBytes;
  private final ScheduledExecutorService background;
  private final FileHandlePool files = new FileHandlePool(2);
  private final WriteBufferPool buffers = new WriteBufferPool(4 << 20);

  /** Files with data that may not be in the segments yet, oldest first. */
  private final List<Path> unsettledFiles = new CopyOnWriteArrayList<>();

  private volatile BackgroundFailures failures = new BackgroundFailures(System::nanoTime);

  /** The file that receives writes, or null if the next write has to start one. */
  private @Nullable Segment activeFile;

  /** The logs that have writes in the active file. */
  private Set<SegmentLog> activeLogs = new LinkedHashSet<>();

  /** Number of the last record, and of the last flushed record. */
  private long lastRecordNr;

  private long lastFlushedRecordNr;

  /**
   * The log folder and sequence number of the last write. The next record repeats them, so that
   * replay can tell which log is affected if the last record is damaged.
   */
  private String lastWriteId = "/0";

  /** The settled file that is ready for reuse, or null. Its suffix excludes it from replay. */
  private @Nullable Path spareFile;

  /** Whether the background thread is flushing the logs of the file that will be reused next. */
  private boolean settling;

  /** Whether the file that is settling must be deleted instead of reused. */
  private boolean erasing;

  /** When a new file may be started again after an I/O error, on the monotonic clock. */
  private long retryAtNanos = System.nanoTime();

  /**
   * Creates the write-ahead log of one writer thread, without touching the disk yet.
   *
   * @param folder the writer's own folder; created at the first write
   * @param capacityBytes size of each of the two files
   */
  public WriteAheadLog(Path folder, long capacityBytes, ScheduledExecutorService background) {
    this.folder = folder;
    this.capacityBytes = capacityBytes;
    this.background = background;
  }

  /**
   * Appends copies of the writes to the active write-ahead file, and flushes that file.
   *
   * @return false if that is not possible now; the caller then flushes each log separately
   */
  public boolean write(List<UnflushedWrite> group) {
    if (group.isEmpty()) {
      return true;
    }
    ByteBuffer records = encode(group);
    try {
      Segment file = fileWithRoomFor(records.remaining());
      if (file == null) {
        return false;
      }
      group.forEach(it -> activeLogs.add(it.log()));
      EntryFormat.completeHeaders(
          records, file.header.salt(), file.endPosition(), lastRecordNr, lastFlushedRecordNr);
      file.append(records, /* preallocate= */ true);
      lastRecordNr += group.size();
      file.flush();
      lastFlushedRecordNr = lastRecordNr;
      return true;
    } catch (IOException | RuntimeException | Error e) {
      handleFailure(e);
      retireActiveFile();
      return false;
    } finally {
      buffers.release(records);
    }
  }

  /**
   * Encodes each write as one write-ahead record. Records reuse the format of journal entries: the
   * manifest holds the name of the target segment, and the timestamp holds the position in it.
   */
  private ByteBuffer encode(List<UnflushedWrite> group) {
    EntryEncoder encoder = new EntryEncoder(buffers, 64 << 10);
    long recordNr = lastRecordNr;
    for (UnflushedWrite write : group) {
      String segmentPath = write.segment().relativePath;
      ByteBuffer data = write.bytes();
      encoder.add(
          ++recordNr,
          /* timestamp= */ write.position(),
          /* serializerId= */ 0,
          /* manifest= */ segmentPath,
          /* eventManifest= */ lastWriteId,
          /* writerUuid= */ "",
          /* continuesAtomicWrite= */ false,
          into -> into.put(data.duplicate()));
      lastWriteId = segmentPath.substring(0, segmentPath.indexOf('/') + 1) + write.lastSequenceNr();
    }
    return encoder.finish();
  }

  /**
   * Stops using the active file, and deletes it as soon as its logs are flushed. This is needed
   * after a log is deleted or reset, because a replay would otherwise report the old log's writes
   * as missing from the new log.
   */
  void retireActiveFile() {
    if (activeFile != null) {
      settleInBackground(activeFile, activeLogs, /* reusable= */ false);
      activeFile = null;
      activeLogs = new LinkedHashSet<>();
    }
  }

  /**
   * Deletes all write-ahead files as soon as their logs are flushed, so that no copy of erased data
   * remains. A reused file would keep old records until new ones overwrite them, which may be
   * never.
   */
  void eraseAllFiles() {
    retireActiveFile();
    synchronized (this) {
      erasing = settling;
      Path unused = spareFile;
      spareFile = null;
      if (unused != null) {
        background.execute(() -> delete(unused));
      }
    }
  }

  /** Sets where to report failures that do not fail a write, and would otherwise go unnoticed. */
  public void reportFailuresTo(BackgroundFailures nodeFailures) {
    failures = nodeFailures;
  }

  private void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      failures.reportBriefly("Deleting a write-ahead file", e);
      LOG.warn(
          "Cannot delete write-ahead file {}; the next start deletes it: {}", file, e.toString());
    }
  }

  /**
   * Returns the file to append the bytes to, after trying to switch files if the active one is
   * full. Returns null if no file has room.
   */
  private @Nullable Segment fileWithRoomFor(long bytes) throws IOException {
    if (activeFile == null || activeFile.endPosition() + bytes > capacityBytes) {
      switchFiles();
    }
    boolean hasRoom =
        activeFile != null && activeFile.endPosition() + bytes <= MAX_GROWTH_FACTOR * capacityBytes;
    return hasRoom ? activeFile : null;
  }

  /** Switches to the other file, unless some of its logs are not flushed yet. */
  private void switchFiles() throws IOException {
    Path reusedFile;
    synchronized (this) {
      if (settling
          || unsettledFiles.size() > MAX_RETAINED_FILES
          || retryAtNanos - System.nanoTime() > 0) {
        return;
      }
      reusedFile = spareFile;
      spareFile = null;
    }
    Segment next = startFile(reusedFile);
    if (activeFile != null) {
      settleInBackground(activeFile, activeLogs, /* reusable= */ true);
      activeLogs = new LinkedHashSet<>();
    }
    activeFile = next;
  }

  /**
   * Starts the next write-ahead file, reusing the given file unless it is null. Reuse makes flushes
   * faster, because the disk space is already allocated. The new name and checksum salt invalidate
   * the old records.
   */
  private Segment startFile(@Nullable Path reusedFile) throws IOException {
    SegmentHeader header =
        SegmentHeader.create(
            lastRecordNr + 1, lastFlushedRecordNr, MAX_GROWTH_FACTOR * capacityBytes);
    Path file = folder.resolve(header.fileName());
    DurableFiles.createDirectory(folder);
    if (reusedFile != null) {
      DurableFiles.rename(reusedFile, file);
    }
    try (FileChannel channel = DurableFiles.openOrCreate(file)) {
      if (channel.size() > capacityBytes) {
        channel.truncate(capacityBytes);
      }
      DurableFiles.writeFully(channel, header.encode(), 0);
      channel.force(true);
      DurableFiles.flushDirectory(folder);
      Segment next = new Segment(files, file, header, channel.size());
      failures.clear(taskName());
      unsettledFiles.add(file);
      return next;
    } catch (IOException e) {
      DurableFiles.discard(file, e);
      throw e;
    }
  }

  /**
   * Returns the name under which this write-ahead log's failures appear in the cluster's status.
   */
  private String taskName() {
    return "The write-ahead file in " + folder;
  }

  /**
   * Reports a failure of the write-ahead file, and backs off for a second before starting a new
   * file.
   */
  private synchronized void handleFailure(Throwable cause) {
    failures.reportBriefly(taskName(), cause);
    LOG.warn(
        "Write-ahead file in {} failed; each log is flushed separately for now, which is slower: {}",
        folder,
        cause.toString());
    retryAtNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(RETRY_MILLIS);
  }

  /**
   * Flushes the file's logs in the background, after which the file is reused or deleted.
   *
   * @param reusable whether the file may become the spare
   */
  private synchronized void settleInBackground(
      Segment file, Set<SegmentLog> logs, boolean reusable) {
    settling |= reusable;
    background.execute(() -> settleFile(file, logs, reusable));
  }

  /**
   * Flushes the logs that have writes in the file. If one of them fails, the file is retained for
   * that log, but no longer keeps the writer from starting a new file.
   */
  private void settleFile(Segment file, Set<SegmentLog> logs, boolean reusable) {
    List<SegmentLog> unflushedLogs = tryFlushLogs(logs);
    Path settledFile = null;
    if (reusable) {
      if (unflushedLogs.isEmpty()) {
        settledFile = renameAsSettled(file);
      }
      boolean kept = keepAsSpare(settledFile);
      if (!kept && settledFile != null) {
        delete(settledFile);
      }
    }
    if (settledFile == null) {
      deleteWhenSettled(file, unflushedLogs);
    }
  }

  /**
   * Ends the settling of a file, and keeps the file for reuse. Returns false if {@link
   * #eraseAllFiles} was called meanwhile, so that the caller must delete the file.
   *
   * @param settledFile the settled file, or null if it cannot be reused
   */
  private synchronized boolean keepAsSpare(@Nullable Path settledFile) {
    boolean kept = !erasing;
    spareFile = kept ? settledFile : null;
    settling = false;
    erasing = false;
    return kept;
  }

  /**
   * Renames a settled file so that it is not replayed. Returns the new path, or null on failure.
   */
  private @Nullable Path renameAsSettled(Segment file) {
    Path settledFile =
        file.file.resolveSibling(file.file.getFileName() + WriteAheadReplay.SETTLED_SUFFIX);
    try {
      DurableFiles.rename(file.file, settledFile);
      files.evict(file.file);
      unsettledFiles.remove(file.file);
      return settledFile;
    } catch (IOException e) {
      LOG.debug("Write-ahead file {} is not reused: {}", file.file, e.toString());
      return null;
    }
  }

  /**
   * Flushes the logs, and returns those whose flush failed and must be retried. A damaged log is
   * not retried.
   */
  private static List<SegmentLog> tryFlushLogs(Iterable<SegmentLog> logs) {
    List<SegmentLog> unflushedLogs = new ArrayList<>();
    for (SegmentLog log : logs) {
      try {
        log.flushOrRecover();
      } catch (DamagedLogException e) {
        LOG.debug(
            "Log of [{}] is damaged, which was reported before; the write-ahead file is not needed for it",
            log.persistenceId);
      } catch (IOException | RuntimeException e) {
        LOG.debug(
            "Log of [{}] cannot be flushed yet; its write-ahead file stays", log.persistenceId, e);
        unflushedLogs.add(log);
      }
    }
    return unflushedLogs;
  }

  /**
   * Deletes a write-ahead file once the given logs have been flushed, retrying their flush every
   * second.
   */
  private void deleteWhenSettled(Segment file, List<SegmentLog> logs) {
    if (logs.isEmpty()) {
      unsettledFiles.remove(file.file);
      try {
        file.remove();
      } catch (IOException e) {
        failures.reportBriefly("Deleting a write-ahead file", e);
        LOG.warn(
            "Cannot delete write-ahead file {}; the next start replays and deletes it: {}",
            file.file,
            e.toString());
      }
    } else if (!background.isShutdown()) {
      background.schedule(
          () -> deleteWhenSettled(file, tryFlushLogs(logs)), RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Closes the files. Call this after the last write.
   *
   * @param allLogsFlushed whether the segments have all data of the files, so that the files can be
   *     deleted
   */
  public void close(boolean allLogsFlushed) throws IOException {
    files.close();
    if (allLogsFlushed) {
      for (Path file : DurableFiles.list(folder)) {
        Files.deleteIfExists(file);
      }
    }
  }

  @Override
  public void replay(Path folder, FileHandlePool files) throws IOException {
    WriteAheadReplay.replayLog(folder, unsettledFiles, files);
  }
}
