package io.tidemark.entities.internal.handler;

import akka.actor.typed.ActorSystem;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Passes the events of one partition to the handler of an outbox, and retries each event until the
 * handler succeeds, an operator skips the event, or a purge drops the entity's unread events.
 *
 * <p>Dropping a failing event would silently lose a message, so the partition waits, and the
 * cluster's status shows the shell command with which an operator can skip the event. The interface
 * {@link Event} hides whether the event belongs to an entity or a state machine.
 *
 * <p>Invariant: attempts for the same event never overlap. An invocation of the handler that
 * exceeds its time limit is reported as a failure, but is not repeated while it is still running.
 */
public final class EventRetrier {
  private static final Logger LOG = EscapingLogger.of(EventRetrier.class);
  private static final long MIN_BACKOFF_MS = 200;
  private static final long MAX_BACKOFF_MS = 5_000;

  /** What has happened to a failing event since its last attempt. */
  public enum Status {
    PENDING,
    SKIPPED,
    PURGED
  }

  /** The handler's results for an event. A skipped or purged event has none. */
  public record Outcome<R>(List<R> results, boolean isPurged) {}

  /** One stored event, with the operations that depend on where it is stored. */
  public interface Event<R> {
    /** Deserializes the event and invokes the application's handler. */
    CompletionStage<Outcome<R>> handle();

    /** Records in the log that this event fails. Only then can an operator skip it. */
    CompletionStage<?> recordFailure();

    /**
     * Looks up whether the failing event has been skipped or purged, or must be attempted again.
     */
    CompletionStage<Status> readStatus();
  }

  final String name;
  private final ActorSystem<?> system;
  private final SerialHandlerInvoker invoker;
  private final String outboxName;
  private final String topic;
  private final BackgroundFailures failures;
  private volatile boolean isStopped;

  /**
   * Creates a retrier for one partition of the topic from which an outbox reads.
   *
   * @param outboxName the name that operators see, such as {@code outbox/orders}
   */
  public EventRetrier(
      ActorSystem<?> system,
      SerialHandlerInvoker invoker,
      String outboxName,
      String topic,
      int partition) {
    this.name = "%s in %s-%s".formatted(outboxName, topic, partition);
    this.system = system;
    this.invoker = invoker;
    this.outboxName = outboxName;
    this.topic = topic;
    this.failures = BackgroundFailures.get(system);
  }

  /**
   * Passes an event to the handler until the handler succeeds or the event is skipped or purged,
   * and returns the outcome. After a {@link #stop}, the stage may never complete.
   *
   * @param id the entity's persistence ID, or the state machine's ID
   */
  public <R> CompletionStage<Outcome<R>> deliver(String id, long sequenceNr, Event<R> event) {
    Delivery<R> delivery = new Delivery<>(id, sequenceNr, event);
    delivery.attempt();
    return delivery.outcome;
  }

  /** Ends the retries, and removes the failure from the cluster's status. */
  public synchronized void stop() {
    isStopped = true;
    failures.clear(name);
  }

  boolean isStopped() {
    return isStopped || invoker.isStopped();
  }

  private synchronized void reportFailure(String advice, Throwable cause) {
    if (!isStopped) {
      failures.report(name, advice + ". The cause: " + cause);
    }
  }

  /**
   * Returns the text for the cluster's status, which names the failing event and the shell command
   * that skips it.
   */
  private static String describeBlockedEvent(
      String topic, String outboxName, String id, long sequenceNr) {
    return ("event %s of %s holds up this partition. Fix the cause, or run: tidemark skip-event"
            + " --at HOST:PORT%s %s '%s' %1$s")
        .formatted(
            sequenceNr,
            id,
            topic.equals(TopicName.JOURNAL) ? "" : " --topic " + topic,
            outboxName,
            id.replace("'", "'\\''"));
  }

