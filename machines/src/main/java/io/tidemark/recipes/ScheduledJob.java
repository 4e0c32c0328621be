package io.tidemark.recipes;

import static java.util.concurrent.CompletableFuture.completedFuture;

import akka.Done;
import akka.actor.Cancellable;
import akka.actor.CoordinatedShutdown;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a job on one node at a time, by a schedule. At each due time, all nodes queue for a lock.
 * The first one runs the job and records that in a map; the others find that record.
 *
 * <p>A run that fails is logged, and not repeated. A run is repeated if its node dies or loses the
 * lock before it has recorded the run. After a long run or an outage, one run makes up for all
 * missed ones. The nodes' wall clocks decide when a run is due.
 */
public final class ScheduledJob {
  private static final Logger LOG = LoggerFactory.getLogger(ScheduledJob.class);
  private static final String MAP = "tidemark.jobs";
  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(10);
  private static final Duration RETRY = Duration.ofSeconds(1);

  /** The wall clock may be set while the job waits. */
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

  /**
   * One run of a job.
   *
   * @param due the same if the run is repeated, so it can be an idempotency key
   * @param lock held for this run. A long job should stop when it is no longer held
   */
  public record Run(Instant due, FencedLock lock) {}

  private final Locks locks;
  private final String name;
  private final Schedule schedule;
  private final Function<Run, CompletionStage<?>> job;
  private final Executor executor;

  /** By job: the time in ms since the epoch up to which all runs are done. */
  private final ReplicatedMap<Long> doneUntil;

  private volatile Cancellable atShutdown = Cancellable.alreadyCancelled();

  /** The claim of a round whose run has not begun. Either that run or {@link #stop} takes it. */
  private final AtomicReference<@Nullable FencedLock> queued = new AtomicReference<>();

  private volatile boolean hasWarnedOfClock;
  private volatile boolean stopped;
  private volatile CompletionStage<?> round = completedFuture(Done.done());

  private ScheduledJob(
      Locks locks, String name, Schedule schedule, Function<Run, CompletionStage<?>> job) {
    this.locks = locks;
    this.name = name;
    this.schedule = Objects.requireNonNull(schedule, "schedule");
    this.job = Objects.requireNonNull(job, "job");
    this.executor = locks.system.executionContext();
    this.doneUntil = ReplicatedMap.of(locks.machines, MAP, Long.class);
  }

  /**
   * Starts the job's schedule. Call it on each node. The first run is at the first due time after
   * the job's first start in this cluster.
   *
   * @param job must not block. The run lasts until its stage completes
   */
  public static ScheduledJob start(
      Locks locks, String name, Schedule schedule, Function<Run, CompletionStage<?>> job) {
    ScheduledJob scheduled = new ScheduledJob(locks, name, schedule, job);
    locks.check(scheduled.lockName(), TIME_TO_LIVE);
    scheduled.atShutdown =
        CoordinatedShutdown.get(locks.system)
            .addCancellableTask(
                CoordinatedShutdown.PhaseServiceRequestsDone(), "tidemark-job", scheduled::stop);
    scheduled.checkAfter(Duration.ZERO);
    return scheduled;
  }

  /**
   * Starts no further run on this node. Completes when this node's part in the current run ends.
   */
  public CompletionStage<Done> stop() {
    stopped = true;
    atShutdown.cancel();
    leaveQueue();
    return round.handle((result, failure) -> Done.done());
  }

  private void leaveQueue() {
    FencedLock lock = queued.getAndSet(null);
    if (lock != null) {
      lock.release();
    }
  }

  private String lockName() {
    return MAP + "." + Objects.requireNonNull(name, "name");
  }

  private void checkAfter(Duration delay) {
    if (!locks.system.getWhenTerminated().toCompletableFuture().isDone()) {
      locks.system.scheduler().scheduleOnce(delay, this::check, locks.system.executionContext());
    }
  }

  private void check() {
    CompletableFuture<Done> done = new CompletableFuture<>();
    // Before the flag is read, so that stop() either prevents this round or waits for it.
    round = done;
    if (stopped) {
      done.complete(Done.done());
      return;
    }
    doneUntil
        .get(name)
        .thenComposeAsync(this::runIfDue, executor)
        .whenComplete(
            (delay, failure) -> {
              done.complete(Done.done());
              if (failure != null && !stopped) {
                LOG.warn("Cannot schedule job '{}'; retrying: {}", name, failure.getMessage());
              }
              checkAfter(failure == null ? delay : RETRY);
            });
  }

  /** Returns the time until the next check. */
  private CompletionStage<Duration> runIfDue(Optional<Versioned<Long>> last) {
    Instant now = Instant.now();
    if (last.isEmpty()) {
      return doneUntil.putIfAbsent(name, now.toEpochMilli()).thenApply(it -> Duration.ZERO);
    }
    Instant recorded = Instant.ofEpochMilli(last.get().value());
    warnIfAhead(recorded, now);
    Instant due = schedule.nextAfter(recorded);
    if (now.isBefore(due)) {
      return completedFuture(
          due.isAfter(now.plus(LONGEST_WAIT)) ? LONGEST_WAIT : Duration.between(now, due));
    }
    FencedLock lock = locks.acquire(lockName(), TIME_TO_LIVE);
    queued.set(lock);
    if (stopped) {
      leaveQueue();
    }
    return lock.granted()
        .thenCompose(token -> doneUntil.get(name))
        .thenComposeAsync(
            current ->
                queued.compareAndSet(lock, null) && current.equals(last) && lock.isHeld()
                    ? run(new Run(due, lock), last.get().revision())
                    : completedFuture(Duration.ZERO),
            executor)
        .whenComplete((delay, failure) -> lock.release());
  }

  private void warnIfAhead(Instant recorded, Instant now) {
    boolean isAhead = recorded.isAfter(now.plus(LONGEST_WAIT));
    if (isAhead && !hasWarnedOfClock) {
      LOG.warn(
          "Job '{}' last ran at {}, which is in the future, so it does not run until then. Check the nodes' clocks. To run it earlier, remove its name from the map '{}'",
          name,
          recorded,
          MAP);
    }
    hasWarnedOfClock = isAhead;
  }

  /** A run without its lock may have stopped halfway, so it is not recorded. */
  private CompletionStage<Duration> run(Run run, long revision) {
    // Rounded up, so that a due time between two milliseconds is not due again.
    long until = Math.max(System.currentTimeMillis(), run.due().plusNanos(999_999).toEpochMilli());
    return completedFuture(run)
        .thenCompose(it -> job.apply(it).thenApply(result -> Done.done()))
        .handle((done, failure) -> logged(run, failure))
        .thenCompose(
            done ->
                run.lock().isHeld()
                    ? doneUntil.compareAndSet(name, revision, until).thenApply(it -> Duration.ZERO)
                    : completedFuture(RETRY));
  }

  private Done logged(Run run, @Nullable Throwable failure) {
    if (failure != null) {
      LOG.error(
          "Job '{}', due at {}, failed; it runs again at its next time", name, run.due(), failure);
    }
    return Done.done();
  }
}
