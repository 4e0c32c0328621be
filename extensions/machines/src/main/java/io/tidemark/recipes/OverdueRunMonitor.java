package io.tidemark.recipes;

import static java.util.concurrent.CompletableFuture.completedFuture;

import akka.Done;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.ParkedWork;
import io.tidemark.machines.ParkedWorkItem;
import io.tidemark.recipes.JobMachine.Plan;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reports a run of a {@link ScheduledJob} that takes too long, and notices when an operator decides
 * to abandon that run.
 *
 * <p>A run that hangs keeps renewing the job's lock and never fails, so it would silently prevent
 * all later runs. Once the run has lasted for a whole period of its schedule, and at least 10
 * seconds, this monitor starts a timer in the job's state machine whose handler always throws. The
 * run thus appears in the list of failed work, where an operator can discard it.
 *
 * <p>The job cancels that timer only when it updates its stored plan of what to run next. If the
 * timer disappears while that plan is unchanged, an operator must have discarded the timer.
 */
final class OverdueRunMonitor {
  /**
   * The minimum time before a run is overdue, so that a job with a very short period is not
   * reported for every run that is a little slow.
   */
  private static final Duration MIN_DURATION = Duration.ofSeconds(10);

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

  private final Locks locks;
  private final String jobName;
  private final Plan plan;
  private final FencedLock lock;
  private final Duration overdueAfter;
  private final MachineRef<Plan> machine;
  private final ParkedWork parkedWork;
  private final long startNanos = System.nanoTime();
  private final CompletableFuture<Done> discarded = new CompletableFuture<>();
  private volatile boolean isReported;

  OverdueRunMonitor(Locks locks, String jobName, Plan plan, FencedLock lock, Duration period) {
    this.locks = locks;
    this.jobName = jobName;
    this.plan = plan;
    this.lock = lock;
    this.overdueAfter = period.compareTo(MIN_DURATION) > 0 ? period : MIN_DURATION;
    this.machine = locks.machines.init(JobMachine.TYPE).refFor(jobName);
    this.parkedWork = locks.machines.parkedWork(JobMachine.TYPE.name());
  }

  /** Monitors the run until its lock ends. The stage completes only if the run is discarded. */
  CompletionStage<Done> start() {
    scheduleCheck();
    return discarded;
  }

  private void scheduleCheck() {
    locks
        .system
        .scheduler()
        .scheduleOnce(POLL_INTERVAL, this::checkRun, locks.system.executionContext());
  }

  /**
   * Polls the list of failed work, and schedules the next poll unless the run has ended or was
   * discarded. A request that fails, for example during a failover, is repeated by the next poll.
   */
  private void checkRun() {
    if (!lock.ended.isDone()) {
      parkedWork
          .list()
          .thenCompose(this::reportOrDetectDiscard)
          .whenComplete(
              (isDiscarded, failure) -> {
                if (failure == null && isDiscarded) {
                  discarded.complete(Done.done());
                } else {
                  scheduleCheck();
                }
              });
    }
  }

  /**
   * Reports the run if it has become overdue, and completes with whether an operator has discarded
   * an earlier report.
   */
  private CompletionStage<Boolean> reportOrDetectDiscard(List<ParkedWorkItem> items) {
    if (items.stream()
        .anyMatch(
            it -> it.machineId().equals(jobName) && it.key().equals(JobMachine.OVERDUE_TIMER))) {
      // The report may also stem from an earlier attempt of this run.
      isReported = true;
    } else if (isReported) {
      // A new leader lists the timer only after it has failed there, but a retry finds it at once.
      return parkedWork
          .retry(jobName, JobMachine.OVERDUE_TIMER)
          .thenCompose(exists -> exists ? completedFuture(false) : isPlanUnchanged());
    } else if (Duration.ofNanos(System.nanoTime() - startNanos).compareTo(overdueAfter) >= 0) {
      return machine
          .ask(new JobMachine.ReportOverdue(plan))
          .thenAccept(isAccepted -> isReported = isAccepted)
          .thenApply(done -> false);
    }
    return completedFuture(false);
  }

  private CompletionStage<Boolean> isPlanUnchanged() {
    return machine.ask(new JobMachine.Look()).thenApply(seen -> seen.plan().equals(plan));
  }
}