  /** The attempts for one event. Each step starts the next, so the fields need no lock. */
  private final class Delivery<R> {
    private final String id;
    private final long sequenceNr;
    private final Event<R> event;
    private final CompletableFuture<Outcome<R>> outcome = new CompletableFuture<>();
    private long backoffMs;
    private boolean isFailureRecorded;

    /** The previous attempt's invocation if it has exceeded the time limit, and otherwise null. */
    private SerialHandlerInvoker.@Nullable Invocation<Outcome<R>> overdueInvocation;

    Delivery(String id, long sequenceNr, Event<R> event) {
      this.id = id;
      this.sequenceNr = sequenceNr;
      this.event = event;
    }

    /**
     * Invokes the handler. If the previous invocation has exceeded its time limit, this checks that
     * invocation's result again instead.
     */
    void attempt() {
      SerialHandlerInvoker.Invocation<Outcome<R>> invocation = overdueOrNewInvocation();
      // An overdue invocation may have finished in the meantime, and its result then counts.
      CompletableFuture<Outcome<R>> attemptResult =
          invocation.result().isDone() ? invocation.result() : invocation.timeLimitedResult();
      attemptResult.whenCompleteAsync(
          (result, failure) -> {
            if (isStopped()) {
              // The handler may not have run, so the offset must not move past this event.
              return;
            }
            if (failure == null) {
              finish(result);
            } else {
              Throwable cause = FailureCauses.unwrap(failure);
              overdueInvocation = cause instanceof SerialHandlerInvoker.Overdue ? invocation : null;
              handleFailure(cause);
            }
          },
          system.executionContext());
    }

    private SerialHandlerInvoker.Invocation<Outcome<R>> overdueOrNewInvocation() {
      if (overdueInvocation != null) {
        return overdueInvocation;
      }
      return invoker.invoke(this::handleUnlessStopped);
    }

    private CompletionStage<Outcome<R>> handleUnlessStopped() {
      if (isStopped()) {
        return CompletableFuture.failedFuture(new CancellationException());
      }
      return event.handle();
    }

    private void finish(Outcome<R> result) {
      failures.clear(name);
      outcome.complete(result);
    }

    /**
     * Shows a failed attempt in the cluster's status, and schedules a retry with exponential
     * backoff.
     */
    private void handleFailure(Throwable cause) {
      String advice = describeBlockedEvent(topic, outboxName, id, sequenceNr);
      if (backoffMs == 0) {
        LOG.warn("{} fails, and retries: {}", name, advice, cause);
      }
      backoffMs = Math.max(MIN_BACKOFF_MS, Math.min(MAX_BACKOFF_MS, 2 * backoffMs));
      // Record the failure first, or the skip command that the status suggests could be rejected.
      CompletionStage<?> recorded = CompletableFuture.completedFuture(null);
      if (!isFailureRecorded) {
        recorded = event.recordFailure();
      }
      recorded.whenComplete(
          (written, failure) -> {
            isFailureRecorded = failure == null;
            reportFailure(advice, cause);
            system
                .scheduler()
                .scheduleOnce(
                    Duration.ofMillis(backoffMs), () -> retry(cause), system.executionContext());
          });
    }

    /** Attempts the event again, unless it has been skipped or purged during the backoff. */
    private void retry(Throwable cause) {
      if (isStopped()) {
        return;
      }
      event
          .readStatus()
          .thenAccept(this::attemptOrFinish)
          .exceptionally(
              lookupFailure -> {
                handleFailure(cause);
                return null;
              });
    }

    private void attemptOrFinish(Status status) {
      switch (status) {
        case PENDING -> attempt();
        case PURGED -> finish(new Outcome<>(List.of(), /* isPurged= */ true));
        case SKIPPED -> {
          LOG.warn("{} skips event {} of {}, as an operator has requested", name, sequenceNr, id);
          finish(new Outcome<>(List.of(), /* isPurged= */ false));
        }
      }
    }
  }
}
