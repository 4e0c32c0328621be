package io.tidemark.internal.backup.context;

import io.tidemark.common.Backup;
import io.tidemark.internal.controller.recovery.BackupChanges;
import io.tidemark.internal.protocol.metadata.BackupStatus;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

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
    FOLDER,
    RIVAL,
    /** The last backup lacks something, or an earlier controller had a problem. */
    LAST_BACKUP,
    STORE,
    CUTS,
    EXPIRY,
    MERGES,
    SCRUB
  }

  private final BackupPort port;
  private final BackupSettings settings;
  private final Map<ProblemSource, String> problems = new EnumMap<>(ProblemSource.class);
  private final long sinceMs;
  private long lastCompleteMs;
  private long holdMs;
  private boolean reporting;
  private long reportAt;
  private long failures;
  private String lastFailure;

  public BackupHealth(BackupPort port, BackupSettings settings) {
    this.port = port;
    this.settings = settings;
    BackupStatus known = port.image().backups().status();
    this.sinceMs = known.enabled() ? known.sinceMs() : Math.max(1, port.wallClockMs());
    this.lastCompleteMs = known.lastCompleteMs();
    this.holdMs = known.holdMs();
    if (!known.problem().isEmpty()) {
      problems.put(ProblemSource.LAST_BACKUP, known.problem());
    }
  }

  public BackupStatus status() {
    String problem = problems.values().stream().distinct().collect(Collectors.joining("; "));
    return settings.enabled()
        ? new BackupStatus(
            sinceMs,
            lastCompleteMs,
            settings.overdueMs(),
            holdMs,
            BackupResponses.shortened(problem))
        : BackupStatus.OFF;
  }

  public void completed(Backup backup, long heldMs) {
    lastCompleteMs = backup.timeMs();
    holdMs = heldMs;
  }

  public void set(ProblemSource part, String reason) {
    if (problems.put(part, BackupResponses.shortened(reason)) == null) {
      port.report(
          true, "Backups have a problem, and the controller retries: " + problems.get(part));
    }
  }

  /**
   * Records a problem like {@link #set}, and also fails the requests that are waiting for a backup.
   */
  public void fail(ProblemSource part, String reason) {
    set(part, reason);
    failures++;
    lastFailure = problems.get(part);
  }

  public void clear(ProblemSource part) {
    problems.remove(part);
  }

  /**
   * Returns a supplier of the most recent failure's reason, which yields null until a failure
   * occurs after this call.
   */
  public Supplier<String> nextFailure() {
    long before = failures;
    return () -> failures > before ? lastFailure : null;
  }

  public boolean isReported() {
    return status().equals(port.image().backups().status());
  }

  public void step() {
    if (!reporting && port.nowMs() >= reportAt && !isReported()) {
      reporting = true;
      reportAt = port.nowMs() + settings.holdMs();
      port.decide(BackupChanges.report(status()), answer -> reporting = false);
    }
  }
}
