package io.tidemark.projection.internal;

import static io.tidemark.entities.internal.outbox.SerialHandlerInvoker.HANDLER_TIME_LIMIT;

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
import io.tidemark.internal.text.EscapingLogger;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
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
  private final Function<E, ?> offsetOf;
  private final HandlerStrategy handlerStrategy;

  /**
   * The oldest envelopes that have entered a flow and have not left it. Akka does not say at which
   * envelope a flow has failed.
   */
  private final List<E> envelopesInFlow = new ArrayList<>();

  /** What the status says at present, or null if the instance is not failing. */
  private @Nullable String reportedReason;

  /** The last exception of the handler, whose report names the event. */
  private @Nullable Throwable handlerFailure;

  private int depositions;
  private boolean isRestarting;
  private boolean isClosed;

  FailureReporter(
      StatusObserver<E> observer,
      BackgroundFailures failures,
      ProjectionRecordId.Instance id,
      Function<E, ?> offsetOf,
      HandlerStrategy handlerStrategy) {
    this.observer = observer;
    this.failures = failures;
    this.instanceName = id.describe();
    this.offsetOf = offsetOf;
    this.handlerStrategy = handlerStrategy;
  }

  /** Removes the failure from the status for good, because the instance has stopped. */
  synchronized void close() {
    clearFailure();
    isClosed = true;
  }

  /** Reports that the handler has exceeded its time limit. Its next success clears the report. */
  synchronized void reportStall(E envelope) {
    E oldest = envelopesInFlow.isEmpty() ? envelope : envelopesInFlow.get(0);
    warnOfStall(stallReason(describeInput(oldest)));
  }

  synchronized void reportStalledStart() {
    warnOfStall(STALLED_START);
  }

  /** Withdraws that report, because there may be no event whose success would clear it. */
  synchronized void clearStalledStart() {
    if (STALLED_START.equals(reportedReason)) {
      clearFailure();
    }
  }

  private static String stallReason(String work) {
    return "the handler has not completed %s for more than %s s, and all later events wait for it"
        .formatted(work, HANDLER_TIME_LIMIT.toSeconds());
  }

  private void warnOfStall(String reason) {
    if (!reason.equals(reportedReason)) {
      LOG.warn("{} is stalled: {}. Give the handler's requests a timeout", instanceName, reason);
    }
    reportFailure(reason);
  }

  @Override
  public void started(ProjectionId projectionId) {
    synchronized (this) {
      isRestarting = false;
      envelopesInFlow.clear();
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
      reportFailure("the handler fails at %s with %s".formatted(describeInput(envelope), failure));
    }
    observer.error(projectionId, envelope, cause, strategy);
  }

  @Override
  public void failed(ProjectionId projectionId, Throwable cause) {
    Throwable failure = FailureCauses.unwrap(cause);
    synchronized (this) {
      isRestarting = true;
      boolean isReported = reportedReason != null && failure.equals(handlerFailure);
      // Being deposed is a normal part of a failover. If it keeps happening, two projections may
      // have the same ID.
      boolean isNormal = ProjectionStore.isConflict(failure) && ++depositions <= 2;
      if (!isReported && !isNormal) {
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
    if (envelopesInFlow.isEmpty()) {
      return failure.toString();
    }
    return "the flow fails at or after %s with %s"
        .formatted(describe(envelopesInFlow.get(0)), failure);
  }

  private synchronized void recordEnteredFlow(E envelope) {
    if (handlerStrategy instanceof FlowHandlerStrategy<?>
        && envelopesInFlow.size() < MAX_TRACKED_ENVELOPES) {
      envelopesInFlow.add(envelope);
    }
  }

  /**
   * Forgets an envelope that has left the handler's flow, and all older envelopes. A flow keeps the
   * order, so it must have filtered those out.
   */
  private synchronized void recordLeftFlow(E envelope) {
    int index = envelopesInFlow.indexOf(envelope);
    envelopesInFlow.subList(0, index < 0 ? envelopesInFlow.size() : index + 1).clear();
  }

  @Override
  public void beforeProcess(ProjectionId projectionId, E envelope) {
    recordEnteredFlow(envelope);
    observer.beforeProcess(projectionId, envelope);
  }

  @Override
  public void afterProcess(ProjectionId projectionId, E envelope) {
    recordLeftFlow(envelope);
    handleProgress(/* hasHandlerSucceeded= */ true);
    observer.afterProcess(projectionId, envelope);
  }

  @Override
  public void offsetProgress(ProjectionId projectionId, E envelope) {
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
    boolean isGroup = handlerStrategy instanceof GroupedHandlerStrategy<?>;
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
      return "offset " + offsetOf.apply(envelope);
    }
  }
}
