package io.tidemark.machines.internal.core.timers;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.machines.internal.core.call.ExternalCallPolicy;
import io.tidemark.machines.internal.core.call.StoredFailure;
import io.tidemark.machines.internal.core.model.ExternalCallRecords;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.RequiredCapability;
import io.tidemark.machines.internal.core.model.ResultCommand;
import io.tidemark.machines.internal.core.model.SerializedThrowable;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the application's functions that perform state machines' external calls (side effects such
 * as HTTP requests). An attempt is one invocation of such a function. Each Java class of call, such
 * as {@code ChargeCard}, has its own timeout and its own limit on concurrent attempts, which this
 * class enforces by failing overdue attempts and queueing excess ones (E8, E11).
 *
 * <p>The concurrency limit applies per node, so all partitions of a state machine type on a node
 * share one instance. A lock guards the queues, and application code never runs under that lock.
 *
 * <p>Invariant: a started attempt has exactly one outcome, which is a result or a failure. Even
 * after a timeout, the attempt counts against the limit for as long as the function blocks its
 * thread. Asynchronous work that continues after the timeout does not count.
 */
public final class ExternalCallAttempts {
  /**
   * How long an outcome counts as uncommitted at most. A removed replica never reports the commit,
   * so its outcomes would otherwise be kept forever.
   */
  private static final long COMMIT_TIMEOUT_NANOS = SECONDS.toNanos(10);

  /** The clock and the threads. The defaults are for a simulation, which has one thread. */
  public interface Environment {
    /** Returns the time of a monotonic clock. */
    long nowNanos();

    /**
     * Creates the executor for one class of external call. Each class has its own, so that a
     * function that blocks does not delay the other classes.
     */
    default Consumer<Runnable> newExecutor() {
      return Runnable::run;
    }

    /** Runs the action under the lock that guards the queues, and returns its result. */
    default <T> T withLock(Supplier<T> action) {
      return action.get();
    }
  }

  /**
   * How an attempt has ended.
   *
   * @param reply the result, or a failure as in {@link ResultCommand#encodeFailure}
   * @param thrown the failure's stack traces, which are not stored; may be empty
   */
  record Outcome(Payload reply, List<SerializedThrowable> thrown) {}

  /** The waiting and running attempts of one class of external call, oldest first. */
  private static final class Pool {
    final Consumer<Runnable> executor;
    final Set<Attempt> firstAttempts = new LinkedHashSet<>();
    final Set<Attempt> retries = new LinkedHashSet<>();
    final Set<Attempt> running = new LinkedHashSet<>();

    /** The calls whose function has not returned, although its attempt has timed out. */
    final Set<UUID> blockedCallIds = new HashSet<>();

    int runningRetries;
    boolean lastWasRetry;

    Pool(Consumer<Runnable> executor) {
      this.executor = executor;
    }

    /**
     * Marks the next waiting attempt as running and returns it, or returns null if none may start.
     * First attempts and retries alternate, so that neither can starve the other.
     */
    @Nullable Attempt admitNext(ExternalCallPolicy policy) {
      Attempt first = oldestUnblocked(firstAttempts);
      Attempt retry = oldestUnblocked(retries);
      boolean mayRetry = retry != null && runningRetries < policy.retryConcurrency(first != null);
      boolean choosesRetry = mayRetry && (first == null || !lastWasRetry);
      Attempt next = choosesRetry ? retry : first;
      if (next == null || running.size() >= policy.concurrency()) {
        return null;
      }
      lastWasRetry = choosesRetry;
      next.queue().remove(next);
      running.add(next);
      if (choosesRetry) {
        runningRetries++;
      }
      return next;
    }

    /**
     * Returns the queue's oldest attempt, or null if there is none. It skips calls whose previous
     * attempt still blocks a thread, because their retries would use up the concurrency limit.
     */
    private @Nullable Attempt oldestUnblocked(Set<Attempt> queue) {
      for (Attempt attempt : queue) {
        if (!blockedCallIds.contains(attempt.call.requireProgress().callId())) {
          return attempt;
        }
      }
      return null;
    }
  }

  /** One run of a call's function. */
  final class Attempt {
    final ExternalCallPolicy policy;
    final TimerRecord call;

    private final Pool pool;
    private @Nullable Outcome outcome;

    /** Receives the outcome. It is null until the attempt is queued. */
    private @Nullable Consumer<Outcome> onOutcome;

    private long deadlineNanos;
    private long endedAtNanos;
    private boolean hasStarted;
    private boolean isReleased;
    private boolean hasTimedOut;

    /** Cancels the function's asynchronous work. Null until the function has returned. */
    private @Nullable Runnable cancel;

