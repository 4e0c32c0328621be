package io.tidemark.internal.storage;

import akka.actor.AbstractExtensionId;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.typed.javadsl.Adapter;
import com.typesafe.config.Config;
import io.tidemark.common.StorageException;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.extension.RecordClock;
import io.tidemark.internal.log.actor.LatestLogStates;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.settings.SettingNameValidator;
import io.tidemark.internal.storage.check.DamageListener;
import io.tidemark.internal.storage.check.StorageScrubber;
import io.tidemark.internal.storage.commit.FlushPolicy;
import io.tidemark.internal.storage.commit.GroupCommit;
import io.tidemark.internal.storage.commit.JournalWriter;
import io.tidemark.internal.storage.commit.JournalWriterPool;
import io.tidemark.internal.storage.commit.WriteAheadLog;
import io.tidemark.internal.storage.commit.WriteAheadReplay;
import io.tidemark.internal.storage.directory.DiskSpaceMonitor;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.files.LogFolderNames;
import io.tidemark.internal.storage.log.BackgroundDeleter;
import io.tidemark.internal.storage.log.SegmentEraser;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.log.UnflushedLogs;
import io.tidemark.internal.storage.metrics.StorageCounters;
import io.tidemark.internal.storage.repair.LogStateRecovery;
import io.tidemark.internal.storage.repair.QuarantineDirectory;
import io.tidemark.internal.storage.repair.ReplicaLogRepairer;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The Akka extension that owns a node's storage directory, with its open logs, snapshot files,
 * writer threads and the background check for damaged files. A directory can have only one owner,
 * so all journal and snapshot store plugins of an actor system share this instance.
 *
 * <p>It opens the directory on first use, and closes it when the actor system has terminated. It
 * records a clean shutdown only if everything has been flushed, because the next start concludes
 * from that record that no write was lost.
 */
public final class LocalStorage implements Extension {
  private static final Logger LOG = EscapingLogger.of(LocalStorage.class);
  private static final Duration DISK_SPACE_INTERVAL = Duration.ofMillis(250);
  private static final Duration NEW_SEGMENTS_INTERVAL = Duration.ofSeconds(1);

  /** After a start, the disk is busy with recovery and catching up, which are more urgent. */
  private static final Duration NEW_SEGMENTS_INITIAL_DELAY = Duration.ofMinutes(1);

  /** The size of the cache for index files, relative to {@code tidemark.memory}. */
  private static final double INDEX_CACHE_SHARE = 0.05;

  private static final AbstractExtensionId<LocalStorage> ID =
      ExtensionIds.classic(LocalStorage::createExtension);

  private static LocalStorage createExtension(ExtendedActorSystem system) {
    Config config = system.settings().config();
    StorageCounters counters =
        new StorageCounters(StorageSettings.createMetricsListener(system, config));
    LocalStorage storage =
        new LocalStorage(
            readSettings(config),
            counters,
            LatestLogStates.get(system),
            FatalFailureMonitor.get(system),
            BackgroundFailures.get(system),
            RecordClock.get(Adapter.toTyped(system)));
    system.registerOnTermination(storage::close);
    storage.logs.limitIndexCache(
        (long) (MemoryBudgetExtension.configuredBytes(config) * INDEX_CACHE_SHARE));
    return storage;
  }

  private final StorageSettings settings;
  private final StorageCounters counters;
  private final StorageDirectory directory;
  private final SegmentLogRegistry logs;
  private final SnapshotFiles snapshots;
  private final QuarantineDirectory quarantine;
  private final LatestLogStates latestStates;
  private final FatalFailureMonitor fatalFailures;
  private final BackgroundFailures backgroundFailures;
  private final TrashDirectory trash;
  private final ReplicaLogRepairer repairer;
  private final WriteBufferPool writeBuffers;

  /** The writer threads of each journal plugin, by the plugin's configuration path. */
  private final ConcurrentMap<String, JournalWriterPool> writerPools = new ConcurrentHashMap<>();

