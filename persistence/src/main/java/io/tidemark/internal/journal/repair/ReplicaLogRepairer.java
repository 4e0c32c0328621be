package io.tidemark.internal.journal.repair;

import io.tidemark.internal.journal.files.LogFolderNames;
import io.tidemark.internal.journal.log.SegmentLog;
import io.tidemark.internal.journal.log.SegmentLogRegistry;
import io.tidemark.internal.journal.snapshot.SnapshotFiles;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * The broker's entry point for repairing damaged log files, which avoids copying a whole partition
 * because of one bad sector. On the damaged node, {@link #step} advances the repair and reports
 * which record batches are missing. On the other replicas' nodes, {@link #supply} reads those
 * batches. The broker carries them over the network.
 *
 * <p>The methods block on the disk. This class is thread-safe, but calls that change the same log
 * must not overlap.
 */
public final class ReplicaLogRepairer {
  private static final Logger LOG = EscapingLogger.of(ReplicaLogRepairer.class);

  private static final int CLOSE_SECONDS = 3;

  private final SegmentLogRegistry logs;
  private final SnapshotFiles snapshots;
  private final QuarantineDirectory quarantine;
  private final Function<String, LogState> latest;
  private final BiConsumer<String, LogState> corrections;
  private final BatchSalvager salvager = new BatchSalvager();
  private final Map<String, LogRepairAttempt> attempts = new ConcurrentHashMap<>();

  /** Lets {@code close} wait for the running steps, which share the read lock. */
  private final ReadWriteLock steps = new ReentrantReadWriteLock();

  private final LongAdder supplied = new LongAdder();
  private volatile boolean closed;

  /**
   * Creates the repairer for all logs of one storage directory.
   *
   * @param latest returns, by persistence ID, the last state that a log's actor had in this process
   * @param corrections stores a state that a repair has corrected in its place
   */
  public ReplicaLogRepairer(
      SegmentLogRegistry logs,
      SnapshotFiles snapshots,
      QuarantineDirectory quarantine,
      Function<String, LogState> latest,
      BiConsumer<String, LogState> corrections) {
    this.corrections = corrections;
    this.logs = logs;
    this.snapshots = snapshots;
    this.quarantine = quarantine;
    this.latest = latest;
  }

  /**
   * Does the next step in repairing a log, or the first one of a new attempt.
   *
   * @param batches another replica's batches for the range that the last step reported as missing
   * @param isStopped whether no actor uses the log until the attempt ends
   */
  public RepairProgress step(String persistenceId, ReplacementBatches batches, boolean isStopped) {
    steps.readLock().lock();
    try {
      return doStep(persistenceId, batches, isStopped);
    } finally {
      steps.readLock().unlock();
    }
  }

  private RepairProgress doStep(
      String persistenceId, ReplacementBatches batches, boolean isStopped) {
    RepairProgress progress;
    try {
      progress = attempt(persistenceId).step(batches, isStopped);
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
  private LogRepairAttempt attempt(String persistenceId) throws IOException {
    logs.files().check();
    if (closed) {
      throw new IOException("The storage is closed");
    }
    if (!attempts.containsKey(persistenceId)) {
      SegmentLog log = logs.log(persistenceId);
      RepairBaseState base =
          new RepairBaseState(
              log,
              snapshots,
              latest.apply(persistenceId),
              corrected -> corrections.accept(persistenceId, corrected));
      attempts.put(persistenceId, new LogRepairAttempt(log, base));
    }
    return attempts.get(persistenceId);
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
    if (steps.writeLock().tryLock(CLOSE_SECONDS, TimeUnit.SECONDS)) {
      try {
        List.copyOf(attempts.keySet()).forEach(this::abandon);
      } finally {
        steps.writeLock().unlock();
      }
    }
  }

  /**
   * Reads the first batches of a range from the log, or else from its quarantined predecessors.
   *
   * @param maxBytes the first batch may exceed it
   * @return empty when none of them has an intact copy of the first batch
   */
  public byte[] supply(String persistenceId, MissingRange range, int maxBytes) throws IOException {
    Path folder = logs.folder(persistenceId);
    byte[] found =
        range.isCleaned()
            ? salvager.readCleaned(folder, stateOf(persistenceId), range, maxBytes)
            : salvager.read(folder, range, maxBytes);
    for (Path old : quarantine.journalsOf(folder.getFileName().toString())) {
      if (found.length == 0) {
        found =
            range.isCleaned()
                ? salvager.readCleaned(old, QuarantineDirectory.stateOf(old), range, maxBytes)
                : salvager.read(old, range, maxBytes);
      }
    }
    supplied.add(found.length);
    return found;
  }

  /** Returns the last state that the log's actor had in this process, or else its newest readable snapshot. */
  private LogState stateOf(String persistenceId) throws IOException {
    LogState state = latest.apply(persistenceId);
    return state.sequenceNr() > 0 ? state : RepairBaseState.newestIn(snapshots, persistenceId);
  }

  /** Returns whether compaction may have removed the range's first batch. Does not block. */
  public boolean hasCleaned(String persistenceId, MissingRange range) {
    return range.from() < latest.apply(persistenceId).cleaning().highWatermark();
  }

  /** Returns the total size of the batches that this node has read for other replicas' repairs. */
  public long suppliedBytes() {
    return supplied.sum();
  }

  /** Deletes those segments of a quarantined log whose records its replacement has on disk. */
  public void trimQuarantined(String persistenceId) throws IOException {
    LogState state = latest.apply(persistenceId);
    long copied = state.highWatermark();
    if (copied > 0 && !state.isHalfCopied()) {
      logs.log(persistenceId).settle();
      for (Path old : quarantine.journalsOf(LogFolderNames.encode(persistenceId))) {
        BatchSalvager.deleteBelow(old, copied);
      }
    }
  }
}
