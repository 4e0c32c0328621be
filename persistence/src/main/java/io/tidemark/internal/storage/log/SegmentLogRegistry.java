package io.tidemark.internal.storage.log;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.log.read.LoadedBlock;
import io.tidemark.internal.log.read.OffsetSearch;
import io.tidemark.internal.storage.directory.LogFolderManifest;
import io.tidemark.internal.storage.files.DiskOperation;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.FileHandlePool;
import io.tidemark.internal.storage.files.LogFolderNames;
import io.tidemark.internal.storage.segment.SegmentSizes;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Holds exactly one {@link SegmentLog}, the object that reads and writes a persistence ID's journal
 * files, for each ID in use, so that writers, readers and background tasks share the same state and
 * locks. It creates a log on first use, and flushes all logs at shutdown.
 */
public final class SegmentLogRegistry implements JournalEntrySource {
  private static final Logger LOG = EscapingLogger.of(SegmentLogRegistry.class);

  private final Path folder;
  private final FileHandlePool files;
  private final LogContext context;
  private final ConcurrentMap<String, SegmentLog> logs = new ConcurrentHashMap<>();

  /**
   * Creates the registry for the logs in a folder, and creates the folder if it does not exist.
   *
   * @param background runs work that writers should not wait for
   */
  public SegmentLogRegistry(
      Path folder,
      SegmentSizes sizes,
      int maxOpenFiles,
      StorageMetrics metrics,
      Executor background)
      throws IOException {
    DurableFiles.createDirectory(folder);
    this.folder = folder;
    this.files = new FileHandlePool(maxOpenFiles);
    this.context = new LogContext(folder, sizes, files, metrics, background);
  }

  /** Sets how much heap all logs together may use to cache their index files. */
  public void limitIndexCache(long bytes) {
    context.indexCache().setMaxBytes(bytes);
  }

  /** Sets where to report failures of background work, which no caller would otherwise see. */
  public void reportFailuresTo(BackgroundFailures failures) {
    context.reportFailuresTo(failures);
  }

  /** Returns the log of the ID. Its files are opened at the first use. */
  public SegmentLog log(String persistenceId) {
    SegmentLog existing = logs.get(persistenceId);
    return existing != null ? existing : logs.computeIfAbsent(persistenceId, this::newLog);
  }

  private SegmentLog newLog(String persistenceId) {
    return new SegmentLog(persistenceId, folder(persistenceId), context);
  }

  /**
   * Forgets a log completely. A later use of its ID starts a new log.
   *
   * @param removal moves the log's folder away
   */
  public void remove(String persistenceId, DiskOperation removal) throws IOException {
    SegmentLog log = log(persistenceId);
    log.remove(
        () -> {
          // Update the manifest first. If a crash left the folder listed but missing, the next
          // start would report a lost log.
          LogFolderManifest.remove(log.folder());
          removal.run();
        });
    logs.remove(persistenceId, log);
  }

  /**
   * Registers a write-ahead log, from which logs restore their recent writes after an I/O error.
   */
  public void addLostWriteReplayer(LostWriteReplayer replayer) {
    context.addLostWriteReplayer(replayer);
  }

  /** Returns the folder of a persistence ID's log, which may not exist yet. */
  public Path folder(String persistenceId) {
    return folder.resolve(LogFolderNames.encode(persistenceId));
  }

  /**
   * Returns a persistence ID's log, or null if it has not been used since the start or was deleted.
   */
  public @Nullable SegmentLog logIfInUse(String persistenceId) {
    return logs.get(persistenceId);
  }

  /** Returns whether the ID's log has been used since the start. */
  public boolean isInUse(String persistenceId) {
    return logs.containsKey(persistenceId);
  }

  /**
   * Lists the persistence IDs that have a log on disk, including those whose entries are all
   * deleted.
   */
  public List<String> persistenceIds() throws IOException {
    return LogFolderNames.listPersistenceIds(folder);
  }

  @Override
  public void read(String persistenceId, long fromSequenceNr, Visitor visitor) throws IOException {
    log(persistenceId)
        .view()
        .read(
            fromSequenceNr,
            visitor.isSmallRead(),
            entry -> visitor.visit(entry.sequenceNr(), entry.payload(), entry.payloadRegion()));
  }

  @Override
  public long findEventNear(String persistenceId, OffsetSearch search) throws IOException {
    IndexedBlock block = IndexedBlock.find(log(persistenceId).view(), search);
    return block == null
        ? search.fromSequenceNr()
        : Math.max(search.fromSequenceNr(), block.row().sequenceNr());
  }

  @Override
  public LoadedBlock readIndexed(String persistenceId, OffsetSearch search) throws IOException {
    LogView view = log(persistenceId).view();
    IndexedBlock block =
        search.fromSequenceNr() <= view.deletedSequenceNr()
            ? null
            : IndexedBlock.find(view, search);
    return block == null ? LoadedBlock.EMPTY : block.read();
  }

  /**
   * Returns how many bytes of unfinished writes recovery has truncated in all logs since the start.
   */
  public long truncatedBytes() {
    return logs.values().stream().mapToLong(SegmentLog::truncatedBytes).sum();
  }

  /**
   * Records for a few logs that they have begun a new segment file, so that recovery notices if the
   * file is missing. Call it regularly on the background thread.
   */
  public void recordNewSegments() {
    context.newSegments().recordSome();
  }

  /** Returns whether file access is still allowed. */
  public boolean isUsable() {
    return files.isUsable();
  }

  /** Blocks all further reads and writes: every later call fails with this cause. */
  public void markUnusable(IOException cause) {
    files.markUnusable(cause);
  }

  public FileHandlePool fileHandles() {
    return files;
  }

  /**
   * Opens all logs that are not open yet, which flushes them.
   *
   * @throws IOException when one of them fails; a damaged log stays as it is
   */
  public void openAll() throws IOException {
    for (String id : persistenceIds()) {
      if (!isInUse(id)) {
        try {
          log(id).recover();
        } catch (DamagedLogException e) {
          LOG.debug("Damaged log skipped; its damage was reported before", e);
        }
      }
    }
  }

  /**
   * Flushes and closes all logs.
   *
   * @return whether everything that was ever acknowledged is on disk
   */
  public boolean close() throws IOException {
    boolean allFlushed = true;
    for (SegmentLog log : logs.values()) {
      allFlushed &= log.close();
    }
    files.close();
    return allFlushed;
  }
}
