package io.tidemark.projection.internal;

import static io.tidemark.entities.internal.outbox.SerialHandlerInvoker.HANDLER_TIME_LIMIT;

import akka.persistence.query.DurableStateChange;
import akka.projection.HandlerRecoveryStrategy;
import akka.projection.ProjectionId;
import akka.projection.StatusObserver;
import akka.projection.internal.AtMostOnce;
import akka.projection.internal.FlowHandlerStrategy;
import akka.projection.internal.GroupedHandlerStrategy;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Shows the event at which a projection's instance fails or is stuck in the cluster's status, and
 * passes all notifications on to the application's own observer. This class is thread-safe.
 *
 * <p>Akka only logs a failure and restarts the projection, so a read model could stand still for
 * days without anybody noticing.
 */
final class FailureReporter<E> extends StatusObserver<E> {
  private static final Logger LOG = EscapingLogger.of(FailureReporter.class);
  private static final int MAX_TRACKED_ENVELOPES = 1_000;
  private static final String STALLED_START = stallReason("its start()");

  private final StatusObserver<E> observer;
  private final BackgroundFailures failures;
  private final String instanceName;
  private final ProjectionParts<?, E> projection;

  /**
   * The envelopes that the source has emitted and the handler has not finished, or the oldest of
   * them and the newest. Akka does not say at which envelope a handler is stuck or a flow has
   * failed.
   */
  private final List<E> pending = new ArrayList<>();

  /** What the status says at present, or null if the instance is not failing. */
  private @Nullable String reportedReason;

  /** The last exception of the handler, whose report names the event. */
  private @Nullable Throwable handlerFailure;

  /** The envelope at which the handler has failed, until the handler next succeeds. */
  private @Nullable E failedEnvelope;

  private boolean isStarting;
  private boolean hasProgressed;
  private boolean isRestarting;
  private boolean isClosed;

  FailureReporter(
      ProjectionParts<?, E> projection, BackgroundFailures failures, String instanceName) {
    this.observer = projection.statusObserver();
    this.failures = failures;
    this.instanceName = instanceName;
    this.projection = projection;
  }

  /** Removes the failure from the status for good, because the instance has stopped. */
  synchronized void close() {
    clearFailure();
    isClosed = true;
  }

  /** Returns whether the handler has failed since its last success. */
  synchronized boolean hasFailed() {
    return failedEnvelope != null;
  }

  /** Returns whether the handler has finished or failed at an envelope since the previous call. */
  synchronized boolean takeProgress() {
    boolean result = hasProgressed;
    hasProgressed = false;
    return result;
  }

  /** Returns whether the handler is starting, or has not finished an envelope. */
  synchronized boolean isBusy() {
    return isStarting || !pending.isEmpty();
  }

  /** Records whether the handler's {@code start} is running. */
  synchronized void setStarting(boolean starting) {
    isStarting = starting;
    // There may be no event whose success would clear this report.
    if (!starting && STALLED_START.equals(reportedReason)) {
      clearFailure();
    }
  }

  /** Reports that the handler has exceeded its time limit. Its next success clears the report. */
  synchronized void reportStall() {
    if (pending.isEmpty()) {
      warnOfStall(isStarting ? STALLED_START : stallReason("the events in its source provider"));
    } else if (reportedReason != null && pending.get(0).equals(failedEnvelope)) {
      // The handler is waiting for a retry, and its failure says more than its stall.
      reportFailure(reportedReason);
    } else {
      warnOfStall(stallReason(describeInput(pending.get(0))));
    }
  }

  private static String stallReason(String work) {
    return "the handler has not completed %s for more than %s s, and all later events wait for it"
        .formatted(work, HANDLER_TIME_LIMIT.toSeconds());
  }

  private void warnOfStall(String reason) {
    if (!reason.equals(reportedReason)) {
      LOG.warn(
          "{} is stalled: {}. Give the handler's requests a timeout. If a flow or a source provider"
              + " filters events out, pass them on instead, so that their offsets are saved",
          instanceName,
          reason);
    }
    reportFailure(reason);
  }

  @Override
  public void started(ProjectionId projectionId) {
    synchronized (this) {
      isRestarting = false;
      failedEnvelope = null;
      pending.clear();
      if (reportedReason != null) {
        // If the cause has gone, there may be no event whose success would clear the report.
        failures.reportBriefly(instanceName, reportedReason);
      }
    }
    observer.started(projectionId);
  }

