package io.tidemark.internal.backup.upload;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.backup.archive.ArchiveProgress;
import io.tidemark.internal.backup.archive.ArchiveSettings;
import io.tidemark.internal.backup.archive.ArchiveTask;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.leader.Uploads;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.LeaderCore;
import io.tidemark.internal.retry.Backoff;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a partition's leader uploads records to the object store for backups.
 *
 * <p>A new leader lists the store to learn what is there. It then uploads when the upload interval
 * has passed, when enough bytes have accumulated, or on request. For a compacted topic, it
 * occasionally uploads the whole compacted log, called a base, so that a restore need not read the
 * entire history.
 *
 * <p>Invariants: at most one upload or listing is outstanding. Only records below the last stable
 * offset are uploaded. Appends and commits never wait for the store.
 */
public final class UploadScheduler implements Uploads {

  private static final long FIRST_BACKOFF_MS = 100;
  private static final long MAX_BACKOFF_MS = SECONDS.toMillis(30);

  /**
   * The partition's objects are listed again this many upload intervals after an upload, to notice
   * deleted objects. An idle partition is not listed again, because the controller checks its
   * objects.
   */
  private static final int INTERVALS_PER_LISTING = 12;

  /**
   * A new base is worthwhile once the uploads since the last base reach this multiple of the log's
   * size, which bounds what a restore must read.
   */
  private static final int BYTES_PER_BASE_BYTE = 4;

  private final ArchiveSettings settings;
  private final LeaderCore leader;
  private final LogWriter writer;

  /** What the store contains of this log; null before the first listing. */
  private @Nullable ArchiveProgress progress;

  /** The upload or listing in progress; null if there is none. */
  private @Nullable ArchiveTask runningTask;

  /**
   * The records below this offset are uploaded as soon as the last stable offset reaches it. It
   * begins at the start of this epoch, so that a new leader uploads what earlier leaders have left.
   */
  private long requestedOffset;

  /** The records below this stable offset are uploaded without delay. */
  private long dueOffset;

  /** An estimate of how many of the bytes ever appended to the log have been uploaded. */
  private long uploadedBytes;

  private long nextUploadNanos = NEVER;
  private long nextListingNanos;
  private long retryAtNanos;
  private final Backoff backoffMs;
  private boolean lastWasBase;
  private @Nullable String failure;

  /**
   * Returns the factory from which each new leader on a node with these settings gets its
   * scheduler.
   */
  public static Uploads.Factory factory(ArchiveSettings settings) {
    return new Uploads.Factory() {
      @Override
      public Uploads create(LeaderCore leader, LogWriter writer) {
        return new UploadScheduler(settings, leader, writer);
      }

      @Override
      public long intervalMs() {
        return settings.uploadIntervalMs();
      }
    };
  }

  public UploadScheduler(ArchiveSettings settings, LeaderCore leader, LogWriter writer) {
    this.settings = settings;
    this.backoffMs =
        new Backoff(FIRST_BACKOFF_MS, Math.min(MAX_BACKOFF_MS, settings.uploadIntervalMs()));
    this.leader = leader;
    this.writer = writer;
    this.requestedOffset = leader.epochStartOffset();
    this.uploadedBytes = writer.log().appendedBytes();
    leader.setArchived(0, 0);
  }

  /** Returns the offset up to which the store has all records from the log start offset onwards. */
  @Override
  public long archivedOffset() {
    return Math.max(
        writer.log().startOffset(), progress == null ? 0 : progress.uploadedEndOffset());
  }

  /**
   * Returns why the store lacks records, or null if it works. A successful listing alone does not
   * clear an upload failure, because a full store can still be listed.
   */
  @Override
  public @Nullable String failure() {
    return failure;
  }

  /**
   * Returns whether the upload of a base is under way, which a compaction pass would force to begin
   * again.
   */
  @Override
  public boolean isUploadingBase() {
    if (failure != null) {
      return false;
    }
    if (runningTask instanceof ArchiveTask.Upload upload && upload.base() != null) {
      return true;
    }
    return progress != null && !progress.baseParts().isEmpty() && isBaseDue(writer.log(), progress);
  }

  /** Uploads the records below this offset as soon as their transactions have ended. */
  @Override
  public void requestUpload(long offset) {
    requestedOffset = Math.max(requestedOffset, offset);
  }

