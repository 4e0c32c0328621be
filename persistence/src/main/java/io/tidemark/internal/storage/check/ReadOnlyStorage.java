package io.tidemark.internal.storage.check;

import io.tidemark.common.StorageException;
import io.tidemark.internal.storage.directory.DirectoryIdentity;
import io.tidemark.internal.storage.directory.DirectoryLock;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.LogFolderNames;
import io.tidemark.internal.storage.segment.SegmentFiles;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.internal.storage.snapshot.StoredSnapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a storage directory without changing it. It creates and changes no file, and keeps no lock,
 * so the directory may be a copy or in use.
 *
 * <p>The command line tools use it to list and verify logs and snapshots, because opening the
 * storage normally would run a recovery and truncate files. If a node is using the directory,
 * apparent damage is checked again, since it may be a write in progress.
 */
public final class ReadOnlyStorage {
  /** Whether another process may be changing the directory. */
  public enum UsageState {
    /** The last process closed the directory cleanly. */
    CLOSED,
    /** A process holds the directory's lock. */
    IN_USE,
    /** No process seems to hold the lock, but the directory was not closed cleanly. */
    NOT_CLOSED
  }

  /** The kernel's list of file locks, one per line; the sixth word is device:device:inode. */
  private static final Path LOCKS = Path.of("/proc/locks");

  /** How often a check must find damage in a running node's log before it is reported. */
  private static final int MAX_ATTEMPTS = 4;

  /** How often a log's check may run into a concurrently deleted segment before it gives up. */
  private static final int MAX_DELETED_SEGMENTS = 1_000;

  private final Path path;
  private final DirectoryIdentity identity;
  private final SnapshotFiles snapshots;

  /** The writes that are pending in the write-ahead files; null until they are first needed. */
  private @Nullable PendingWriteAheadRecords pendingWrites;

  private ReadOnlyStorage(Path path, DirectoryIdentity identity) {
    this.path = path;
    this.identity = identity;
    this.snapshots = new SnapshotFiles(path.resolve(StorageDirectory.SNAPSHOTS));
  }

  /** Returns whether the path is the storage directory of a node. */
  public static boolean isStorageDirectory(Path path) {
    return Files.exists(path.resolve(DirectoryIdentity.FILE_NAME));
  }

  /**
   * Opens a node's storage directory for reading.
   *
   * @throws StorageException when this is not a storage directory, or a newer version wrote it
   * @throws IOException when the directory cannot be read
   */
  public static ReadOnlyStorage open(Path path) throws IOException {
    if (!isStorageDirectory(path)) {
      throw new StorageException(
          path + ": not a storage directory, because it has no " + DirectoryIdentity.FILE_NAME);
    }
    return new ReadOnlyStorage(path, DirectoryIdentity.read(path));
  }

  /** Returns the IDs of the directory, its broker and its cluster. */
  public DirectoryIdentity identity() {
    return identity;
  }

  /**
   * Determines whether a node is using the directory, and if not, whether it was closed cleanly.
   */
  public UsageState usageState() throws IOException {
    Path lock = path.resolve(DirectoryLock.FILE);
    if (Files.exists(lock) && isLocked(lock)) {
      return UsageState.IN_USE;
    }
    boolean closed =
        Files.exists(path.resolve(StorageDirectory.CLEAN_MARKER)) || !Files.exists(lock);
    return closed ? UsageState.CLOSED : UsageState.NOT_CLOSED;
  }

  /**
   * Returns whether a process has locked the file. Only the inode is compared, because the device
   * numbers in the kernel's list of locks can differ from the file's.
   */
  private static boolean isLocked(Path file) throws IOException {
    if (!Files.isReadable(LOCKS)) {
      return DirectoryLock.isHeld(DurableFiles.parentOf(file.toAbsolutePath()));
    }
    String inode = ":" + Files.getAttribute(file, "unix:ino");
    return Files.readAllLines(LOCKS).stream()
        .map(line -> line.trim().split("\\s+"))
        .anyMatch(words -> words.length > 5 && words[5].endsWith(inode));
  }

  /** Lists the persistence IDs that have a log or a snapshot, in sorted order. */
  public List<String> persistenceIds() throws IOException {
    TreeSet<String> ids =
        new TreeSet<>(LogFolderNames.listPersistenceIds(path.resolve(StorageDirectory.JOURNAL)));
    ids.addAll(LogFolderNames.listPersistenceIds(path.resolve(StorageDirectory.SNAPSHOTS)));
    return List.copyOf(ids);
  }

