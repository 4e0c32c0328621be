package io.tidemark.cluster.internal.sharding.actor;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import akka.actor.typed.Behavior;
import akka.actor.typed.BehaviorInterceptor;
import akka.actor.typed.Signal;
import akka.actor.typed.TypedActorContext;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.client.TopicPartition;
import io.tidemark.internal.retry.Backoff;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import scala.util.control.NonFatal;

/**
 * Delays the next start of a partition's actor after it has failed, and logs the failure. Any
 * message starts a sharded actor, so one that always fails at the same record would otherwise read
 * its partition again and again. This class is thread-safe.
 *
 * <p>The failed actor stops, and its successor waits before it creates the application's behavior.
 * Akka's supervision with a backoff would keep the mailbox, in which the results of the
 * predecessor's requests could still arrive, and would delay a move until the backoff has ended.
 */
public final class PartitionActorBackoff<M> {
  private static final Logger LOG = EscapingLogger.of(PartitionActorBackoff.class);
  private static final long MIN_DELAY_NANOS = SECONDS.toNanos(1);
  private static final long MAX_DELAY_NANOS = SECONDS.toNanos(30);

  /** The delay begins at its minimum again if the actor has run for this long. */
  private static final long RESET_AFTER_NANOS = SECONDS.toNanos(60);

  private record Restart(Backoff backoff, long dueNanos) {}

  private record DelayElapsed() {}

  private final String typeName;
  private final Function<TopicPartition, Behavior<M>> createBehavior;
  private final Map<TopicPartition, Restart> restarts = new ConcurrentHashMap<>();
  private volatile Optional<M> stopMessage = Optional.empty();

  public PartitionActorBackoff(
      String typeName, Function<TopicPartition, Behavior<M>> createBehavior) {
    this.typeName = typeName;
    this.createBehavior = createBehavior;
  }

  /** Sets the entity type's own stop message, which a waiting actor must obey during a move. */
  public void setStopMessage(Optional<M> message) {
    stopMessage = message;
  }

  /** Returns the behavior of a partition's actor. While it waits, its messages are unhandled. */
  @SuppressWarnings("unchecked") // Only the waiting behavior gets a message of another type.
  public Behavior<M> create(TopicPartition partition) {
    Behavior<Object> running =
        Behaviors.intercept(
            () -> new FailureInterceptor(partition),
            Behaviors.setup(context -> (Behavior<Object>) createBehavior.apply(partition)));
    Restart restart = restarts.get(partition);
    long delayNanos = restart == null ? 0 : restart.dueNanos() - System.nanoTime();
    if (delayNanos <= 0) {
      return (Behavior<M>) running;
    }
    return (Behavior<M>)
        Behaviors.withTimers(
            timers -> {
              timers.startSingleTimer(new DelayElapsed(), Duration.ofNanos(delayNanos));
              return Behaviors.receive(Object.class)
                  .onMessage(DelayElapsed.class, elapsed -> running)
                  .onAnyMessage(
                      message ->
                          stopMessage.equals(Optional.of(message))
                              ? Behaviors.stopped()
                              : Behaviors.unhandled())
                  .build();
            });
  }

  private void recordFailure(TopicPartition partition, Throwable failure) {
    long nowNanos = System.nanoTime();
    Restart previous = restarts.get(partition);
    Backoff backoff =
        previous == null || nowNanos - previous.dueNanos() >= RESET_AFTER_NANOS
            ? new Backoff(MIN_DELAY_NANOS, MAX_DELAY_NANOS)
            : previous.backoff();
    long delayNanos = backoff.nextDelay();
    restarts.put(partition, new Restart(backoff, nowNanos + delayNanos));
    LOG.error(
        "The actor '{}' of the partition {} has failed, and starts again in {} s",
        typeName,
        partition,
        NANOSECONDS.toSeconds(delayNanos),
        failure);
  }

  private final class FailureInterceptor extends BehaviorInterceptor<Object, Object> {
    private final TopicPartition partition;

    FailureInterceptor(TopicPartition partition) {
      super(Object.class);
      this.partition = partition;
    }

    @Override
    public Behavior<Object> aroundStart(
        TypedActorContext<Object> actor, PreStartTarget<Object> target) {
      return stopOnFailure(() -> target.start(actor));
    }

    @Override
    public Behavior<Object> aroundReceive(
        TypedActorContext<Object> actor, Object message, ReceiveTarget<Object> target) {
      // A handler may return a deferred behavior, whose start can fail too.
      return stopOnFailure(() -> Behavior.start(target.apply(actor, message), actor));
    }

    @Override
    public Behavior<Object> aroundSignal(
        TypedActorContext<Object> actor, Signal signal, SignalTarget<Object> target) {
      return stopOnFailure(() -> Behavior.start(target.apply(actor, signal), actor));
    }

    private Behavior<Object> stopOnFailure(Supplier<Behavior<Object>> step) {
      try {
        return step.get();
      } catch (Throwable failure) {
        if (!NonFatal.apply(failure)) {
          throw failure;
        }
        recordFailure(partition, failure);
        return Behaviors.stopped();
      }
    }
  }
}