  /**
   * Handles the controller's report that the store lacks records below this offset. If they count
   * as uploaded, an object may have been lost, so the store is listed again.
   */
  @Override
  public void handleMissingRecords(long offset, long now) {
    if (offset <= archivedOffset()) {
      nextListingNanos = Math.min(nextListingNanos, now);
    }
  }

  /** Starts a listing or an upload if one is due. Call this after every input to the leader. */
  @Override
  public void maybeStartTask(ReplicaTopicConfig topic, ReplicaStep step) {
    if (!leader.isStarted()) {
      return;
    }
    LogState log = writer.log();
    long stableOffset = log.lastStableOffset(leader.highWatermark());
    if (step.now() >= nextUploadNanos) {
      dueOffset = stableOffset;
      nextUploadNanos = NEVER;
    } else if (stableOffset >= requestedOffset) {
      dueOffset = Math.max(dueOffset, requestedOffset);
    }
    if (nextUploadNanos == NEVER && Math.max(dueOffset, archivedOffset()) < stableOffset) {
      nextUploadNanos = step.now() + MILLISECONDS.toNanos(intervalMs(topic));
    }
    if (runningTask == null && step.now() >= retryAtNanos) {
      retryAtNanos = 0;
      if (progress == null || step.now() >= nextListingNanos) {
        runningTask = new ArchiveTask.Listing(log, progress);
      } else {
        runningTask = nextUpload(log, progress, stableOffset);
      }
      if (runningTask != null) {
        step.add(new RunArchiveTask(runningTask));
      } else {
        failure = null;
      }
    }
  }

  /**
   * Returns the upload interval. It is shortened for a topic with a small maximum compaction lag,
   * because compaction waits for uploads.
   */
  private long intervalMs(ReplicaTopicConfig topic) {
    long lagMs = topic.compaction() == null ? Long.MAX_VALUE : topic.compaction().maxLagMs();
    return Math.min(settings.uploadIntervalMs(), Math.max(FIRST_BACKOFF_MS, lagMs / 8));
  }

  /**
   * Returns the next upload, or null if none is due. New records alternate with the parts of a
   * base, so that neither starves the other.
   */
  private @Nullable ArchiveTask nextUpload(
      LogState log, ArchiveProgress uploaded, long stableOffset) {
    long fromOffset = archivedOffset();
    boolean areRecordsDue =
        fromOffset < stableOffset
            && !lacksBase(log)
            && (fromOffset < dueOffset
                || log.appendedBytes() - uploadedBytes >= settings.objectBytes());
    lastWasBase =
        !(areRecordsDue && lastWasBase)
            && isBaseDue(log, uploaded)
            && log.compaction().highWatermark() <= stableOffset;
    if (lastWasBase) {
      ObjectName.Base base = baseOf(log);
      return new ArchiveTask.Upload(log, uploaded, base.endOffset(), base, settings.objectBytes());
    }
    return areRecordsDue
        ? new ArchiveTask.Upload(log, uploaded, stableOffset, null, settings.objectBytes())
        : null;
  }

  /**
   * Returns the identity of the base that this leader would upload for the log's current compacted
   * part.
   */
  private ObjectName.Base baseOf(LogState log) {
    return new ObjectName.Base(
        log.compaction().highWatermark(), leader.epoch(), log.compaction().history().sweptAtMs());
  }

  /**
   * Returns whether compaction has overtaken the uploads. Compacted batches may lack tombstones and
   * transaction markers, so they cannot extend the uploaded log, and a new base is needed.
   */
  private boolean lacksBase(LogState log) {
    return archivedOffset() < log.compaction().highWatermark();
  }

  /**
   * Returns whether a new base should be uploaded. Values that compaction has erased leave the
   * store only after a newer base, so a rewritten log gets a base within the base interval.
   */
  private boolean isBaseDue(LogState log, ArchiveProgress uploaded) {
    long end = log.compaction().highWatermark();
    if (end <= Math.max(log.startOffset(), uploaded.covering().startOffset())) {
      return false;
    }
    if (lacksBase(log)) {
      return true;
    }
    ObjectName.Base storedBase = uploaded.covering().base();
    boolean isOutdated =
        storedBase == null || wasRewrittenAfter(storedBase, baseOf(log), uploaded.wallClockMs());
    long thresholdBytes = BYTES_PER_BASE_BYTE * Math.max(log.liveBytes(), settings.objectBytes());
    return isOutdated
        && (uploaded.bytesAfterBase() >= thresholdBytes || msUntilBase(uploaded) <= 0);
  }