    private Attempt(Pool pool, ExternalCallPolicy policy, TimerRecord call) {
      this.pool = pool;
      this.policy = policy;
      this.call = call;
    }

    /** Returns the attempt's result or failure, or null if the attempt has not ended. */
    @Nullable Outcome outcome() {
      return environment.withLock(() -> outcome);
    }

    /** Queues the attempt. The consumer gets its outcome on any thread. */
    void start(Consumer<Outcome> consumer) {
      onOutcome = consumer;
      if (environment.withLock(() -> !isReleased && queue().add(this))) {
        startNext();
      }
    }

    /** Returns the queue in which this attempt waits, which depends on whether it is a retry. */
    private Set<Attempt> queue() {
      return call.requireProgress().hasFailed() ? pool.retries : pool.firstAttempts;
    }

    /** Prevents the attempt from starting. Returns false if it is too late for that. */
    boolean withdraw() {
      return environment.withLock(
          () -> {
            queue().remove(this);
            isReleased |= !hasStarted;
            return !hasStarted;
          });
    }

    /**
     * Notes that the outcome is committed or no longer needed, so that a shutdown need not wait for
     * it.
     */
    void release() {
      environment.withLock(
          () -> {
            isReleased = true;
            queue().remove(this);
            return uncommitted.remove(this);
          });
    }

    /**
     * Starts the next waiting attempt of the same class of call, if the concurrency limit allows it
     * and the node is not shutting down.
     */
    private void startNext() {
      Attempt next =
          environment.withLock(
              () -> {
                if (isDraining) {
                  return null;
                }
                Attempt attempt = pool.admitNext(policy);
                if (attempt != null) {
                  attempt.hasStarted = true;
                  attempt.deadlineNanos =
                      environment.nowNanos() + MILLISECONDS.toNanos(attempt.policy.timeoutMs());
                }
                return attempt;
              });
      if (next != null) {
        pool.executor.accept(next::run);
      }
    }

    private void run() {
      crashGuard.run(crashGuardNameOf(call), this::runFunction);
    }

    /**
     * Invokes the application's function, and frees the attempt's slot if the outcome is known when
     * the function returns.
     */
    private void runFunction() {
      Runnable cancellation = invoke();
      boolean hasEnded =
          environment.withLock(
              () -> {
                cancel = cancellation;
                return outcome != null;
              });
      if (hasEnded) {
        freeSlot();
      }
    }

    /**
     * Calls the application's function, and returns the action that cancels its asynchronous work.
     * An exception becomes the attempt's outcome.
     */
    private Runnable invoke() {
      try {
        return logic.attemptExternalCall(
            ExternalCallRecords.callOf(call),
            call.requireProgress(),
            (reply, thrown) ->
                complete(
                    thrown == null ? new Outcome(reply, List.of()) : failureOutcome(thrown),
                    false));
      } catch (Throwable e) {
        complete(failureOutcome(e), false);
        return () -> {};
      }
    }

    /** Fails this attempt with a {@link TimeoutException}, unless it already has an outcome. */
    private void timeOut() {
      String advice =
          environment.withLock(() -> cancel == null)
              ? "it still blocks its thread, and is not retried on this node until it returns, so give its client a timeout, or raise RetryPolicy.withTimeout"
              : "if it needs longer, raise RetryPolicy.withTimeout";
      complete(
          timeoutOutcome(
              "the function gave no result within %s ms; %s".formatted(policy.timeoutMs(), advice)),
          true);
    }

    private Outcome timeoutOutcome(String message) {
      TimeoutException timeout = new TimeoutException(message);
      // The runtime's own frames would only mislead the operator.
      timeout.setStackTrace(new StackTraceElement[0]);
      return failureOutcome(timeout);
    }

    /**
     * Converts an exception into an outcome, for which the retry policy decides whether it is
     * final.
     */
    private Outcome failureOutcome(Throwable thrown) {
      MachineFailure failure = MachineFailure.from(thrown);
      StoredFailure.Kind kind =
          policy.classifyFailure(call.requireProgress().failedAttempts() + 1, thrown);
      StoredFailure stored =
          call.requireProgress()
              .nextFailure(kind, thrown.getClass().getName(), failure.getMessage());
      return new Outcome(ResultCommand.encodeFailure(stored), failure.thrown);
    }

    /** Completes the attempt and reports its outcome. Any outcome after the first is ignored. */
    private void complete(Outcome newOutcome, boolean isTimeout) {
      environment.withLock(() -> recordOutcome(newOutcome, isTimeout)).forEach(Runnable::run);
    }

