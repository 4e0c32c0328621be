package io.tidemark.recipes;

import static io.tidemark.recipes.JobMachine.MAX_CHECK_INTERVAL;
import static java.util.concurrent.CompletableFuture.completedFuture;

import akka.Done;
import akka.actor.Cancellable;
import akka.actor.CoordinatedShutdown;
import akka.annotation.ApiMayChange;
import akka.annotation.DoNotInherit;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.machines.MachineException;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.ParkedWork;
import io.tidemark.recipes.JobMachine.Look;
import io.tidemark.recipes.JobMachine.Plan;
import io.tidemark.recipes.JobMachine.Seen;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs a job according to a schedule, on one node of the cluster at a time.
 *
 * <pre>{@code
 * ScheduledJob.start(
 *     Locks.get(system), "billing", Schedule.every(Duration.ofHours(1)), run -> bill(run.due()));
 * }</pre>
 *
 * <p>When a run is due according to the majority of the nodes' clocks, all nodes queue for a lock.
 * The first node runs the job and records the run, so that the others skip it. The run is repeated
 * if that node crashes or loses the lock before recording it, so jobs should be idempotent. After
 * an outage or a long run, a single run replaces all those that were missed.
 *
 * <p>A failed run is retried with a backoff that grows from a second to a minute. Meanwhile, it
 * appears as {@linkplain ParkedWork parked work} (failed work that operators can list, retry and
 * discard) of the state machine type {@code tidemark.jobs}, with the job's name as the ID and the
 * key {@code run}. Discard that item to skip the run.
 *
 * <p>A run is overdue when it has lasted for a whole period of its schedule, and for at least 10
 * seconds. It then appears as parked work with the key {@code overdue}. Discarding that item takes
 * the run's lock away and continues with the next run, but does not interrupt the job's code.
 */
@ApiMayChange
public final class ScheduledJob {

  private static final Duration LOCK_TIME_TO_LIVE = Duration.ofSeconds(10);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
  private static final Duration DISCARD_POLL_INTERVAL = Duration.ofSeconds(2);

  /**
   * Describes one run of a job. Do not implement this interface, because later releases may add
   * methods.
   */
  @DoNotInherit
  public interface Run {
    /**
     * Returns the time at which the run was due. It stays the same when the run is repeated, so it
     * can serve as an idempotency key.
     */
    Instant due();

    /**
     * Returns the lock that is held during this run. A long job should give up once {@link
     * FencedLock#isHeld} returns false.
     */
    FencedLock lock();
  }

  private record DueRun(Instant due, FencedLock lock) implements Run {}

  private final Logger log = EscapingLogger.summarizing(ScheduledJob.class);
  private final Locks locks;
  private final String name;
  private final Schedule schedule;
  private final Function<Run, CompletionStage<?>> job;
  private final Executor executor;

  private final MachineRef<Plan> machine;
  private final ParkedWork parkedWork;

  private volatile Cancellable shutdownTask = Cancellable.alreadyCancelled();

  /**
   * The lock claim of a run that has not begun. Either the run or {@link #stop} takes it out, so
   * that stopping never releases the lock of a run in progress.
   */
  private final AtomicReference<@Nullable FencedLock> queuedClaim = new AtomicReference<>();

  /**
   * When this node first checked the job's plan, according to the majority of the nodes' clocks.
   */
  private volatile Instant jobStartTime = Instant.MAX;

  private volatile boolean stopped;

  /**
   * Completes when the latest check of the schedule has finished, including any run that it
   * started.
   */
  private volatile CompletionStage<?> currentCheck = completedFuture(Done.done());

  private ScheduledJob(
      Locks locks, String name, Schedule schedule, Function<Run, CompletionStage<?>> job) {
    this.locks = locks;
    this.name = name;
    this.schedule = Objects.requireNonNull(schedule, "schedule");
    this.job = Objects.requireNonNull(job, "job");
    this.executor = locks.pool;
    this.machine = locks.machines.init(JobMachine.TYPE).refFor(name);
    this.parkedWork = locks.machines.parkedWork(JobMachine.TYPE.name());
  }

  /**
   * Starts a job's schedule on this node. Call it on every node. The job first runs at the next due
   * time after it was first started in this cluster. A changed schedule applies from the moment the
   * first node starts with it.
   *
   * @param name identifies the job in the cluster, with 1 to 986 characters
   * @param job starts a run and must not block. The run lasts until the returned stage completes
   * @throws IllegalArgumentException if the name is invalid, or a job with this name is already
   *     started on this node
   */
  public static ScheduledJob start(
      Locks locks, String name, Schedule schedule, Function<Run, CompletionStage<?>> job) {
    ScheduledJob scheduled = new ScheduledJob(locks, name, schedule, job);
    locks.validate(scheduled.lockName(), LOCK_TIME_TO_LIVE);
    if (locks.jobs.putIfAbsent(name, scheduled) != null) {
      throw new IllegalArgumentException(
          "job '%s' was already started here, and only one of both would run; stop it, or choose another name"
              .formatted(name));
    }
    scheduled.shutdownTask =
        CoordinatedShutdown.get(locks.system)
            .addCancellableTask(
                CoordinatedShutdown.PhaseServiceRequestsDone(), "tidemark-job", scheduled::stop);
    scheduled.scheduleCheck(Duration.ZERO);
    return scheduled;
  }