  /**
   * Returns whether compaction has rewritten the log since the base in the store. A leader change
   * alone does not count, but a later compaction up to the same offset does, because it may have
   * erased more. If the two compaction times cannot be compared, because this log is a copy or the
   * other leader's clock was ahead, the log counts as rewritten.
   */
  private static boolean wasRewrittenAfter(
      ObjectName.Base storedBase, ObjectName.Base localBase, long wallClockMs) {
    return ObjectName.Base.ORDER.compare(storedBase, localBase) < 0
        && (storedBase.endOffset() < localBase.endOffset()
            || storedBase.compactedAtMs() < localBase.compactedAtMs()
            || localBase.compactedAtMs() == 0
            || storedBase.compactedAtMs() > wallClockMs);
  }

  /**
   * Returns the time left in the base interval, as of the last upload or listing. An object stamped
   * by a clock that was far ahead does not postpone the base.
   */
  private long msUntilBase(ArchiveProgress uploaded) {
    List<ObjectName> objects = uploaded.covering().objects();
    if (objects.isEmpty()) {
      return NEVER;
    }
    long ageMs = Math.abs(uploaded.wallClockMs() - objects.get(0).uploadedAtMs());
    return settings.baseIntervalMs() - ageMs;
  }

  /**
   * Handles the result of an upload or listing, and returns whether the archived offset may have
   * changed.
   */
  @Override
  public boolean handleResult(ReplicaInput.UploadResult input, ReplicaStep step) {
    var result = (ArchiveTaskCompleted) input;
    if (result.task() != runningTask) {
      // The task was started in an earlier leader epoch.
      return false;
    }
    runningTask = null;
    if (result.failure() != null) {
      handleFailure("%.500s".formatted(result.failure()), step);
      return false;
    }
    if (result.progress() == null) {
      throw new IllegalArgumentException("a task has ended with neither a result nor a failure");
    }
    if (result.task() instanceof ArchiveTask.Upload upload) {
      failure = null;
      long listingDelayMs = INTERVALS_PER_LISTING * settings.uploadIntervalMs();
      nextListingNanos =
          Math.min(nextListingNanos, step.now() + MILLISECONDS.toNanos(listingDelayMs));
      if (upload.base() == null) {
        uploadedBytes =
            result.progress().uploadedEndOffset() >= upload.limitOffset()
                ? upload.log().appendedBytes()
                : uploadedBytes + settings.objectBytes();
      }
    } else {
      nextListingNanos = NEVER;
    }
    progress = result.progress();
    long untilBaseMs = msUntilBase(progress);
    if (0 < untilBaseMs && untilBaseMs < NEVER) {
      // Schedule a listing for when the base is due. An idle leader would not notice otherwise,
      // because it learns the wall-clock time only from the results of store operations.
      nextListingNanos = Math.min(nextListingNanos, step.now() + MILLISECONDS.toNanos(untilBaseMs));
    }
    leader.setArchived(progress.uploadedEndOffset(), progress.lastStableOffset(writer.log()));
    return true;
  }

  /**
   * Schedules a retry after a failed upload or listing, and warns about the first failure of a
   * series.
   */
  private void handleFailure(String reason, ReplicaStep step) {
    if (failure == null) {
      step.add(
          ReplicaEffect.Report.warning(
              "cannot upload records; they stay on the disk until a retry succeeds: " + reason));
      backoffMs.reset();
    }
    failure = reason;
    retryAtNanos = step.now() + MILLISECONDS.toNanos(backoffMs.nextDelay());
    // The upload may have succeeded despite the error, so list the store before retrying.
    nextListingNanos = 0;
  }

  @Override
  public long nextDeadline() {
    long nextTask =
        runningTask != null || !leader.isStarted()
            ? NEVER
            : Math.max(retryAtNanos, nextListingNanos);
    return Math.min(nextUploadNanos, nextTask);
  }
}
