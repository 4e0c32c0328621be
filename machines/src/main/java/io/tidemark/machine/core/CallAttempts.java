package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs the attempts of one type's calls, within each class's limit (E8, E11). All partitions of a
 * node share it, and each bounds its waiting attempts. Its state changes only under the port's
 * lock, and the application's code never runs there.
 */
public final class CallAttempts {
  private static final long TIMEOUT_NANOS = 30_000_000_000L;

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

  /** The attempts of one class, oldest first. */
  private record Pool(
      int limit, Consumer<Runnable> executor, Set<Attempt> waiting, Set<Attempt> running) {}

  final class Attempt {
    private final Pool pool;
    private final TimerRecord call;
    private BiConsumer<Payload, CallFailure> outcome;
    private long deadline;
    private boolean isWithdrawn;
    private boolean hasEnded;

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
    void start(BiConsumer<Payload, CallFailure> receiver) {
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
        String name = TimerGuard.nameOf(logic.name(), call.id(), call.timer().key());
        guard.requireAllowed(name);
        guard.run(name, this::runFunction);
      } catch (CallFailure e) {
        end(null, e);
      }
      change(() -> hasReturned = true);
    }

    private void runFunction() {
      try {
        logic.attempt(
            CallRecords.callOf(call),
            (reply, thrown) -> end(reply, thrown == null ? null : CallFailure.from(thrown)));
      } catch (Throwable e) {
        throw CallFailure.from(e);
      }
    }

    private void end(Payload reply, CallFailure failure) {
      outcome.accept(reply, failure);
      change(() -> hasEnded = true);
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

  final TimerGuard guard;
  private final MachineLogic<?> logic;
  private final Port port;
  private final Map<String, Pool> pools = new LinkedHashMap<>();

  public CallAttempts(MachineLogic<?> logic, TimerGuard guard, Port port) {
    this.logic = logic;
    this.guard = guard;
    this.port = port;
  }

  /**
   * @throws CallFailure if this code cannot run the call
   */
  Attempt prepare(TimerRecord call) {
    Payload request = CallRecords.callOf(call).request();
    try {
      var limit = CallFailure.guarded(() -> logic.limitOf(request));
      return new Attempt(port.locked(() -> poolOf(limit)), call);
    } catch (CallFailure e) {
      throw new CallFailure(e.error, e.getMessage(), new Need.Attempt(request.copy()), e.thrown);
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
                new LinkedHashSet<>()));
  }

  void timePassed() {
    for (Attempt it : port.locked(this::overdue)) {
      it.end(
          null,
          new CallFailure(ErrorCode.REQUEST_TIMED_OUT, "its function gave no result within 30 s"));
    }
  }

  private List<Attempt> overdue() {
    List<Attempt> all = new ArrayList<>();
    for (Pool pool : pools.values()) {
      pool.running().stream()
          .takeWhile(it -> port.now() - it.deadline >= 0)
          .filter(it -> !it.hasEnded)
          .forEach(all::add);
    }
    return all;
  }
}