  /**
   * Stops scheduling the job on this node, while other nodes continue. Calling it again has no
   * further effect.
   *
   * @return a stage that completes when any run in progress on this node has finished or lost its
   *     lock
   */
  public CompletionStage<Done> stop() {
    stopped = true;
    locks.jobs.remove(name, this);
    leaveQueue();
    // Keep the shutdown task until the run has ended. A shutdown would otherwise release the run's
    // lock early, and another node would repeat the run.
    currentCheck.thenRun(() -> shutdownTask.cancel());
    return locks.pool.deliver(currentCheck.handle((result, failure) -> Done.done()));
  }

  /** Withdraws this node's request for the job's lock, unless the run has already begun. */
  private void leaveQueue() {
    FencedLock lock = queuedClaim.getAndSet(null);
    if (lock != null) {
      lock.release();
    }
  }

  /**
   * Returns the name under which scheduling failures are reported. A failed run appears as parked
   * work instead.
   */
  private String failureReportName() {
    return "The schedule of job '%s'".formatted(name);
  }

  private String lockName() {
    return JobMachine.TYPE.name() + "." + Objects.requireNonNull(name, "name");
  }

  /** Schedules the next check of whether the job is due, unless the actor system has terminated. */
  private void scheduleCheck(Duration delay) {
    if (!ForeignStages.detachInline(locks.system.getWhenTerminated())
        .toCompletableFuture()
        .isDone()) {
      locks
          .system
          .scheduler()
          .scheduleOnce(delay, this::checkSchedule, locks.system.executionContext());
    }
  }

  /** Reads the job's stored plan, runs the job if it is due, and schedules the next check. */
  private void checkSchedule() {
    CompletableFuture<Done> done = new CompletableFuture<>();
    // Publish the future before reading the stopped flag, so that a concurrent stop either prevents
    // this check or waits for it.
    currentCheck = done;
    if (stopped) {
      BackgroundFailures.get(locks.system).clear(failureReportName());
      done.complete(Done.done());
      return;
    }
    machine
        .ask(new Look())
        .thenComposeAsync(this::runIfDue, executor)
        .exceptionallyCompose(ScheduledJob::retryIfRestoring)
        .whenComplete(
            (delay, failure) -> {
              done.complete(Done.done());
              if (failure != null && !stopped) {
                log.warn("Cannot schedule job '{}'; retrying: {}", name, failure.getMessage());
                BackgroundFailures.get(locks.system).report(failureReportName(), failure);
              } else {
                BackgroundFailures.get(locks.system).clear(failureReportName());
              }
              scheduleCheck(failure == null ? delay : RETRY_DELAY);
            });
  }

  /**
   * Turns a {@code RESTORING} error into a delay before the next check, because an unfinished
   * restore pauses all jobs on purpose. Other failures are passed on.
   */
  private static CompletionStage<Duration> retryIfRestoring(Throwable failure) {
    return failure.getCause() instanceof MachineException it && it.error() == ErrorCode.RESTORING
        ? completedFuture(RETRY_DELAY)
        : CompletableFuture.failedFuture(failure);
  }

  /**
   * Updates the stored plan if it is outdated, or else acquires the lock and runs the job if it is
   * due. Completes with the delay until the next check.
   */
  private CompletionStage<Duration> runIfDue(Seen planAndTime) {
    Plan plan = planAndTime.plan();
    if (planAndTime.now().isBefore(jobStartTime)) {
      jobStartTime = planAndTime.now();
    }
    Plan updatedPlan = plan.replanIfOutdated(schedule, planAndTime.now(), jobStartTime);
    if (!updatedPlan.equals(plan)) {
      return replacePlan(plan, updatedPlan);
    }
    if (planAndTime.now().isBefore(plan.attemptAt())) {
      return plan.hasFailed()
          ? awaitRetryUnlessDiscarded(plan, planAndTime.now())
          : completedFuture(timeUntil(plan.attemptAt(), planAndTime.now(), MAX_CHECK_INTERVAL));
    }
    FencedLock lock = locks.acquireManaged(lockName(), LOCK_TIME_TO_LIVE);
    queuedClaim.set(lock);
    if (stopped) {
      leaveQueue();
    }
    // Read the plan again under the lock, because another node may have done this run meanwhile.
    return lock.granted()
        .thenCompose(token -> machine.ask(new Look()))
        .thenComposeAsync(
            current ->
                queuedClaim.compareAndSet(lock, null) && current.plan().equals(plan)
                    ? runUnlessDiscarded(current, lock)
                    : completedFuture(Duration.ZERO),
            executor)
        .whenComplete((delay, failure) -> lock.endClaim());
  }