  private final StorageThreads threads = StorageThreads.start();
  private final UnflushedLogs unflushedLogs = new UnflushedLogs(threads.background());
  private final BackgroundDeleter deleter;
  private final DiskSpaceMonitor diskSpace;
  private final StorageScrubber scrubber;
  private final DirectoryChanges changes = new DirectoryChanges();
  private volatile DamageListener damageListener = (id, damage) -> {};

  /** The last scheduled deletion of the write-ahead files. Only the eraser's thread uses it. */
  private @Nullable Future<?> writeAheadErasure;

  private LocalStorage(
      StorageSettings settings,
      StorageCounters counters,
      LatestLogStates latestStates,
      FatalFailureMonitor fatalFailures,
      BackgroundFailures backgroundFailures,
      RecordClock clock) {
    this.deleter = new BackgroundDeleter(threads.background(), backgroundFailures);
    this.fatalFailures = fatalFailures;
    this.backgroundFailures = backgroundFailures;
    this.latestStates = latestStates;
    this.settings = settings;
    this.counters = counters;
    this.directory =
        StorageDirectory.open(
            settings.temporary()
                ? TemporaryDirectory.createIn(settings.directory())
                : settings.directory(),
            settings.brokerId());
    this.quarantine =
        new QuarantineDirectory(directory.quarantineFolder(), directory.snapshotFolder());
    ScheduledExecutorService background = threads.background();
    try {
      WriteAheadReplay.replayAll(
          directory.writeAheadFolder(),
          directory.journalFolder(),
          directory::recordLossOfFlushedWrites);
      this.logs =
          new SegmentLogRegistry(
              directory.journalFolder(),
              settings.segmentSizes(),
              settings.maxOpenFiles(),
              counters,
              background);
      logs.reportFailuresTo(backgroundFailures);
      this.snapshots = new SnapshotFiles(directory.snapshotFolder());
      this.trash = new TrashDirectory(directory.path(), deleter);
      this.diskSpace = new DiskSpaceMonitor(directory.path(), settings.minFreeBytes(), background);
    } catch (IOException e) {
      threads.shutdown();
      closeDirectory(/* cleanShutdown= */ false);
      throw new StorageException(
          "Storage directory " + directory.path() + " cannot be used: " + e, e);
    }
    this.repairer =
        new ReplicaLogRepairer(
            logs, snapshots, quarantine, latestStates::stateOf, latestStates::update, clock::nowMs);
    this.scrubber =
        new StorageScrubber(logs, snapshots, (id, damage) -> damageListener.onDamage(id, damage));
    this.writeBuffers = new WriteBufferPool(settings.writeBufferBytes());
    schedulePeriodically(background, settings.flushInterval(), unflushedLogs::flushAll);
    fatalFailures.startThread(
        "tidemark-scrub",
        () ->
            scrubber.run(
                settings.scrubInterval(),
                settings.directory().resolve("scrub"),
                backgroundFailures));
    StorageDirectoryMonitor monitor = new StorageDirectoryMonitor(directory, logs, diskSpace);
    schedulePeriodically(background, Duration.ofSeconds(1), monitor::checkDirectory);
    schedulePeriodically(threads.watchdog(), DISK_SPACE_INTERVAL, monitor::checkDiskSpace);
    schedulePeriodically(
        threads.watchdog(),
        settings.queueLimits().maxWait().dividedBy(10),
        this::expireWaitingWrites);
    background.scheduleWithFixedDelay(
        fatalFailures.failNodeOnError(logs::recordNewSegments),
        NEW_SEGMENTS_INITIAL_DELAY.toMillis(),
        NEW_SEGMENTS_INTERVAL.toMillis(),
        TimeUnit.MILLISECONDS);
  }

