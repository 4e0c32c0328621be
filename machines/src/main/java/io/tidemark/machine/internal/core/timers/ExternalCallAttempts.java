package io.tidemark.machine.internal.core.timers;

import io.tidemark.common.ErrorCode;
import io.tidemark.machine.internal.core.model.ExternalCallRecords;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.RequiredCapability;
import io.tidemark.machine.internal.core.model.TimerRecord;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Runs the attempts of one type's calls, within each class's limit (E8, E11). All partitions of a
 * node share it, and each bounds its waiting attempts. Its state changes only under the port's
 * lock, and the application's code never runs there.
 */
public final class ExternalCallAttempts {
  private static final long TIMEOUT_NANOS = 30_000_000_000L;

  /** Times the limit. So even in a busy class, a result may be four minutes late. */
  private static final int LATE_FACTOR = 8;

  /** The clock and the threads. The defaults are for a simulation, which has one thread. */
  public interface Port {
    /** Monotonic nanoseconds. */
    long now();

    /** Each class gets one, so that a blocking class holds up no other. */
    default Consumer<Runnable> newExecutor() {
      return Runnable::run;
    }

    default <T> T locked(Supplier<T> step) {
      return step.get();
    }
  }

  /**
   * The attempts of one class, oldest first.
   *
   * @param late cancel the stages that have timed out; each may still hold a connection
   */
  private record Pool(
      int limit,
      Consumer<Runnable> executor,
      Set<Attempt> waiting,
      Set<Attempt> running,
      Set<Runnable> late) {}

  final class Attempt {
    private final Pool pool;
    private final TimerRecord call;
    private BiConsumer<Payload, MachineFailure> outcome;
    private long deadline;
    private boolean isWithdrawn;
    private boolean hasEnded;
    private boolean hasTimedOut;
    private Runnable cancel;

    /** A function that blocks keeps its place after the time-out, or threads would run out. */
    private boolean hasReturned;

    private Attempt(Pool pool, TimerRecord call) {
      this.pool = pool;
      this.call = call;
    }

    int limit() {
      return pool.limit();
    }

    /**
     * @param receiver gets a reply or a failure, on any thread. After a time-out, it may get
     *     another
     */
    void start(BiConsumer<Payload, MachineFailure> receiver) {
      outcome = receiver;
      if (!isWithdrawn) {
        change(() -> pool.waiting().add(this));
      }
    }

    /** Has no effect once it runs. */
    void withdraw() {
      isWithdrawn = true;
      change(() -> pool.waiting().remove(this));
    }

    private void run() {
      try {
        String name = TimerCrashGuard.nameOf(logic.name(), call.id(), call.timer().key());
        guard.requireAllowed(name);
        guard.run(name, this::runFunction);
      } catch (MachineFailure e) {
        end(null, e);
      }
      change(() -> hasReturned = true);
    }

    private void runFunction() {
      try {
        cancel =
            logic.attempt(
                ExternalCallRecords.callOf(call),
                (reply, thrown) -> end(reply, thrown == null ? null : MachineFailure.from(thrown)));
      } catch (Throwable e) {
        throw MachineFailure.from(e);
      }
    }

    private void end(Payload reply, MachineFailure failure) {
      outcome.accept(reply, failure);
      change(() -> hasEnded = true);
    }

    private void timeOut() {
      outcome.accept(
          null,
          new MachineFailure(
              ErrorCode.REQUEST_TIMED_OUT, "its function gave no result within 30 s"));
      change(() -> hasTimedOut = true);
    }

    /** Each change lets at most one more attempt start. */
    private void change(Runnable change) {
      Attempt next = port.locked(() -> nextAfter(change));
      if (next != null) {
        pool.executor().accept(next::run);
      }
    }

    private Attempt nextAfter(Runnable change) {
      change.run();
      if (hasEnded && hasReturned) {
        pool.running().remove(this);
        pool.late().remove(cancel);
      } else if (hasTimedOut && hasReturned && pool.running().remove(this)) {
        pool.late().add(cancel);
      }
      if (pool.waiting().isEmpty() || pool.running().size() == pool.limit()) {
        return null;
      }
      Attempt next = pool.waiting().iterator().next();
      pool.waiting().remove(next);
      pool.running().add(next);
      next.deadline = port.now() + TIMEOUT_NANOS;
      return next;
    }
  }

  public final TimerCrashGuard guard;
  private final MachineLogic<?> logic;
  private final Port port;
  private final Map<String, Pool> pools = new LinkedHashMap<>();

  public ExternalCallAttempts(MachineLogic<?> logic, TimerCrashGuard guard, Port port) {
    this.logic = logic;
    this.guard = guard;
    this.port = port;
  }

  /**
   * @throws MachineFailure if this code cannot run the call, or not now
   */
  Attempt prepare(TimerRecord call) {
    Attempt attempt = newAttempt(call);
    if (port.locked(() -> mustAwaitEarlier(attempt))) {
      throw new MachineFailure(
          ErrorCode.REQUEST_TIMED_OUT,
          "its function still blocks in an earlier attempt; give it a time-out");
    }
    return attempt;
  }

  private Attempt newAttempt(TimerRecord call) {
    Payload request = ExternalCallRecords.callOf(call).request();
    try {
      var limit = MachineFailure.guarded(() -> logic.limitOf(request));
      return new Attempt(port.locked(() -> poolOf(limit)), call);
    } catch (MachineFailure e) {
      throw new MachineFailure(
          e.error, e.getMessage(), new RequiredCapability.Attempt(request.copy()), e.thrown);
    }
  }

  private Pool poolOf(MachineLogic.CallLimit limit) {
    return pools.computeIfAbsent(
        limit.name(),
        it ->
            new Pool(
                limit.attempts(),
                port.newExecutor(),
                new LinkedHashSet<>(),
                new LinkedHashSet<>(),
                new LinkedHashSet<>()));
  }

  /** Otherwise the retries of one call that always blocks would take all places of its class. */
  private boolean mustAwaitEarlier(Attempt retry) {
    List<Attempt> blocked = overdue(retry.pool).filter(it -> !it.hasReturned).toList();
    return 2 * blocked.size() >= retry.limit()
        && blocked.stream().anyMatch(it -> it.call.equals(retry.call));
  }

  void timePassed() {
    port.locked(this::dueSteps).forEach(Runnable::run);
  }

  private List<Runnable> dueSteps() {
    List<Runnable> steps = new ArrayList<>();
    for (Pool pool : pools.values()) {
      overdue(pool)
          .filter(it -> !it.hasEnded && !it.hasTimedOut)
          .forEach(it -> steps.add(it::timeOut));
      while (pool.late().size() > LATE_FACTOR * pool.limit()) {
        Runnable oldest = pool.late().iterator().next();
        pool.late().remove(oldest);
        steps.add(() -> pool.executor().accept(oldest));
      }
    }
    return steps;
  }

  private Stream<Attempt> overdue(Pool pool) {
    return pool.running().stream().takeWhile(it -> port.now() - it.deadline >= 0);
  }
}