  /**
   * Lists the folders that contain segments or snapshots, but whose persistence ID cannot be
   * determined.
   */
  public List<Path> unidentifiedFolders() throws IOException {
    List<Path> unidentified = new ArrayList<>();
    for (String subdirectory : List.of(StorageDirectory.JOURNAL, StorageDirectory.SNAPSHOTS)) {
      if (Files.isDirectory(path.resolve(subdirectory))) {
        Set<String> identifiedNames = new HashSet<>();
        LogFolderNames.listPersistenceIds(path.resolve(subdirectory))
            .forEach(id -> identifiedNames.add(LogFolderNames.encode(id)));
        DurableFiles.listFolders(path.resolve(subdirectory)).stream()
            .filter(folder -> !identifiedNames.contains(folder.getFileName().toString()))
            .filter(ReadOnlyStorage::containsSegmentsOrSnapshots)
            .forEach(unidentified::add);
      }
    }
    return unidentified;
  }

  private static boolean containsSegmentsOrSnapshots(Path folder) {
    String[] names = folder.toFile().list();
    return names != null
        && Stream.of(names)
            .anyMatch(name -> name.endsWith(SegmentFiles.SUFFIX) || name.endsWith(".snap"));
  }

  /**
   * Returns the total size of a log's segment files, which is how much {@link #check} will read.
   */
  public long logSizeBytes(String persistenceId) throws IOException {
    Path folder = journalFolder(persistenceId);
    long bytes = 0;
    if (Files.isDirectory(folder)) {
      for (Path file : DurableFiles.list(folder)) {
        if (LogFileChecker.isSegment(file)) {
          bytes += sizeOf(file);
        }
      }
    }
    return bytes;
  }

  /** Returns the file's size in bytes, or 0 if a running node has just deleted the file. */
  private static long sizeOf(Path file) throws IOException {
    try {
      return Files.size(file);
    } catch (NoSuchFileException deletedMeanwhile) {
      return 0;
    }
  }

  private Path journalFolder(String persistenceId) {
    return path.resolve(StorageDirectory.JOURNAL).resolve(LogFolderNames.encode(persistenceId));
  }

  /**
   * Reads and checks all files of the ID's log.
   *
   * @param visitor receives the entries up to the end or to the first damage
   * @param progress receives the number of bytes read since the last call
   */
  public LogCheckResult check(String persistenceId, EntryVisitor visitor, LongConsumer progress)
      throws IOException {
    LogFileChecker checker = new LogFileChecker(journalFolder(persistenceId), visitor, progress);
    int attempts = 0;
    int deletedSegments = 0;
    while (true) {
      try {
        LogCheckResult result = checker.check();
        boolean inUse = usageState() == UsageState.IN_USE;
        if (result.damage().isEmpty() || ++attempts == MAX_ATTEMPTS || !inUse) {
          return inUse
              ? result.withoutUnfinishedWrites()
              : pendingWrites().addPendingWrites(LogFolderNames.encode(persistenceId), result);
        }
      } catch (NoSuchFileException e) {
        // The segment was deleted while it was read; the remaining entries are in later
        // segments.
        if (++deletedSegments == MAX_DELETED_SEGMENTS) {
          throw e;
        }
      }
    }
  }

  private PendingWriteAheadRecords pendingWrites() throws IOException {
    if (pendingWrites == null) {
      pendingWrites = PendingWriteAheadRecords.read(path.resolve(StorageDirectory.WRITE_AHEAD));
    }
    return pendingWrites;
  }

  /**
   * Returns the write-ahead files that lost flushed data, each with the byte position of its first
   * damage, or none while a node is running. If only the process died, the segments still have that
   * data. After a power loss, some logs may lack their last entries.
   */
  public Map<Path, Long> damagedWriteAheadFiles() throws IOException {
    return usageState() == UsageState.IN_USE ? Map.of() : pendingWrites().damagedFiles();
  }

  /** Reads all snapshots of the ID, newest first, including damaged ones. */
  public void readSnapshots(String persistenceId, Consumer<StoredSnapshot> visitor)
      throws IOException {
    for (SnapshotFiles.Key key : snapshots.list(persistenceId)) {
      Path file = snapshots.file(persistenceId, key);
      try {
        Optional<SnapshotFiles.Content> content = snapshots.read(persistenceId, key);
        visitor.accept(
            new StoredSnapshot(
                file,
                key.sequenceNr(),
                key.timestamp(),
                Files.size(file),
                content.map(SnapshotFiles.Content::serializerId).orElse(-1),
                content.map(SnapshotFiles.Content::manifest).orElse(""),
                content.map(it -> ByteBuffer.wrap(it.payload())).orElse(null)));
      } catch (NoSuchFileException deletedMeanwhile) {
        // A running node has deleted the snapshot since it was listed, which is not damage.

      }
    }
  }
}
