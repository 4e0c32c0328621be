package io.tidemark.internal.backup.context;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.decision.BackupChanges;
import io.tidemark.internal.protocol.metadata.BackupStatus;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Collects the time of the last complete backup and the current problems of the active controller's
 * backup tasks. It writes this status to the metadata log, so that every node can show it to
 * operators and it survives a controller failover.
 */
public final class BackupHealth {

  /**
   * The sources of problems, most serious first. They are tracked separately, so that one task's
   * success does not clear another's problem.
   */
  public enum ProblemSource {
    /** The cluster cannot acquire or renew the ownership of its folder in the store. */
    OWNERSHIP,
    /** Another cluster with the same ID is trying to write to the folder. */
    RIVAL,
    /** The last backup lacks something, or an earlier controller had a problem. */
    LAST_BACKUP,
    /** A captured manifest cannot be completed, for example because uploads fail. */
    STORE,
    /** The partitions' end offsets cannot be captured for a manifest. */
    CAPTURE,
    EXPIRY,
    MERGES,
    SCRUB
  }

  private final BackupPort port;
  private final BackupSettings settings;
  private final Map<ProblemSource, String> problems = new EnumMap<>(ProblemSource.class);
  private final long enabledSinceMs;
  private long lastCompleteMs;

  /** How long commits were paused for the last complete backup. */
  private long commitPauseMs;

  private boolean reporting;
  private long nextReportMs;
  private long failureCount;
  private @Nullable String lastFailure;

  public BackupHealth(BackupPort port, BackupSettings settings) {
    this.port = port;
    this.settings = settings;
    BackupStatus committed = port.image().backups().status();
    this.enabledSinceMs =
        committed.enabled() ? committed.sinceMs() : Math.max(1, port.wallClockMs());
    this.lastCompleteMs = committed.lastCompleteMs();
    this.commitPauseMs = committed.holdMs();
    if (!committed.problem().isEmpty()) {
      problems.put(ProblemSource.LAST_BACKUP, committed.problem());
    }
  }

  public BackupStatus status() {
    if (!settings.enabled()) {
      return BackupStatus.OFF;
    }
    String problem = problems.values().stream().distinct().collect(Collectors.joining("; "));
    return new BackupStatus(
        enabledSinceMs,
        lastCompleteMs,
        settings.overdueMs(),
        commitPauseMs,
        BackupResponses.truncate(problem));
  }

  /** Records a complete backup, and how long commits were paused for it. */
  public void recordBackup(Backup backup, long pauseMs) {
    lastCompleteMs = backup.timeMs();
    commitPauseMs = pauseMs;
  }

  /**
   * Records the current problem of a source, and logs a warning if that source had no problem
   * before.
   */
  public void setProblem(ProblemSource source, @Nullable String reason) {
    if (problems.put(source, BackupResponses.truncate(reason)) == null) {
      port.logWarning(
          "Backups have a problem, and the controller retries: " + problems.get(source));
    }
  }

  /**
   * Records a problem like {@link #setProblem}, and also fails the requests that are waiting for a
   * backup.
   */
  public void fail(ProblemSource source, @Nullable String reason) {
    setProblem(source, reason);
    failureCount++;
    lastFailure = problems.get(source);
  }

  public void clearProblem(ProblemSource source) {
    problems.remove(source);
  }

  /**
   * Returns a supplier of the most recent failure's reason, which yields null until a failure
   * occurs after this call.
   */
  public Supplier<@Nullable String> nextFailure() {
    long before = failureCount;
    return () -> failureCount > before ? lastFailure : null;
  }

  /** Returns whether the committed metadata has the current status. */
  public boolean isReported() {
    return status().equals(port.image().backups().status());
  }

  /**
   * Writes the status to the metadata log if it has changed, with a short pause between two writes.
   */
  public void step() {
    if (!reporting && port.nowMs() >= nextReportMs && !isReported()) {
      reporting = true;
      nextReportMs = port.nowMs() + settings.commitPauseMs();
      port.submitChange(BackupChanges.recordStatus(status()), response -> reporting = false);
    }
  }
}
