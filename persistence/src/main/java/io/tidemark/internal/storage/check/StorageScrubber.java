package io.tidemark.internal.storage.check;

import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.UnreadableFileException;
import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.internal.storage.log.LogCheckpoint;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;

/**
 * Periodically reads all of a node's log and snapshot files at a slow pace, and verifies their
 * checksums. Silent corruption of rarely read data is thus found while other replicas still have an
 * intact copy from which to repair it.
 */
public final class StorageScrubber {
  private static final Logger LOG = EscapingLogger.of(StorageScrubber.class);

  /** Share of the interval that a scrub plans to use; the rest is a reserve for slower disks. */
  private static final double INTERVAL_SHARE = 0.8;

  private static final long BYTES_BETWEEN_PAUSES = 1 << 20;

  /**
   * The minimum share of the interval over which the remaining reads are spread, so that a scrub
   * that is behind schedule after a restart does not read at full speed.
   */
  private static final double CATCH_UP_SHARE = 0.05;

  /** Limits how often one scrub stores its position, because a node may have millions of logs. */
  private static final int MAX_SAVES_PER_PASS = 1_000;

  private static final String TASK_NAME = "The scrub of the disk";

  private final SegmentLogRegistry logs;
  private final SnapshotFiles snapshots;
  private final DamageListener listener;
  private final LongConsumer pause;
  private final CountDownLatch stopped = new CountDownLatch(1);

  /** How long to pause for each byte read, so that the scrub is spread over its interval. */
  private double pauseNanosPerByte;

  private long bytesSincePause;
  private long bytesSinceSave;
  private Consumer<Exception> onFailure = failure -> {};

  /** Whether a check has failed during the current pass over the files. */
  private boolean hasFailed;

  public StorageScrubber(
      SegmentLogRegistry logs, SnapshotFiles snapshots, DamageListener listener) {
    this.logs = logs;
    this.snapshots = snapshots;
    this.listener = listener;
    this.pause = this::sleepUnlessStopped;
  }

  /**
   * Creates a scrubber whose pauses between reads a test can control.
   *
   * @param pause waits for the given number of nanoseconds
   */
  StorageScrubber(
      SegmentLogRegistry logs,
      SnapshotFiles snapshots,
      DamageListener listener,
      LongConsumer pause) {
    this.logs = logs;
    this.snapshots = snapshots;
    this.listener = listener;
    this.pause = pause;
  }

  /**
   * Checks all files once per interval, until {@link #stop} is called. The first pass starts with a
   * delay, because a starting node has other data to read.
   *
   * @param positionFile stores the position from which the scrub continues after a restart
   */
  public void run(Duration interval, Path positionFile, BackgroundFailures failures) {
    onFailure =
        failure -> {
          hasFailed = true;
          failures.report(TASK_NAME, failure);
        };
    sleepUnlessStopped(interval.toNanos() / 100);
    while (stopped.getCount() > 0) {
      long startNanos = System.nanoTime();
      hasFailed = false;
      Duration untilNextPass = interval;
      try {
        untilNextPass = runPass(interval, positionFile, System.currentTimeMillis());
      } catch (IOException | RuntimeException e) {
        LOG.warn("Scrub failed; it starts again later: {}", e.toString());
        onFailure.accept(e);
      }
      if (!hasFailed) {
        failures.clear(TASK_NAME);
      }
      sleepUnlessStopped(
          Math.max(
              interval.toNanos() / 100,
              untilNextPass.toNanos() - (System.nanoTime() - startNanos)));
    }
  }

