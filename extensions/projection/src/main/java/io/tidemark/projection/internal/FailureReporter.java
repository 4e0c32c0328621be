package io.tidemark.projection.internal;

import akka.persistence.query.DurableStateChange;
import akka.projection.HandlerRecoveryStrategy;
import akka.projection.ProjectionId;
import akka.projection.StatusObserver;
import akka.projection.internal.FlowHandlerStrategy;
import akka.projection.internal.GroupedHandlerStrategy;
import akka.projection.internal.HandlerStrategy;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.projection.ProjectionStore;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Shows the event at which a projection's instance fails in the cluster's status, and passes all
 * notifications on to the application's own observer. This class is thread-safe.
 *
 * <p>Akka only logs a failure and restarts the projection, so a read model could stand still for
 * days without anybody noticing.
 */
final class FailureReporter<E> extends StatusObserver<E> {
  private static final int MAX_UNFINISHED = 1_000;

  private final StatusObserver<E> observer;
  private final BackgroundFailures failures;
  private final String work;
  private final Function<E, ?> offsetOf;
  private final HandlerStrategy handler;

  /**
   * The oldest envelopes that have entered a flow and have not left it. Akka does not say at which
   * envelope a flow has failed.
   */
  private final List<E> unfinished = new ArrayList<>();

  /** What the status says at present, or null if the instance is not failing. */
  private @Nullable String reason;

  /** The last exception of the handler, whose report names the event. */
  private @Nullable Throwable handlerFailure;

  private boolean isRestarting;
  private boolean isClosed;

  FailureReporter(
      StatusObserver<E> observer,
      BackgroundFailures failures,
      ProjectionRecordId.Instance id,
      Function<E, ?> offsetOf,
      HandlerStrategy handler) {
    this.observer = observer;
    this.failures = failures;
    this.work = id.describe();
    this.offsetOf = offsetOf;
    this.handler = handler;
  }

  /** Removes the failure from the status for good, because the instance is stopping. */
  synchronized void close() {
    clear();
    isClosed = true;
  }

  @Override
  public void started(ProjectionId projectionId) {
    synchronized (this) {
      isRestarting = false;
      unfinished.clear();
      if (reason != null) {
        // If the cause has gone, there may be no event whose success would clear the report.
        failures.reportBriefly(work, reason);
      }
    }
    observer.started(projectionId);
  }

  @Override
  public void error(
      ProjectionId projectionId, E envelope, Throwable cause, HandlerRecoveryStrategy strategy) {
    Throwable failure = FailureCauses.cause(cause);
    String event = describe(envelope);
    if (handler instanceof GroupedHandlerStrategy<?>) {
      event = "the group that begins with " + event;
    }
    synchronized (this) {
      handlerFailure = failure;
      report("the handler fails at %s with %s".formatted(event, failure));
    }
    observer.error(projectionId, envelope, cause, strategy);
  }

  @Override
  public void failed(ProjectionId projectionId, Throwable cause) {
    Throwable failure = FailureCauses.cause(cause);
    synchronized (this) {
      isRestarting = true;
      boolean isReported = reason != null && failure.equals(handlerFailure);
      // Being deposed is a normal part of a rolling deployment.
      if (!isReported && !ProjectionStore.isConflict(failure)) {
        report(withPlaceInFlow(failure));
      }
    }
    observer.failed(projectionId, cause);
  }

  /** Describes a failure of the stream. If the handler is a flow, the text names the oldest envelope that the flow had not finished. */
  private String withPlaceInFlow(Throwable failure) {
    if (unfinished.isEmpty()) {
      return failure.toString();
    }
    return "the flow fails at or after %s with %s".formatted(describe(unfinished.get(0)), failure);
  }

  private synchronized void entered(E envelope) {
    if (handler instanceof FlowHandlerStrategy<?> && unfinished.size() < MAX_UNFINISHED) {
      unfinished.add(envelope);
    }
  }

  /** Forgets an envelope that has left the handler's flow, and all older envelopes. A flow keeps the order, so it must have filtered those out. */
  private synchronized void finished(E envelope) {
    int index = unfinished.indexOf(envelope);
    unfinished.subList(0, index < 0 ? unfinished.size() : index + 1).clear();
  }

  @Override
  public void beforeProcess(ProjectionId projectionId, E envelope) {
    entered(envelope);
    observer.beforeProcess(projectionId, envelope);
  }

  @Override
  public void afterProcess(ProjectionId projectionId, E envelope) {
    finished(envelope);
    progressed(/* hasHandlerSucceeded= */ true);
    observer.afterProcess(projectionId, envelope);
  }

  @Override
  public void offsetProgress(ProjectionId projectionId, E envelope) {
    progressed(/* hasHandlerSucceeded= */ false);
    observer.offsetProgress(projectionId, envelope);
  }

  @Override
  public void stopped(ProjectionId projectionId) {
    observer.stopped(projectionId);
  }

  /** Removes the failure from the cluster's status if the handler has succeeded again. If only the offset has advanced, the failure stays for a short time. */
  private synchronized void progressed(boolean hasHandlerSucceeded) {
    if (isRestarting || reason == null) {
      return;
    }
    if (hasHandlerSucceeded) {
      clear();
    } else {
      // Either the failing event was skipped, or an earlier offset was saved while it is retried.
      // In the second case, the next attempt renews the report.
      failures.reportBriefly(work, reason);
    }
  }

  private void report(String newReason) {
    if (!isClosed) {
      reason = newReason;
      failures.report(work, newReason);
    }
  }

  private void clear() {
    if (reason != null) {
      reason = null;
      failures.clear(work);
    }
  }

  /** Identifies an element without quoting the application's event. */
  private String describe(E envelope) {
    if (envelope instanceof ConsumerRecord<?, ?> record) {
      return "offset %s of %s-%s".formatted(record.offset(), record.topic(), record.partition());
    }
    if (envelope instanceof DurableStateChange<?> change) {
      return "the state of " + change.persistenceId();
    }
    try {
      // Akka has three unrelated envelopes for events, one of them in an optional module.
      Class<?> type = envelope.getClass();
      return "event %s of %s"
          .formatted(
              type.getMethod("sequenceNr").invoke(envelope),
              type.getMethod("persistenceId").invoke(envelope));
    } catch (ReflectiveOperationException notAnEvent) {
      return "offset " + offsetOf.apply(envelope);
    }
  }
}
