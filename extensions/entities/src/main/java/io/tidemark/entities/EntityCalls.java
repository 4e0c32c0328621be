package io.tidemark.entities;

import akka.actor.ActorSystem;
import akka.actor.ClassicActorSystemProvider;
import akka.annotation.ApiMayChange;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Protects entities from overload by limiting how many requests are sent to them at a time.
 *
 * <p>Akka's mailboxes and stashes know nothing of timeouts, so an overloaded entity keeps running
 * commands whose callers have already given up. This class queues excess requests on the caller's
 * side instead, where they can still be rejected. Create one instance per entity type and share it.
 * It is thread-safe.
 *
 * <pre>{@code
 * EntityCalls accounts = EntityCalls.create(system);
 * CompletionStage<Balance> balance =
 *     accounts.ask("alice", Duration.ofSeconds(5), remaining -> ref.ask(GetBalance::new, remaining));
 * }</pre>
 */
@ApiMayChange
public final class EntityCalls {
  private static final Duration TICK = Duration.ofMillis(50);
  private static final long MIN_NANOS = 1_000_000;
  private static final String ENDED = "its actor system is terminated";

  private final ActorSystem system;
  private final ElasticThreadPool pool;
  private final Executor sends;
  private final Executor callbacks;
  private final EntityRequestQueue queue = new EntityRequestQueue();
  private final PerEntitySequencer sequencer = new PerEntitySequencer();
  private final long origin = System.nanoTime();
  private boolean isTicking;
  private boolean hasEnded;

  private EntityCalls(ActorSystem system) {
    this.system = system;
    this.pool = ApplicationDispatcher.pool(system);
    this.sends = pool.newLane();
    this.callbacks = pool.newLane();
  }

  /**
   * Creates an instance that lives until the actor system terminates. It adjusts its concurrency
   * limit automatically.
   */
  public static EntityCalls create(ClassicActorSystemProvider system) {
    EntityCalls calls = new EntityCalls(system.classicSystem());
    system.classicSystem().registerOnTermination(calls::end);
    return calls;
  }

  /**
   * Sends a request as soon as the concurrency limit allows it. Requests to the same entity keep
   * their order. A queued request is not sent once you have cancelled or completed its future.
   *
   * @param entityId identifies the entity, for ordering
   * @param timeout the total time for queueing and the reply, from 1 ms to one day
   * @param ask sends the command, on another thread. It receives the remaining time, within which
   *     its stage must complete
   * @param <R> the type of the reply
   * @return the outcome of {@code ask}, or a stage that fails with a {@link CallRefusedException}
   *     if the request was never sent
   * @throws IllegalArgumentException if the timeout is out of range
   */
  public <R> CompletionStage<R> ask(
      String entityId, Duration timeout, Function<Duration, CompletionStage<R>> ask) {
    if (timeout.toMillis() < 1 || timeout.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException("timeout " + timeout + "; allowed: 1 ms to a day");
    }
    Call<R> call = new Call<>(Objects.requireNonNull(entityId), timeout, ask);
    add(call);
    return call.result;
  }

  private synchronized void add(Call<?> call) {
    if (hasEnded) {
      call.refuse(ErrorCode.CLIENT_CLOSED, ENDED);
    } else {
      queue.add(call, now());
      schedule();
    }
    call.isReturned = true;
  }

  private synchronized void ended(Call<?> call) {
    queue.ended(call, now());
  }

  private synchronized void tick() {
    isTicking = false;
    queue.timePassed(now());
    schedule();
  }

  private void schedule() {
    if (!isTicking && queue.hasWaitingCalls()) {
      isTicking = true;
      try {
        system.scheduler().scheduleOnce(TICK, this::tick, system.dispatcher());
      } catch (IllegalStateException terminated) {
        end();
      }
    }
  }

  private synchronized void end() {
    hasEnded = true;
    queue.refuseAll(ErrorCode.CLIENT_CLOSED, ENDED);
  }

  private long now() {
    return System.nanoTime() - origin;
  }

  private final class Call<R> extends EntityRequestQueue.Call {
    private final CompletableFuture<R> result = new CompletableFuture<>();
    private final Function<Duration, CompletionStage<R>> ask;
    private final long caller = pool.currentTask();

    /**
     * Whether the future has been returned to the caller. From then on it may have callbacks, so it
     * must not be completed under the lock.
     */
    private boolean isReturned;

    Call(String entityId, Duration timeout, Function<Duration, CompletionStage<R>> ask) {
      super(entityId, timeout.toNanos(), now());
      this.ask = ask;
    }

    @Override
    void start() {
      sequencer
          .run(entityId, () -> CompletableFuture.supplyAsync(this::send, sends))
          .thenCompose(reply -> reply)
          .whenCompleteAsync((reply, failure) -> ended(this), sends)
          .whenCompleteAsync(
              (reply, failure) -> {
                if (failure == null) {
                  result.complete(reply);
                } else {
                  result.completeExceptionally(FailureCauses.cause(failure));
                }
              },
              this::deliver);
    }

    private void deliver(Runnable completion) {
      (pool.isRunning(caller) ? pool.urgent() : callbacks).execute(completion);
    }

    private CompletionStage<R> send() {
      long left = Math.max(MIN_NANOS, deadline - now());
      return result.isDone() ? result : ask.apply(Duration.ofNanos(left));
    }

    @Override
    void refuse(ErrorCode error, String reason) {
      Executor executor = isReturned ? this::deliver : Runnable::run;
      executor.execute(
          () -> result.completeExceptionally(new CallRefusedException(error, entityId, reason)));
    }
  }
}