    /**
     * Stores the attempt's outcome unless it already has one, and returns the actions to run once
     * the lock is released.
     */
    private List<Runnable> recordOutcome(Outcome newOutcome, boolean isTimeout) {
      if (outcome != null) {
        return List.of();
      }
      outcome = newOutcome;
      hasTimedOut = isTimeout;
      endedAtNanos = environment.nowNanos();
      if (!isReleased) {
        uncommitted.add(this);
      }
      Consumer<Outcome> consumer = requireNonNull(onOutcome, "an attempt is queued before it ends");
      Runnable report = () -> consumer.accept(newOutcome);
      if (cancel == null) {
        if (isTimeout) {
          pool.blockedCallIds.add(call.requireProgress().callId());
        }
        return List.of(report);
      }
      // A cancellation runs the application's callbacks, which must not hold up a partition.
      return List.of(
          report, isTimeout ? () -> pool.executor.accept(this::freeSlot) : this::freeSlot);
    }

    /**
     * Frees the attempt's slot in the concurrency limit. This runs once, when the function has
     * returned and the attempt has an outcome.
     */
    private void freeSlot() {
      if (hasTimedOut) {
        requireNonNull(cancel, "the function has returned").run();
      }
      environment.withLock(
          () -> {
            if (call.requireProgress().hasFailed()) {
              pool.runningRetries--;
            }
            pool.blockedCallIds.remove(call.requireProgress().callId());
            return pool.running.remove(this);
          });
      startNext();
    }
  }

  public final TimerCrashGuard crashGuard;
  private final MachineLogic<?> logic;
  private final Environment environment;
  private final Map<String, Pool> pools = new LinkedHashMap<>();

  /**
   * The attempts whose outcome is not in the committed log yet, in the order in which they ended.
   */
  private final Set<Attempt> uncommitted = new LinkedHashSet<>();

  private boolean isDraining;

  public ExternalCallAttempts(
      MachineLogic<?> logic, TimerCrashGuard crashGuard, Environment environment) {
    this.logic = logic;
    this.crashGuard = crashGuard;
    this.environment = environment;
  }

  /**
   * Creates an attempt of the call, without queueing it.
   *
   * @throws MachineFailure if this node cannot run the call, which does not count as an attempt
   */
  Attempt newAttempt(TimerRecord call) {
    crashGuard.requireNotPaused(crashGuardNameOf(call));
    Payload request = ExternalCallRecords.callOf(call).requireRequest();
    try {
      var callClass = MachineFailure.runGuarded(() -> logic.callClassOf(request));
      Pool pool =
          environment.withLock(
              () ->
                  pools.computeIfAbsent(
                      callClass.name(), it -> new Pool(environment.newExecutor())));
      return new Attempt(pool, callClass.policy(), call);
    } catch (MachineFailure e) {
      throw new MachineFailure(
          e.error,
          e.getMessage(),
          new RequiredCapability.RunExternalCall(request.copy()),
          e.thrown);
    }
  }

  /** Returns whether any partition of the type has had a call since this node started. */
  public boolean isInUse() {
    return environment.withLock(() -> !pools.isEmpty());
  }

  private String crashGuardNameOf(TimerRecord call) {
    return TimerCrashGuard.nameOf(logic.name(), call.machineId(), call.timer().key());
  }

  /** Returns whether this release has the handler for a call's result or failure. */
  boolean hasHandler(TimerRecord result) {
    return MachineFailure.canDeserialize(logic, result.requireCommand());
  }

  /**
   * Stops starting attempts for good, and returns how many attempts another leader would repeat if
   * this node stopped now.
   */
  public long drain() {
    return environment.withLock(
        () -> {
          isDraining = true;
          return uncommitted.size()
              + pools.values().stream()
                  .flatMap(it -> it.running.stream())
                  .filter(it -> it.outcome == null && !it.isReleased)
                  .count();
        });
  }

  /**
   * Times out overdue attempts. Followers call this too, because attempts outlast the leadership
   * that started them.
   */
  public void handleTimePassed() {
    environment.withLock(this::collectOverdue).forEach(Attempt::timeOut);
  }

  /**
   * Returns the running attempts that have exceeded their timeout. It also forgets outcomes whose
   * commit was not reported in time.
   */
  private List<Attempt> collectOverdue() {
    if (pools.isEmpty()) {
      return List.of();
    }
    long nowNanos = environment.nowNanos();
    uncommitted.stream()
        .takeWhile(it -> nowNanos - it.endedAtNanos >= COMMIT_TIMEOUT_NANOS)
        .toList()
        .forEach(uncommitted::remove);
    return pools.values().stream()
        .flatMap(pool -> pool.running.stream().takeWhile(it -> nowNanos - it.deadlineNanos >= 0))
        .filter(it -> it.outcome == null)
        .toList();
  }
}
