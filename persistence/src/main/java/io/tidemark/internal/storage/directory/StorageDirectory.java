package io.tidemark.internal.storage.directory;

import io.tidemark.common.StorageException;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.LogFolderNames;
import io.tidemark.internal.version.FeatureLevel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Opens and locks the directory that holds all data of one node, and checks that it belongs to this
 * broker and cluster ({@link DirectoryIdentity}).
 *
 * <p>It also determines whether acknowledged writes may have been lost since the last run, for
 * example through a power loss or a removed folder. The controller must learn of that, or it could
 * elect a leader that lacks committed records. A possible loss is therefore remembered across
 * restarts until {@link #confirmLossesReported} confirms that it has been reported.
 */
public final class StorageDirectory implements AutoCloseable {
  /** How the directory's last use ended. This decides what may have been lost. */
  public enum StartCondition {
    /** The directory is new. */
    NEW,
    /** The last process closed the directory: everything written is on disk. */
    CLEAN_SHUTDOWN,
    /** The last process died, but the kernel kept running and has every completed write. */
    SAME_BOOT,
    /**
     * The host went down while a process used the directory, and {@link #confirmLossesReported} has
     * not been called since. That process may be an earlier one that left acknowledged writes
     * unflushed.
     */
    UNCLEAN
  }

  public static final String JOURNAL = "journal";
  public static final String SNAPSHOTS = "snapshots";
  public static final String WRITE_AHEAD = "ahead";
  static final String QUARANTINE = "aside";
  public static final String CLEAN_MARKER = "clean-shutdown";
  private static final String OUTDATED_MARKER = "checkpoints-outdated";
  private static final String CLOCK = "clock";
  private static final Path KERNEL_BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

  private final Path path;
  private final DirectoryLock lock;
  private final StartCondition startCondition;
  private final boolean earlierRunsFlushed;
  private final boolean hadCurrentCheckpoints;
  private volatile boolean areCheckpointsOutdated;

  /** The manifest's lines for the logs that are gone or may lack entries. */
  private final List<String> missingLogLines;

  /** Volatile, so that readers need not wait for the monitor, which is held during disk writes. */
  private volatile DirectoryIdentity identity;

  private LastRunState runState;
  private boolean open = true;

  private StorageDirectory(
      DirectoryLock lock,
      DirectoryIdentity identity,
      StartCondition startCondition,
      LastRunState runState)
      throws IOException {
    this.path = lock.directory();
    this.missingLogLines = LogFolderManifest.reconcile(path.resolve(JOURNAL));
    this.lock = lock;
    this.identity = identity;
    this.startCondition = startCondition;
    this.runState = runState;
    boolean wasMarked = Files.deleteIfExists(path.resolve(OUTDATED_MARKER));
    this.hadCurrentCheckpoints = startCondition == StartCondition.CLEAN_SHUTDOWN && !wasMarked;
    this.earlierRunsFlushed = runState.unflushedJournals().isEmpty();
  }

  /**
   * Opens and locks the directory, and creates it if it does not exist.
   *
   * @param brokerId the node's broker ID; recorded at the first start that has one
   * @throws StorageException when another process or ActorSystem uses the directory, when it
   *     belongs to another broker, when a newer version wrote it, or when it cannot be read or
   *     written
   */
  public static StorageDirectory open(Path path, OptionalInt brokerId) {
    return open(path, brokerId, kernelBootId());
  }

  /**
   * Opens and locks the directory as if the kernel had the given boot ID, which lets tests simulate
   * a reboot. An empty ID means that it is unknown.
   */
  public static StorageDirectory open(Path path, OptionalInt brokerId, String bootId) {
    DirectoryLock lock = null;
    try {
      DurableFiles.createDirectory(path);
      if (DurableFiles.exists(path.resolve(DirectoryIdentity.FILE_NAME))) {
        // Check the format and the feature level before touching the lock or the reserve file, so
        // that an incompatible release changes nothing.
        DirectoryIdentity.read(path);
      }
      lock = DirectoryLock.acquire(path);
      DiskSpaceMonitor.releaseReserveIfFull(lock.directory());
      return open(lock, DirectoryIdentity.readOrCreate(path, brokerId), bootId);
    } catch (StorageException e) {
      releaseAfterFailure(lock, e);
      throw e;
    } catch (IOException e) {
      StorageException failure =
          new StorageException(
              "Cannot open storage directory " + path + " (tidemark.storage.directory): " + e, e);
      releaseAfterFailure(lock, failure);
      throw failure;
    }
  }

  /** Determines how the previous run ended, and then records on disk that a new run has begun. */
  private static StorageDirectory open(
      DirectoryLock lock, DirectoryIdentity identity, String bootId) throws IOException {
    Path path = lock.directory();
    String lockFileContent = lock.read();
    StartCondition lastShutdown = lastShutdownKind(path, bootId, lockFileContent);
    LastRunState runState = nextRunState(lastShutdown, bootId, lockFileContent);
    lock.write(runState.encode());
    Files.deleteIfExists(path.resolve(CLEAN_MARKER));
    flushDirectoryEntries(path);
    return new StorageDirectory(
        lock,
        identity,
        runState.lossyJournals().isEmpty() ? lastShutdown : StartCondition.UNCLEAN,
        runState);
  }

  /**
   * Reads the wall-clock time that the node recorded last, which is used to detect a clock jump
   * across a restart. Returns empty if none was recorded.
   */
  public Optional<ClockCheckpoint> recordedTime() {
    Path file = path.resolve(CLOCK);
    try {
      return DurableFiles.exists(file)
          ? Optional.of(ClockCheckpoint.parse(Files.readString(file)))
          : Optional.empty();
    } catch (IOException unreadable) {
      return Optional.of(ClockCheckpoint.UNKNOWN);
    }
  }

  /**
   * Stores the wall-clock time, so that the next start can detect a clock jump. File modification
   * times cannot be used instead, because a wrong clock sets them, too.
   */
  public synchronized void recordTime(ClockCheckpoint checkpoint) throws IOException {
    if (open) {
      DurableFiles.replace(path.resolve(CLOCK), StandardCharsets.UTF_8.encode(checkpoint.format()));
    }
  }

  /** Releases the lock, if it was acquired, after opening the directory has failed. */
  private static void releaseAfterFailure(@Nullable DirectoryLock lock, StorageException failure) {
    try {
      if (lock != null) {
        lock.close();
      }
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  /**
   * Flushes the top-level directories, because the last process may have been killed after creating
   * or removing a folder, but before making that change durable.
   */
  private static void flushDirectoryEntries(Path path) throws IOException {
    DurableFiles.flushDirectory(path);
    DurableFiles.flushParentOf(path);
    for (Path folder : List.of(path.resolve(JOURNAL), path.resolve(SNAPSHOTS))) {
      if (DurableFiles.exists(folder)) {
        DurableFiles.flushDirectory(folder);
      }
    }
  }

  /**
   * Determines how the previous run ended, from the marker file of a clean shutdown and the
   * kernel's boot ID in the lock file.
   */
  private static StartCondition lastShutdownKind(Path path, String bootId, String lockFileContent)
      throws IOException {
    if (DurableFiles.exists(path.resolve(CLEAN_MARKER))) {
      return StartCondition.CLEAN_SHUTDOWN;
    }
    if (lockFileContent.isEmpty()) {
      return DurableFiles.exists(path.resolve(JOURNAL))
          ? StartCondition.UNCLEAN
          : StartCondition.NEW;
    }
    boolean sameBoot =
        LastRunState.decode(lockFileContent).map(it -> it.bootId().equals(bootId)).orElse(false);
    return sameBoot && !bootId.isEmpty() ? StartCondition.SAME_BOOT : StartCondition.UNCLEAN;
  }

  /**
   * Returns the state to store in the lock file for this run. It carries possible losses of writes
   * over from the last run, until {@link #confirmLossesReported} confirms that they have been
   * reported.
   */
  private static LastRunState nextRunState(
      StartCondition lastShutdown, String bootId, String lockFileContent) {
    String boot = bootId.isEmpty() ? LastRunState.UNKNOWN_BOOT_ID : bootId;
    if (lastShutdown == StartCondition.NEW) {
      return new LastRunState(boot, Set.of(), Set.of());
    }
    LastRunState last =
        LastRunState.decode(lockFileContent)
            .orElse(new LastRunState(boot, Set.of(), Set.of(LastRunState.ALL_JOURNALS)));
    LastRunState next =
        new LastRunState(
            boot,
            lastShutdown == StartCondition.SAME_BOOT ? last.unflushedJournals() : Set.of(),
            last.lossyJournals());
    return lastShutdown == StartCondition.UNCLEAN ? next.withLossy(last.unflushedJournals()) : next;
  }

  /** Returns the ID that Linux generates at each boot, or an empty string on other systems. */
  private static String kernelBootId() {
    try {
      return Files.readString(KERNEL_BOOT_ID).trim();
    } catch (IOException notLinux) {
      return "";
    }
  }

  public Path path() {
    return path;
  }

  /** Returns the directory's random ID. The cluster treats a different ID as a different disk. */
  public UUID directoryId() {
    return identity().directoryId();
  }

  /** Returns the directory's ID, together with its broker and cluster if they are known. */
  public DirectoryIdentity identity() {
    return identity;
  }

  /**
   * Records the node's cluster. Only {@link #fork} changes it.
   *
   * @throws StorageException when the directory belongs to another cluster
   */
  public synchronized void recordCluster(UUID clusterId) throws IOException {
    if (open) {
      identity = identity.storeClusterId(path, clusterId);
    }
  }

  /**
   * Records the controller quorum's generation, which increases with each forced recovery of the
   * quorum, unless the directory has a higher one.
   */
  public synchronized void recordGeneration(long generation) throws IOException {
    if (open && generation > identity.generation()) {
      identity = identity.storeIdAndGeneration(path, identity.directoryId(), generation);
    }
  }

  /** Records the generation of a forced quorum recovery that this node must never join. */
  public synchronized void rejectGeneration(long generation) throws IOException {
    if (open && generation > identity.rejectedGeneration()) {
      identity = identity.storeRejectedGeneration(path, generation);
    }
  }

  /** Assigns the directory to another cluster, keeping its logs. */
  public synchronized void fork(UUID directoryId, UUID clusterId, long generation)
      throws IOException {
    identity = identity.storeFork(path, directoryId, clusterId, generation);
  }

  /** Records the cluster's feature level, unless the directory has a higher one. */
  public synchronized void recordFeatureLevel(FeatureLevel level) throws IOException {
    if (open && level.number() > identity.level().number()) {
      identity = identity.storeFeatureLevel(path, level);
    }
  }

  /**
   * Gives the directory a new ID, so that the cluster treats it as an empty disk. The logs are
   * kept, because they may hold the last copies of some records.
   */
  public synchronized void renewDirectoryId(long generation) throws IOException {
    if (open) {
      identity = identity.storeIdAndGeneration(path, UUID.randomUUID(), generation);
    }
  }

  /** Returns how the directory's previous use ended, for example with a clean shutdown. */
  public StartCondition startCondition() {
    return startCondition;
  }

  /**
   * Returns whether the directory was removed or replaced. Data that is written after that is lost.
   */
  public boolean isRemovedOrReplaced() {
    return lock.isRemovedOrReplaced();
  }

  /**
   * Returns whether the journals with this name prefix still have every write that they
   * acknowledged before this start. That is always true for journals that flush before they
   * acknowledge, even if their settings have changed since.
   */
  public synchronized boolean hasAllAcknowledgedWrites(String pluginPrefix) {
    return runState.lossyJournals().stream()
        .noneMatch(
            journal ->
                journal.equals(LastRunState.ALL_JOURNALS) || journal.startsWith(pluginPrefix));
  }

  /** Records that this journal acknowledges writes before they are flushed. */
  public synchronized void recordUnflushedJournal(String journal) throws IOException {
    if (open && !runState.unflushedJournals().contains(journal)) {
      storeRunState(runState.withUnflushed(journal));
    }
  }

  /** Records that any log may lack writes that were acknowledged and flushed. */
  public synchronized void recordLossOfFlushedWrites() throws IOException {
    storeRunState(runState.withLossy(Set.of(LastRunState.ALL_JOURNALS)));
  }

  private void storeRunState(LastRunState next) throws IOException {
    lock.write(next.encode());
    runState = next;
  }

  /** Returns whether earlier processes have flushed everything that they wrote. */
  public boolean wereEarlierRunsFlushed() {
    return earlierRunsFlushed;
  }

  /**
   * Returns the persistence IDs whose logs may lack acknowledged entries. Either their folder was
   * removed since an earlier start, or the disk failed to store some entries.
   */
  public List<String> missingLogs() {
    return missingLogLines.stream()
        .map(LogFolderManifest::folderNameOf)
        .map(LogFolderNames::decode)
        .distinct()
        .toList();
  }

  /**
   * Confirms that an unclean start and missing logs have been reported where necessary. Until then,
   * every later start is also unclean and reports the same missing logs, even after a clean
   * shutdown.
   */
  public synchronized void confirmLossesReported() throws IOException {
    if (open) {
      storeRunState(new LastRunState(runState.bootId(), runState.unflushedJournals(), Set.of()));
      if (!missingLogLines.isEmpty()) {
        LogFolderManifest.removeReported(journalFolder(), missingLogLines);
      }
    }
  }

  public Path journalFolder() {
    return path.resolve(JOURNAL);
  }

  public Path writeAheadFolder() {
    return path.resolve(WRITE_AHEAD);
  }

  /** Returns the folder in which damaged logs stay until other replicas have restored them. */
  public Path quarantineFolder() {
    return path.resolve(QUARANTINE);
  }

  public Path snapshotFolder() {
    return path.resolve(SNAPSHOTS);
  }

  /** Returns whether the last process shut down gracefully, and left no outdated checkpoints. */
  public boolean hadCurrentCheckpoints() {
    return hadCurrentCheckpoints;
  }

  /** Says whether a clean shutdown must record that state machines' checkpoints are outdated. */
  public void setCheckpointsOutdated(boolean areOutdated) {
    areCheckpointsOutdated = areOutdated;
  }

  /**
   * Records a clean shutdown and unlocks the directory. The caller must have flushed everything
   * before.
   */
  public synchronized void markCleanAndClose() throws IOException {
    if (open) {
      if (areCheckpointsOutdated) {
        DurableFiles.replace(path.resolve(OUTDATED_MARKER), ByteBuffer.allocate(0));
      }
      DurableFiles.replace(path.resolve(CLEAN_MARKER), ByteBuffer.allocate(0));
      close();
    }
  }

  /** Unlocks the directory without recording a clean shutdown. */
  @Override
  public synchronized void close() throws IOException {
    if (open) {
      open = false;
      lock.close();
    }
  }
}