  private void sleepUnlessStopped(long nanos) {
    try {
      stopped.await(nanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      stop();
    }
  }

  /**
   * Continues the pass over all logs from the stored position. If that pass is already finished,
   * and began at least one interval ago, runs a new pass instead.
   *
   * @return the time from {@code nowMs} until the next scrub
   */
  Duration runPass(Duration interval, Path positionFile, long nowMs) throws IOException {
    ScrubPosition position = ScrubPosition.read(positionFile, nowMs);
    List<String> remaining = persistenceIdsAfter(position.lastCheckedId());
    if (remaining.isEmpty() && nowMs - position.startedAtMs() >= interval.toMillis()) {
      position = new ScrubPosition(nowMs, "");
      remaining = persistenceIdsAfter("");
    }
    savePosition(position, positionFile);
    long bytes = 1;
    for (String persistenceId : remaining) {
      bytes += folderSizeBytes(logs.folder(persistenceId));
    }
    Duration elapsed = Duration.ofMillis(nowMs - position.startedAtMs());
    double share = INTERVAL_SHARE - (double) elapsed.toMillis() / interval.toMillis();
    pauseNanosPerByte = Math.max(CATCH_UP_SHARE, share) * interval.toNanos() / bytes;
    try {
      for (String persistenceId : remaining) {
        checkLogAndSnapshots(persistenceId);
        position = new ScrubPosition(position.startedAtMs(), persistenceId);
        if (bytesSinceSave >= Math.max(BYTES_BETWEEN_PAUSES, bytes / MAX_SAVES_PER_PASS)) {
          savePosition(position, positionFile);
        }
      }
      savePosition(position, positionFile);
    } catch (CancellationException e) {
      LOG.debug("The storage is being closed", e);
    }
    return interval.minus(elapsed);
  }

  /**
   * Lists the persistence IDs that sort after the given one, in the order in which they are
   * checked.
   */
  private List<String> persistenceIdsAfter(String lastCheckedId) throws IOException {
    return logs.persistenceIds().stream()
        .filter(persistenceId -> persistenceId.compareTo(lastCheckedId) > 0)
        .sorted()
        .toList();
  }

  /**
   * Stores how far the pass has got, so that it can continue after a restart. A failure is only
   * logged.
   */
  private void savePosition(ScrubPosition position, Path file) {
    bytesSinceSave = 0;
    try {
      if (stopped.getCount() > 0) {
        position.write(file);
      }
    } catch (IOException e) {
      LOG.warn(
          "Scrub cannot store its position; it continues, but may check some logs twice: {}",
          e.toString());
    }
  }

  private static long folderSizeBytes(Path folder) throws IOException {
    long bytes = 0;
    for (Path file : DurableFiles.list(folder)) {
      try {
        bytes += Files.size(file);
      } catch (NoSuchFileException deletedMeanwhile) {
        // The file was deleted since it was listed, so the scrub will not read it.

      }
    }
    return bytes;
  }

  /** Verifies the log and the snapshots of one persistence ID, and reports any damage. */
  private void checkLogAndSnapshots(String persistenceId) {
    try {
      try {
        Optional<DamageReport> damage = findDamage(persistenceId);
        if (damage.isPresent()) {
          reportDamage(persistenceId, damage.get());
        }
        for (SnapshotFiles.Key key : snapshots.list(persistenceId)) {
          checkSnapshot(persistenceId, key);
        }
      } catch (UnreadableFileException e) {
        reportDamage(persistenceId, new DamageReport(e.file(), e.position(), 0, "read error"));
      }
    } catch (IOException | NewerFormatException e) {
      LOG.warn(
          "Scrub cannot read the log of [{}]; the next scrub tries again: {}",
          persistenceId,
          e.toString());
      // Do not report a failure that is merely caused by the log's deletion during the read.
      if (Files.exists(logs.folder(persistenceId))
          && !(e instanceof NoSuchFileException || e instanceof ClosedChannelException)) {
        onFailure.accept(e);
      }
    }
  }

  /**
   * Returns the first damage in a log. A log that is not in use is checked without opening it,
   * because the disk may hold far more logs than are in use.
   */
  private Optional<DamageReport> findDamage(String persistenceId) throws IOException {
    if (!logs.isInUse(persistenceId)) {
      LogCheckResult result =
          new LogFileChecker(
                  logs.folder(persistenceId), (entry, file, position) -> {}, this::throttle)
              .check();
      if (!logs.isInUse(persistenceId)) {
        return result.damage().filter(it -> it.kind() != DamageReport.Kind.NEWER_FORMAT);
      }
    }
    try {
      SegmentLog log = logs.logIfInUse(persistenceId);
      if (log != null) {
        LogCheckpoint.read(persistenceId, logs.folder(persistenceId));
        log.read(
            1,
            entry -> {
              throttle(entry.payload().remaining());
              return true;
            });
        log.checkFiles();
      }
      return Optional.empty();
    } catch (DamagedLogException e) {
      DamageReport.Kind kind =
          e.isFileMissing() ? DamageReport.Kind.MISSING_FILE : DamageReport.Kind.UNREADABLE;
      return Optional.of(
          new DamageReport(e.file(), e.position(), e.sequenceNr(), e.description(), kind));
    }
  }

  private void checkSnapshot(String persistenceId, SnapshotFiles.Key key) throws IOException {
    Path file = snapshots.file(persistenceId, key);
    try {
      throttle(Files.size(file));
      if (!snapshots.isIntact(persistenceId, key)) {
        reportDamage(
            persistenceId, new DamageReport(file, 0, key.sequenceNr(), "unreadable snapshot"));
      }
    } catch (NoSuchFileException deletedMeanwhile) {
      LOG.debug("{} was deleted before it was read", file);
    }
  }

  /** Logs the damage and notifies the listener, unless the damaged file has since been removed. */
  private void reportDamage(String persistenceId, DamageReport damage) throws IOException {
    if (damage.kind() != DamageReport.Kind.MISSING_FILE && !DurableFiles.exists(damage.file())) {
      // The file is gone, for example because the log was quarantined during the read. A report
      // would start a repair of the new log that has taken its place.
      return;
    }
    LOG.error(
        "Scrub found damage in the log of [{}], file {} at position {}: {}",
        persistenceId,
        damage.file(),
        damage.position(),
        damage.description());
    listener.onDamage(persistenceId, damage);
  }

  /**
   * Counts bytes that have been read, and pauses after each MiB to limit the read rate.
   *
   * @throws CancellationException if the scrubber has been stopped
   */
  private void throttle(long bytes) {
    if (stopped.getCount() == 0) {
      throw new CancellationException();
    }
    bytesSincePause += bytes;
    bytesSinceSave += bytes;
    if (bytesSincePause >= BYTES_BETWEEN_PAUSES) {
      pause.accept((long) (bytesSincePause * pauseNanosPerByte));
      bytesSincePause = 0;
    }
  }

  /** Stops the scrub after its current read. */
  public void stop() {
    stopped.countDown();
  }
}
