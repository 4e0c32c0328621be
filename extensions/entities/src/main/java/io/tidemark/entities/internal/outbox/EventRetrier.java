package io.tidemark.entities.internal.outbox;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.hosting.OutboxPartitions;
import io.tidemark.entities.internal.outbox.OutboxLog.Event;
import io.tidemark.entities.internal.outbox.SerialHandlerInvoker.Invocation;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Turns the events of one partition into an outbox's messages, and retries each event until the
 * application's function succeeds, an operator skips the event, or a purge drops it.
 *
 * <p>Dropping a failing event would silently lose a message, so the partition waits, and the
 * cluster's status shows the shell command with which an operator can skip the event.
 *
 * <p>Invariant: attempts for the same event never overlap. An invocation of the function that
 * exceeds its time limit is reported as a failure, but is not repeated while it is still running.
 */
public final class EventRetrier<M> {
  private static final Logger LOG = EscapingLogger.of(EventRetrier.class);
  private static final long MIN_BACKOFF_MS = 200;
  private static final long MAX_BACKOFF_MS = 5_000;

  private final String name;
  private final ActorSystem<?> system;
  private final SerialHandlerInvoker invoker;
  private final OutboxPartitions outbox;
  private volatile boolean isStopped;

  public EventRetrier(
      ActorSystem<?> system, SerialHandlerInvoker invoker, OutboxPartitions outbox, int partition) {
    this.name = "%s in %s-%s".formatted(outbox.reader(), outbox.topic(), partition);
    this.system = system;
    this.invoker = invoker;
    this.outbox = outbox;
  }

  /**
   * Returns the messages for the events of one atomic write. A purge discards the messages for all
   * of them. After a {@link #stop}, the stage may never complete.
   */
  public CompletionStage<List<M>> convert(List<Event<M>> events) {
    List<M> messages = new ArrayList<>();
    CompletionStage<?> converted = CompletableFuture.completedFuture(null);
    for (Event<M> event : events) {
      converted =
          converted
              .thenCompose(previous -> new Delivery(event).start())
              .thenAccept(outcome -> outcome.ifPresentOrElse(messages::addAll, messages::clear));
    }
    return converted.thenApply(done -> messages);
  }

  /** Ends the retries, and removes the failure from the cluster's status. */
  public synchronized void stop() {
    isStopped = true;
    BackgroundFailures.get(system).clear(name);
  }

  private boolean isStopped() {
    return isStopped || invoker.isStopped();
  }

  private synchronized void showInStatus(String advice, Throwable cause) {
    if (!isStopped) {
      BackgroundFailures.get(system).report(name, advice + ". The cause: " + cause);
    }
  }

  /** The attempts for one event. Each step starts the next, so the fields need no lock. */
  private final class Delivery {
    private final Event<M> event;

    /** The event's messages. A skipped event has an empty list, and a purged event has no list. */
    private final CompletableFuture<Optional<List<M>>> outcome = new CompletableFuture<>();

    private Invocation<Optional<List<M>>> invocation;
    private long backoffMs;

    Delivery(Event<M> event) {
      this.event = event;
      this.invocation = invoke();
    }

    CompletionStage<Optional<List<M>>> start() {
      invocation
          .timeLimitedResult()
          .whenCompleteAsync(this::finishOrRetry, system.executionContext());
      return outcome;
    }

    /** Invokes the application's function, unless the event is purged when its turn comes. */
    private Invocation<Optional<List<M>>> invoke() {
      return invoker.invoke(
          () ->
              ApplicationDispatcher.pool(system)
                  .deliver(event.isPurged().get())
                  .thenApply(
                      isPurged ->
                          isPurged || isStopped()
                              ? Optional.empty()
                              : Optional.of(event.messages().get())));
    }

    private void finishOrRetry(Optional<List<M>> messages, @Nullable Throwable failure) {
      if (isStopped()) {
        // The function may not have run, so the offset must not move past this event.
        return;
      }
      if (failure == null) {
        BackgroundFailures.get(system).clear(name);
        outcome.complete(messages);
        return;
      }
      Throwable cause = FailureCauses.unwrap(failure);
      if (backoffMs == 0) {
        LOG.warn("{} fails, and retries: {}", name, describeBlockedEvent(), cause);
      }
      backoffMs = Math.max(MIN_BACKOFF_MS, Math.min(MAX_BACKOFF_MS, 2 * backoffMs));
      // Store the failure first, or the skip command that the status suggests could be rejected.
      reportFailure()
          .whenComplete(
              (isSkipped, reportFailure) -> {
                showInStatus(describeBlockedEvent(), cause);
                system
                    .scheduler()
                    .scheduleOnce(
                        Duration.ofMillis(backoffMs), this::retry, system.executionContext());
              });
    }

    private CompletionStage<Boolean> reportFailure() {
      return outbox.reportFailure(event.id(), event.sequenceNr(), event.offset());
    }

    private void retry() {
      if (!isStopped()) {
        reportFailure()
            .thenCombine(event.isPurged().get(), this::attemptAgain)
            .thenCompose(attempt -> attempt)
            .whenCompleteAsync(this::finishOrRetry, system.executionContext());
      }
    }

    private CompletionStage<Optional<List<M>>> attemptAgain(boolean isSkipped, boolean isPurged) {
      if (isPurged) {
        return CompletableFuture.completedFuture(Optional.empty());
      } else if (isSkipped) {
        LOG.warn(
            "{} skips event {} of {}, as an operator has requested",
            name,
            event.sequenceNr(),
            event.id());
        return CompletableFuture.completedFuture(Optional.of(List.of()));
      } else if (invocation.result().isCompletedExceptionally()) {
        invocation = invoke();
      }
      // An overdue invocation may have finished in the meantime, and its result then counts.
      return invocation.result().isDone() ? invocation.result() : invocation.timeLimitedResult();
    }

    /** Returns the text for the status, which names the event and the command that skips it. */
    private String describeBlockedEvent() {
      return ("event %s of %s holds up this partition. Fix the cause, or run: tidemark skip-event"
              + " --at HOST:PORT%s %s '%s' %1$s")
          .formatted(
              event.sequenceNr(),
              event.id(),
              outbox.topic().equals(TopicName.JOURNAL) ? "" : " --topic " + outbox.topic(),
              outbox.reader(),
              event.id().replace("'", "'\\''"));
    }
  }
}