  /**
   * Runs an action periodically. An exception from the action counts as a fatal failure of the
   * node.
   */
  private void schedulePeriodically(
      ScheduledExecutorService executor, Duration interval, Runnable action) {
    long intervalMs = Math.max(1, interval.toMillis());
    executor.scheduleWithFixedDelay(
        fatalFailures.failNodeOnError(action), intervalMs, intervalMs, TimeUnit.MILLISECONDS);
  }

  /**
   * Returns the system's storage, and opens it at the first call.
   *
   * @throws StorageException when the directory cannot be used; the message says what to do
   */
  public static LocalStorage get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /**
   * Validates the settings of the storage and its journal plugins at startup. Otherwise a wrong
   * setting would show only when the first persistent actor starts, and that actor would fail at
   * every retry.
   *
   * @param config an actor system's whole configuration
   * @throws StorageException with the setting's name, its value and the allowed values
   */
  public static void checkSettings(Config config) {
    readSettings(config);
    try {
      PluginSettings.validate(config);
    } catch (IllegalArgumentException e) {
      throw new StorageException(String.valueOf(e.getMessage()), e);
    }
  }

  private static StorageSettings readSettings(Config config) {
    try {
      SettingNameValidator.check(config);
      return StorageSettings.from(config);
    } catch (IllegalArgumentException e) {
      throw new StorageException(String.valueOf(e.getMessage()), e);
    }
  }

  /** Returns the storage directory, which knows its identity and how its last use ended. */
  public StorageDirectory directory() {
    return directory;
  }

  /**
   * Returns whether the replicas' logs still have every record that they acknowledged before this
   * start. Does not cover the logs in {@link StorageDirectory#missingLogs}.
   */
  public boolean replicasAreComplete() {
    return directory.hasAllAcknowledgedWrites(PluginSettings.LOG_JOURNAL_PREFIX);
  }

  /**
   * Returns a reader for the serialized events of all logs. Its reads do not delay writes, but they
   * block on the disk, so they must not run on actor threads.
   */
  public JournalEntrySource eventReader() {
    return logs;
  }

  /**
   * Returns the error message with which to reject producers' records while the disk is nearly
   * full, or null while there is enough space. The remaining space is kept for writes that free
   * space.
   */
  public @Nullable String diskFullMessage() {
    return diskSpace.diskFullMessage();
  }

  /**
   * Returns the free disk space in bytes, minus the reserve that is kept for deleting records from
   * a full disk. It is measured four times a second.
   */
  public long freeBytes() {
    return diskSpace.freeBytes();
  }

  /**
   * Returns how much of the disk is used, from 0 to 100, as {@code df} counts it. Does not block.
   */
  public int usedPercent() {
    return diskSpace.usedPercent();
  }

  /**
   * Returns how long the oldest unfinished write or flush of any journal has been running, or 0 if
   * there is none. A high value indicates a hanging disk.
   */
  public long busyNanos() {
    long maxNanos = 0;
    for (JournalWriterPool pool : writerPools.values()) {
      for (JournalWriter writer : pool.writers()) {
        maxNanos = Math.max(maxNanos, writer.groupCommit().diskTimer().busyNanos());
      }
    }
    return maxNanos;
  }

  /** Returns whether the storage directory is deleted when the actor system terminates. */
  public boolean isTemporary() {
    return settings.temporary();
  }

  public DiskSpaceMonitor diskSpace() {
    return diskSpace;
  }

  /**
   * Returns the statistics since the storage was opened. This is cheap enough to call every second.
   */
  public StorageCounters.Snapshot metrics() {
    return counters.snapshot();
  }

  /**
   * Lists the persistence IDs that have a log here, including those whose events are all deleted.
   */
  public List<String> persistenceIds() throws IOException {
    return logs.persistenceIds();
  }

  /**
   * Moves a damaged log to a separate folder, so that its persistence ID starts with an empty log.
   * Use it only for a log that other replicas can restore, and after its actor has stopped. Blocks
   * on the disk.
   */
  public void quarantineLog(String persistenceId) throws IOException {
    changes.run(
        () -> {
          repairer.abandon(persistenceId);
          quarantine.quarantine(logs.log(persistenceId));
          forgetLog(persistenceId);
        });
  }