  /**
   * Skips a failed run during its backoff if an operator has discarded it, so that the backoff does
   * not delay the next run. Completes with the delay until the next check.
   */
  private CompletionStage<Duration> awaitRetryUnlessDiscarded(Plan plan, Instant now) {
    Plan next = Plan.firstRunAfter(plan.due(), schedule, jobStartTime);
    Duration untilRetry = timeUntil(plan.attemptAt(), now, MAX_CHECK_INTERVAL);
    if (now.isBefore(next.due())) {
      return completedFuture(timeUntil(next.due(), now, untilRetry));
    }
    return isFailedRunParked()
        .thenCompose(
            isParked ->
                isParked
                    ? completedFuture(timeUntil(plan.attemptAt(), now, DISCARD_POLL_INTERVAL))
                    : replacePlan(plan, next));
  }

  private CompletionStage<Boolean> isFailedRunParked() {
    return parkedWork
        .list()
        .thenCompose(
            items -> {
              boolean isListed =
                  items.stream()
                      .anyMatch(
                          it ->
                              it.machineId().equals(name)
                                  && it.key().equals(JobMachine.FAILED_RUN_TIMER));
              // A new leader lists the timer only after it has failed there, but a retry finds it
              // at once.
              return isListed
                  ? completedFuture(true)
                  : parkedWork.retry(name, JobMachine.FAILED_RUN_TIMER);
            });
  }

  private static Duration timeUntil(Instant time, Instant now, Duration limit) {
    return time.isBefore(now.plus(limit)) ? Duration.between(now, time) : limit;
  }

  /**
   * Runs the job, or skips to the next run if this one has failed and an operator has discarded it.
   * Completes with the delay until the next check.
   */
  private CompletionStage<Duration> runUnlessDiscarded(Seen planAndTime, FencedLock lock) {
    Plan plan = planAndTime.plan();
    if (!plan.hasFailed()) {
      return runJob(planAndTime, lock);
    }
    return parkedWork
        .retry(name, JobMachine.FAILED_RUN_TIMER)
        .thenComposeAsync(
            isStillParked ->
                isStillParked
                    ? runJob(planAndTime, lock)
                    : replacePlan(plan, Plan.firstRunAfter(plan.due(), schedule, jobStartTime)),
            executor);
  }

  /**
   * Runs the job and records the outcome. A run that has lost its lock may have stopped halfway, so
   * it is not recorded and will be repeated.
   */
  private CompletionStage<Duration> runJob(Seen planAndTime, FencedLock lock) {
    Plan plan = planAndTime.plan();
    if (!lock.isHeld()) {
      return completedFuture(RETRY_DELAY);
    }
    // Plan the next run first. If the schedule threw after the job had run, the run would never be
    // recorded and would be repeated.
    Plan next = Plan.firstRunAfter(planAndTime.now(), schedule, jobStartTime);
    Duration period =
        Duration.between(plan.due(), Plan.firstRunAfter(plan.due(), schedule, jobStartTime).due());
    CompletionStage<Done> discarded =
        new OverdueRunMonitor(locks, name, plan, lock, period).start();
    lock.markOwnedByJob();
    // A run that hangs must not keep this node from later runs, once it has lost its lock.
    return completedFuture(new DueRun(plan.due(), lock))
        .thenCompose(it -> ForeignStages.detach(job.apply(it)).thenApply(result -> Done.done()))
        .applyToEither(lock.ended(), Function.identity())
        .applyToEither(discarded, Function.identity())
        .handle(
            (done, failure) -> {
              if (failure != null) {
                log.error("Job '{}', due at {}, failed; it is retried", name, plan.due(), failure);
              }
              if (lock.isHeld()) {
                return recordOutcome(plan, next, failure);
              }
              log.warn("Job '{}', due at {}, lost its lock; it is repeated", name, plan.due());
              return completedFuture(RETRY_DELAY);
            })
        .thenCompose(Function.identity());
  }

  /**
   * Stores the next plan after a successful run, or else the failure. Completes with a zero delay
   * until the next check.
   */
  private CompletionStage<Duration> recordOutcome(
      Plan plan, Plan next, @Nullable Throwable failure) {
    if (failure == null) {
      return replacePlan(plan, next);
    }
    String reason = "%.500s".formatted(Objects.requireNonNullElse(failure.getCause(), failure));
    return machine.ask(new JobMachine.Fail(plan, reason)).thenApply(it -> Duration.ZERO);
  }

  /**
   * Replaces the stored plan if it is still as expected. Completes with a zero delay until the next
   * check.
   */
  private CompletionStage<Duration> replacePlan(Plan expected, Plan next) {
    return machine.ask(new JobMachine.Replace(expected, next)).thenApply(it -> Duration.ZERO);
  }
}
