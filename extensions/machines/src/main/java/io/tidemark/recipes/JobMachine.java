package io.tidemark.recipes;

import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import java.time.Duration;
import java.time.Instant;

/**
 * The state machine behind a {@code ScheduledJob}. It stores when the next run or retry is due, so
 * that any node can continue the schedule.
 *
 * <p>The job's code runs outside this state machine, so its failures would be invisible to
 * operators. However, Tidemark already lets operators list and discard timers whose handlers fail.
 * When a run fails, this state machine therefore starts a timer whose handler always throws with
 * the run's error, and discarding that timer skips the run. A second such timer reports a run that
 * takes too long.
 */
final class JobMachine {
  static final String FAILED_RUN_TIMER = "run";
  static final String OVERDUE_TIMER = "overdue";

  private static final Duration MIN_BACKOFF = Duration.ofSeconds(1);
  private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);

  /**
   * The longest time between a node's checks of the plan, because the clock or the schedule may
   * change.
   */
  static final Duration MAX_CHECK_INTERVAL = Duration.ofMinutes(1);

  /**
   * When a job runs next.
   *
   * @param since the time from which the schedule computed {@code due}. All earlier runs are done
   * @param attemptAt when the next attempt starts, which is later than {@code due} after a failure
   * @param backoff the pause after the last failure, or zero if the run has not failed
   * @param plannerStart when the job was started on the node whose schedule has made this plan
   */
  record Plan(
      Instant since, Instant due, Instant attemptAt, Duration backoff, Instant plannerStart) {
    static final Plan NONE =
        new Plan(Instant.EPOCH, Instant.EPOCH, Instant.EPOCH, Duration.ZERO, Instant.EPOCH);

    /**
     * Plans the first run that is due after {@code since}.
     *
     * @param jobStartTime when the job was started on this node
     */
    static Plan firstRunAfter(Instant since, Schedule schedule, Instant jobStartTime) {
      Instant due = nextDueTime(schedule, since);
      return new Plan(since, due, due, Duration.ZERO, jobStartTime);
    }

    /**
     * Returns the next due time, and throws unless it is later than {@code time}. A faulty schedule
     * would otherwise run the job in a tight loop.
     */
    private static Instant nextDueTime(Schedule schedule, Instant time) {
      Instant due = schedule.nextAfter(time);
      if (due == null || !due.isAfter(time)) {
        throw new IllegalStateException(
            "nextAfter(%s) returned %s; return a later time, or Instant.MAX for no further run"
                .formatted(time, due));
      }
      return due;
    }

    boolean hasFailed() {
      return !backoff.isZero();
    }

    /** Returns the plan for retrying this run after a failure, with exponential backoff. */
    Plan afterFailure(Instant now) {
      Duration doubled = hasFailed() ? backoff.multipliedBy(2) : MIN_BACKOFF;
      Duration nextBackoff = doubled.compareTo(MAX_BACKOFF) < 0 ? doubled : MAX_BACKOFF;
      return new Plan(since, due, now.plus(nextBackoff), nextBackoff, plannerStart);
    }

    /**
     * Returns this plan, or a new one if the schedule has changed or the clock was set back. A new
     * schedule counts from now, so that it does not repeat the last period, and does not replace a
     * run that is already due.
     *
     * @param jobStartTime when the job was started on this node. If schedules differ during a
     *     deployment, the node that started later wins, even if an older node has made a plan since
     *     then
     */
    Plan replanIfOutdated(Schedule schedule, Instant now, Instant jobStartTime) {
      if (hasFailed()) {
        // A retry beyond the maximum backoff means that the clock was set back.
        return attemptAt.isAfter(now.plus(MAX_BACKOFF)) ? afterFailure(now) : this;
      }
      boolean startedAfterPlanner = jobStartTime.isAfter(plannerStart) || jobStartTime.equals(now);
      boolean hasScheduleChanged =
          startedAfterPlanner && due.isAfter(now) && !due.equals(schedule.nextAfter(since));
      boolean wasClockSetBack = since.isAfter(now.plus(MAX_BACKOFF));
      return equals(NONE) || hasScheduleChanged || wasClockSetBack || delaysSchedule(schedule, now)
          ? firstRunAfter(now, schedule, jobStartTime)
          : this;
    }

    /**
     * Returns whether this node's schedule should replace the plan, because it has already missed
     * one run and would miss the next. The node that made the plan may be gone for good, such as a
     * canary that was rolled back. If that node is alive, it has enough time to plan again.
     */
    private boolean delaysSchedule(Schedule schedule, Instant now) {
      return due.isAfter(now.plus(MAX_CHECK_INTERVAL.multipliedBy(2)))
          && nextDueTime(schedule, since).isBefore(now)
          && nextDueTime(schedule, now).isBefore(due);
    }
  }

  /** The current plan, and the time that the majority of the nodes' clocks agree on. */
  record Seen(Plan plan, Instant now) {}

  /** Reads the plan and the time. It is a command because query handlers have no clock. */
  record Look() implements Command<Plan, Seen> {}

  /**
   * Replaces the plan. Like {@link Fail}, it has no effect unless the current plan is as expected.
   */
  record Replace(Plan expected, Plan next) implements Command<Plan, Boolean> {}

  /** Records that an attempt of the expected run has failed, and plans its retry. */
  record Fail(Plan expected, String reason) implements Command<Plan, Boolean> {}

  /** The command of the timer that shows a failed run to operators. Its handler always throws. */
  record FailedRun(String reason) implements Command<Plan, Boolean> {}

  /** Starts the timer that shows operators that the expected run takes too long. */
  record ReportOverdue(Plan expected) implements Command<Plan, Boolean> {}

  /** The command of the timer that shows an overdue run to operators. Its handler always throws. */
  record OverdueRun() implements Command<Plan, Boolean> {}

  record Planned(Plan plan) {}

  static final MachineType<Planned, Plan> TYPE =
      MachineType.<Planned, Plan>of(TopicName.JOBS_TYPE, Plan.NONE)
          .onCommand(
              Look.class, (plan, look, effects) -> effects.reply(new Seen(plan, effects.now())))
          .onCommand(Replace.class, JobMachine::handleReplace)
          .onCommand(Fail.class, JobMachine::handleFail)
          .onCommand(
              FailedRun.class,
              (plan, run, effects) -> {
                throw new IllegalStateException(
                    "the run of job '%s' that was due at %s failed: %s"
                        .formatted(effects.machineId(), plan.due(), run.reason()));
              })
          .onCommand(ReportOverdue.class, JobMachine::handleReportOverdue)
          .onCommand(
              OverdueRun.class,
              (plan, run, effects) -> {
                throw new IllegalStateException(
                    "the run of job '%s' that was due at %s has not finished"
                        .formatted(effects.machineId(), plan.due()));
              })
          .onEvent(Planned.class, (plan, planned) -> planned.plan());

  private JobMachine() {}

  /**
   * Stores the next plan if the current one is as expected, and cancels the timers that no longer
   * apply.
   */
  private static Effect<Planned, Plan, Boolean> handleReplace(
      Plan plan, Replace replace, Effects<Planned, Plan> effects) {
    if (!plan.equals(replace.expected())) {
      return effects.reply(false);
    }
    Effect.Builder<Planned, Plan> planned =
        effects.persist(new Planned(replace.next())).cancelTimer(OVERDUE_TIMER);
    if (!replace.next().hasFailed()) {
      planned = planned.cancelTimer(FAILED_RUN_TIMER);
    }
    return planned.thenReply(after -> true);
  }

  private static Effect<Planned, Plan, Boolean> handleReportOverdue(
      Plan plan, ReportOverdue report, Effects<Planned, Plan> effects) {
    if (!plan.equals(report.expected())) {
      return effects.reply(false);
    }
    return effects
        .none()
        .startTimerAt(OVERDUE_TIMER, new OverdueRun(), Instant.EPOCH)
        .thenReply(same -> true);
  }

  /**
   * Records a failed attempt. Only the first failure starts the timer, because a later one would
   * bring back a timer that an operator has discarded.
   */
  private static Effect<Planned, Plan, Boolean> handleFail(
      Plan plan, Fail fail, Effects<Planned, Plan> effects) {
    if (!plan.equals(fail.expected())) {
      return effects.reply(false);
    }
    Effect.Builder<Planned, Plan> planned =
        effects.persist(new Planned(plan.afterFailure(effects.now()))).cancelTimer(OVERDUE_TIMER);
    if (!plan.hasFailed()) {
      planned = planned.startTimerAt(FAILED_RUN_TIMER, new FailedRun(fail.reason()), Instant.EPOCH);
    }
    return planned.thenReply(after -> true);
  }
}