  /**
   * Deletes a log with its snapshots and folders, after its actor has stopped. The disk space
   * returns in the background. Blocks on the disk.
   */
  public void deleteLog(String persistenceId) throws IOException {
    changes.run(
        () -> {
          repairer.abandon(persistenceId);
          // Delete the snapshots first. If a crash left them behind, a new log with the same ID
          // would recover from them.
          trash.moveToTrash(
              directory.snapshotFolder().resolve(LogFolderNames.encode(persistenceId)));
          logs.remove(persistenceId, () -> trash.moveToTrash(logs.folder(persistenceId)));
          forgetLog(persistenceId);
        });
  }

  /**
   * Discards the cached state of a log that was deleted or quarantined. Also deletes the
   * write-ahead files, whose records must neither stay on the disk nor be replayed into a new log
   * with the same ID.
   */
  private void forgetLog(String persistenceId) {
    latestStates.forget(persistenceId);
    eraseWriteAheadFiles();
  }

  private void eraseWriteAheadFiles() {
    for (JournalWriterPool pool : writerPools.values()) {
      pool.writers()
          .forEach(
              writer ->
                  writer.execute(Executors.callable(writer.groupCommit()::eraseWriteAheadFiles)));
    }
  }

  /** Deletes the damaged copy of a log that has been restored. Blocks on the disk. */
  public void deleteQuarantined(String persistenceId) throws IOException {
    changes.run(
        () ->
            trash.moveToTrash(
                directory.quarantineFolder().resolve(LogFolderNames.encode(persistenceId))));
  }

  /**
   * Moves the damaged copy of a log to the folder {@code kept}, where it stays until an operator
   * deletes it. Blocks on the disk.
   */
  public void keepQuarantined(String persistenceId) throws IOException {
    changes.run(() -> quarantine.keepForOperator(LogFolderNames.encode(persistenceId)));
  }

  /** Deletes the records of a damaged copy that the log has again. Blocks on the disk. */
  public void trimQuarantined(String persistenceId) throws IOException {
    changes.run(() -> repairer.trimQuarantined(persistenceId));
  }

  /** Lists the persistence IDs whose damaged logs {@link #quarantineLog} has moved aside. */
  public List<String> quarantinedLogs() throws IOException {
    return LogFolderNames.listPersistenceIds(directory.quarantineFolder());
  }

  public ReplicaLogRepairer repairer() {
    return repairer;
  }

  public SegmentLogRegistry logs() {
    return logs;
  }

  /**
   * Deletes a log's entries up to and including the sequence number, in the background. The result
   * completes when their disk space is free.
   */
  public CompletionStage<Void> deleteEntriesTo(SegmentLog log, long toSequenceNr) {
    return deleter.deleteEntriesTo(log, toSequenceNr);
  }