  @Override
  public void error(
      ProjectionId projectionId, E envelope, Throwable cause, HandlerRecoveryStrategy strategy) {
    Throwable failure = FailureCauses.unwrap(cause);
    synchronized (this) {
      handlerFailure = failure;
      failedEnvelope = envelope;
      hasProgressed = true;
      if (isAtMostOnce()) {
        recordFinished(envelope);
      }
      reportFailure("the handler fails at %s with %s".formatted(describeInput(envelope), failure));
    }
    observer.error(projectionId, envelope, cause, strategy);
  }

  @Override
  public void failed(ProjectionId projectionId, Throwable cause) {
    Throwable failure = FailureCauses.unwrap(cause);
    synchronized (this) {
      isRestarting = true;
      if (reportedReason == null || !failure.equals(handlerFailure)) {
        reportFailure(describeStreamFailure(failure));
      }
    }
    observer.failed(projectionId, cause);
  }

  /**
   * Describes a failure of the stream. If the handler is a flow, the text names the oldest envelope
   * that the flow had not finished.
   */
  private String describeStreamFailure(Throwable failure) {
    if (pending.isEmpty() || !(projection.handlerStrategy() instanceof FlowHandlerStrategy<?>)) {
      return failure.toString();
    }
    return "the flow fails at or after %s with %s".formatted(describe(pending.get(0)), failure);
  }

  private synchronized void recordPending(E envelope) {
    if (pending.size() == MAX_TRACKED_ENVELOPES) {
      pending.remove(MAX_TRACKED_ENVELOPES - 1);
    }
    pending.add(envelope);
  }

  /**
   * Forgets an envelope and all older ones, which the handler must have skipped or filtered out.
   */
  private synchronized void recordFinished(E envelope) {
    hasProgressed = true;
    pending.subList(0, pending.indexOf(envelope) + 1).clear();
  }

  private boolean isAtMostOnce() {
    return projection.offsetStrategy() instanceof AtMostOnce;
  }

  @Override
  public void beforeProcess(ProjectionId projectionId, E envelope) {
    recordPending(envelope);
    observer.beforeProcess(projectionId, envelope);
  }

  @Override
  public void afterProcess(ProjectionId projectionId, E envelope) {
    recordFinished(envelope);
    handleProgress(/* hasHandlerSucceeded= */ true);
    observer.afterProcess(projectionId, envelope);
  }

  @Override
  public void offsetProgress(ProjectionId projectionId, E envelope) {
    // With atMostOnce, the offset is saved before the handler is called.
    if (!isAtMostOnce()) {
      recordFinished(envelope);
    }
    handleProgress(/* hasHandlerSucceeded= */ false);
    observer.offsetProgress(projectionId, envelope);
  }

  @Override
  public void stopped(ProjectionId projectionId) {
    observer.stopped(projectionId);
  }

  /**
   * Removes the failure from the cluster's status if the handler has succeeded again. If only the
   * offset has advanced, the failure stays for a short time.
   */
  private synchronized void handleProgress(boolean hasHandlerSucceeded) {
    failedEnvelope = hasHandlerSucceeded ? null : failedEnvelope;
    if (isRestarting || reportedReason == null) {
      return;
    }
    if (hasHandlerSucceeded) {
      clearFailure();
    } else {
      // Either the failing event was skipped, or an earlier offset was saved while it is retried.
      // In the second case, the next attempt renews the report.
      failures.reportBriefly(instanceName, reportedReason);
    }
  }

  private void reportFailure(String newReason) {
    if (!isClosed) {
      reportedReason = newReason;
      failures.report(instanceName, newReason);
    }
  }

  private void clearFailure() {
    if (reportedReason != null) {
      reportedReason = null;
      failures.clear(instanceName);
    }
  }

  private String describeInput(E firstEnvelope) {
    boolean isGroup = projection.handlerStrategy() instanceof GroupedHandlerStrategy<?>;
    return (isGroup ? "the group that begins with " : "") + describe(firstEnvelope);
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
      return "offset " + projection.provider().extractOffset(envelope);
    }
  }
}
