package io.tidemark.internal.storage.repair;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.storage.files.DiskOperation;
import io.tidemark.internal.storage.files.LogFolderNames;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;

/**
 * The broker's entry point for repairing damaged log files, which avoids copying a whole partition
 * because of one bad sector. On the damaged node, {@link #runStep} advances the repair and reports
 * which record batches are missing. On the other replicas' nodes, {@link #readBatches} reads those
 * batches. The broker carries them over the network.
 *
 * <p>The methods block on the disk. This class is thread-safe, but calls that change the same log
 * must not overlap.
 */
public final class ReplicaLogRepairer {
  private static final Logger LOG = EscapingLogger.of(ReplicaLogRepairer.class);

  private static final int CLOSE_TIMEOUT_SECONDS = 3;

  private final SegmentLogRegistry logs;
  private final SnapshotFiles snapshots;
  private final QuarantineDirectory quarantine;
  private final Function<String, LogState> latestStates;
  private final BiConsumer<String, LogState> onStateCorrected;
  private final LongSupplier agreedTimeMs;
  private final BatchSalvager salvager = new BatchSalvager();
  private final Map<String, LogRepairAttempt> attempts = new ConcurrentHashMap<>();

  /** The logs that are being erased, and for which no repair has begun meanwhile. */
  private final Set<String> undisturbedErasures = ConcurrentHashMap.newKeySet();

  /** Lets {@code close} wait for the running steps, which share the read lock. */
  private final ReadWriteLock stepLock = new ReentrantReadWriteLock();

  private final LongAdder suppliedBytes = new LongAdder();
  private volatile boolean closed;

  /**
   * Creates the repairer for all logs of one storage directory.
   *
   * @param latestStates returns, by persistence ID, the last state that a log's actor had in this
   *     process
   * @param onStateCorrected stores a state that a repair has corrected in its place
   * @param agreedTimeMs the cluster's clock. It dates rebuilt compaction events, because retention
   *     can count from them
   */
  public ReplicaLogRepairer(
      SegmentLogRegistry logs,
      SnapshotFiles snapshots,
      QuarantineDirectory quarantine,
      Function<String, LogState> latestStates,
      BiConsumer<String, LogState> onStateCorrected,
      LongSupplier agreedTimeMs) {
    this.agreedTimeMs = agreedTimeMs;
    this.onStateCorrected = onStateCorrected;
    this.logs = logs;
    this.snapshots = snapshots;
    this.quarantine = quarantine;
    this.latestStates = latestStates;
  }

  /**
   * Does the next step in repairing a log, or the first one of a new attempt.
   *
   * @param batches another replica's batches for the range that the last step reported as missing
   * @param isReplicaStopped whether no actor uses the log until the attempt ends
   */
  public RepairProgress runStep(
      String persistenceId, ReplacementBatches batches, boolean isReplicaStopped) {
    stepLock.readLock().lock();
    try {
      return runStepLocked(persistenceId, batches, isReplicaStopped);
    } finally {
      stepLock.readLock().unlock();
    }
  }

  private RepairProgress runStepLocked(
      String persistenceId, ReplacementBatches batches, boolean isReplicaStopped) {
    RepairProgress progress;
    try {
      progress = getOrStartAttempt(persistenceId).runStep(batches, isReplicaStopped);
    } catch (IOException | RuntimeException e) {
      LOG.debug("A step in repairing [{}] failed", persistenceId, e);
      progress = new RepairProgress.Failed(e.toString());
    }
    if (progress.endsAttempt()) {
      abandon(persistenceId);
    }
    return progress;
  }

  /** Returns the log's repair in progress, or starts a new one. */
  private LogRepairAttempt getOrStartAttempt(String persistenceId) throws IOException {
    logs.fileHandles().checkUsable();
    if (closed) {
      throw new IOException("The storage is closed");
    }
    if (!attempts.containsKey(persistenceId)) {
      SegmentLog log = logs.log(persistenceId);
      RepairBaseState base =
          new RepairBaseState(
              log,
              snapshots,
              latestStates.apply(persistenceId),
              corrected -> onStateCorrected.accept(persistenceId, corrected));
      attempts.put(persistenceId, new LogRepairAttempt(log, base, agreedTimeMs));
      undisturbedErasures.remove(persistenceId);
    }
    return attempts.get(persistenceId);
  }