  /**
   * Erases a replica's deleted records below an offset from all files, in the background. The
   * result completes when the log's segments no longer contain them.
   *
   * @param writeAheadDelay how much longer copies may stay in the write-ahead files. Deleting those
   *     files flushes all logs, so the erasures of this period share one deletion
   */
  public CompletionStage<Void> eraseDeletedRecords(
      String persistenceId, long belowOffset, Duration writeAheadDelay) {
    return CompletableFuture.runAsync(
        () -> {
          scheduleWriteAheadErasure(writeAheadDelay);
          try {
            changes.run(() -> eraseFromSegments(persistenceId, belowOffset));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        },
        threads.eraser());
  }

  private void eraseFromSegments(String persistenceId, long belowOffset) throws IOException {
    SegmentLog log = logs.logIfInUse(persistenceId);
    if (log == null) {
      return;
    }
    repairer.runErasure(
        persistenceId,
        () ->
            SegmentEraser.erase(
                log, () -> latestStates.stateOf(persistenceId), belowOffset, diskSpace::freeBytes));
  }

  private void scheduleWriteAheadErasure(Duration delay) {
    if (writeAheadErasure == null || writeAheadErasure.isDone()) {
      writeAheadErasure =
          threads
              .eraser()
              .schedule(this::eraseWriteAheadFiles, delay.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  public SnapshotFiles snapshots() {
    return snapshots;
  }

  /**
   * Lets a log that mostly receives small writes share its group commits with all other such logs.
   * This has no effect on a log that the journal has already used.
   */
  public void shareGroupCommits(String persistenceId) {
    logs.log(persistenceId).chooseWriter(SegmentLog.WriterChoice.SHARED);
  }

  public WriteBufferPool writeBuffers() {
    return writeBuffers;
  }

  /**
   * Returns the writer threads of a journal plugin, and starts them at the first call. They survive
   * a restart of the plugin's actor.
   */
  public JournalWriterPool writerPool(String pluginPath, int writerCount, FlushPolicy policy) {
    return writerPools.computeIfAbsent(
        pluginPath,
        path ->
            new JournalWriterPool(
                IntStream.range(0, writerCount)
                    .mapToObj(i -> startWriter(path + "-" + i, policy))
                    .toList()));
  }

  /**
   * Starts a writer thread, which gets a write-ahead log if the policy flushes each commit.
   *
   * @param name a unique name, also used for the writer's write-ahead files
   */
  private JournalWriter startWriter(String name, FlushPolicy policy) {
    WriteAheadLog writeAhead = null;
    if (policy == FlushPolicy.EACH_COMMIT) {
      Path writeAheadFolder = directory.writeAheadFolder().resolve(LogFolderNames.encode(name));
      writeAhead =
          new WriteAheadLog(writeAheadFolder, settings.writeAheadBytes(), threads.logFlusher());
      writeAhead.reportFailuresTo(backgroundFailures);
    }
    GroupCommit commit =
        new GroupCommit(logs, writeBuffers, policy, writeAhead, unflushedLogs::add, counters);
    return new JournalWriter(fatalFailures, name, commit, settings.queueLimits());
  }

  /**
   * Sets the listener that is notified when the background check finds a damaged file. Replaces the
   * previous listener.
   */
  public void setDamageListener(DamageListener listener) {
    damageListener = listener;
  }

  /** Fails the writes that have waited too long for space in a writer's queue. */
  private void expireWaitingWrites() {
    long now = System.nanoTime();
    writerPools
        .values()
        .forEach(pool -> pool.writers().forEach(writer -> writer.expireOverflowTasks(now)));
  }

  /**
   * Stops all threads, flushes all logs, and unlocks the directory. It records a clean shutdown if
   * every flush succeeded.
   */
  private void close() {
    boolean cleanShutdown = false;
    scrubber.stop();
    try {
      changes.close();
      repairer.close();
      for (JournalWriterPool pool : writerPools.values()) {
        pool.close();
      }
      threads.close();
      // A crashed process may have left unflushed writes in logs that this one never opened.
      if (!directory.wereEarlierRunsFlushed()) {
        logs.openAll();
      }
      cleanShutdown = logs.close();
      new LogStateRecovery(logs, snapshots).saveSnapshots(latestStates.all());
      for (JournalWriterPool pool : writerPools.values()) {
        pool.closeWriteAheadLogs(cleanShutdown);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException e) {
      LOG.error(
          "Storage directory {} was not closed cleanly; the next start runs a recovery",
          directory.path(),
          e);
    } finally {
      closeDirectory(cleanShutdown);
      if (settings.temporary()) {
        TemporaryDirectory.delete(directory.path());
      }
    }
  }

  private void closeDirectory(boolean cleanShutdown) {
    try {
      if (cleanShutdown) {
        directory.markCleanAndClose();
      } else {
        directory.close();
      }
    } catch (IOException e) {
      LOG.error(
          "Storage directory {} was not closed cleanly; the next start runs a recovery",
          directory.path(),
          e);
    }
  }
}