  /**
   * Runs an erasure of the log's deleted records. A repair that overlaps it may have copied those
   * records, and put its file in the place of the erased one.
   *
   * @throws IOException if the erasure fails or a repair overlaps it, so that it must be repeated
   */
  public void runErasure(String persistenceId, DiskOperation erasure) throws IOException {
    undisturbedErasures.add(persistenceId);
    try {
      if (attempts.containsKey(persistenceId)) {
        throw new IOException("the log is being repaired");
      }
      erasure.run();
      if (!undisturbedErasures.contains(persistenceId)) {
        throw new IOException("a repair of the log began during the erasure");
      }
    } finally {
      undisturbedErasures.remove(persistenceId);
    }
  }

  /** Ends the attempt for this log, if there is one. */
  public void abandon(String persistenceId) {
    LogRepairAttempt attempt = attempts.remove(persistenceId);
    try {
      if (attempt != null) {
        attempt.close();
      }
    } catch (IOException e) {
      LOG.debug("The next recovery of [{}] deletes an unfinished file", persistenceId, e);
    }
  }

  /**
   * Abandons all repairs. It waits only briefly for a running step, because a read that hangs at a
   * bad sector must not keep the shutdown from flushing the other logs.
   */
  public void close() throws InterruptedException {
    closed = true;
    if (stepLock.writeLock().tryLock(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      try {
        List.copyOf(attempts.keySet()).forEach(this::abandon);
      } finally {
        stepLock.writeLock().unlock();
      }
    }
  }

  /**
   * Reads the first batches of a range from the log, or else from its quarantined predecessors.
   *
   * @param maxBytes the first batch may exceed it
   * @return empty when none of them has an intact copy of the first batch
   */
  public byte[] readBatches(String persistenceId, MissingRange range, int maxBytes)
      throws IOException {
    if (range.fromOffset() < latestStates.apply(persistenceId).startOffset()) {
      // These records may be erased, and the other replica would serve them as empty records.
      return new byte[0];
    }
    Path folder = logs.folder(persistenceId);
    byte[] batches =
        range.isCompacted()
            ? salvager.readCompacted(folder, loadLatestState(persistenceId), range, maxBytes)
            : salvager.read(folder, range, maxBytes);
    for (Path quarantinedCopy : quarantine.listCopies(folder.getFileName().toString())) {
      if (batches.length == 0) {
        if (range.isCompacted()) {
          batches =
              salvager.readCompacted(
                  quarantinedCopy,
                  QuarantineDirectory.readNewestSnapshot(quarantinedCopy),
                  range,
                  maxBytes);
        } else {
          batches = salvager.read(quarantinedCopy, range, maxBytes);
        }
      }
    }
    suppliedBytes.add(batches.length);
    return batches;
  }

  /**
   * Returns the last state that the log's actor had in this process, or else its newest readable
   * snapshot.
   */
  private LogState loadLatestState(String persistenceId) throws IOException {
    LogState state = latestStates.apply(persistenceId);
    return state.sequenceNr() > 0
        ? state
        : RepairBaseState.readNewestSnapshot(snapshots, persistenceId);
  }

  /** Returns whether compaction may have removed the range's first batch. Does not block. */
  public boolean mayHaveCompacted(String persistenceId, MissingRange range) {
    return range.fromOffset() < latestStates.apply(persistenceId).compaction().highWatermark();
  }

  /** Returns the total size of the batches that this node has read for other replicas' repairs. */
  public long suppliedBytes() {
    return suppliedBytes.sum();
  }

  /** Deletes those segments of a quarantined log whose records its replacement has on disk. */
  public void trimQuarantined(String persistenceId) throws IOException {
    LogState state = latestStates.apply(persistenceId);
    long copiedToOffset = state.highWatermark();
    if (copiedToOffset > 0 && !state.isPartiallyCopied()) {
      logs.log(persistenceId).flushOrRecover();
      for (Path quarantinedCopy : quarantine.listCopies(LogFolderNames.encode(persistenceId))) {
        BatchSalvager.deleteBelow(quarantinedCopy, copiedToOffset);
      }
    }
  }
}
