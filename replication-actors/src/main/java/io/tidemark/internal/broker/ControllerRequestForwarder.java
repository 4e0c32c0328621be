package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;
import io.tidemark.internal.retry.InFlightRequests;
import io.tidemark.internal.retry.InFlightRequests.Entry;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.List;

/**
 * Forwards requests, such as a client's topic creation or a leader's ISR change, from a broker to
 * the active controller, so that their senders need not find the controller or handle its
 * failovers. It performs no I/O itself, and returns the messages to send as effects.
 *
 * <p>A request is sent again if no response arrives, if another node becomes the active controller,
 * or after most retriable errors. The controller may therefore receive a request that it has
 * already carried out, and this class relies on the controller to make that harmless. After 30
 * seconds, the sender gets the last error, or a timeout if the outcome is unknown.
 */
final class ControllerRequestForwarder {
  /** The token of a request whose response nobody needs. */
  static final long NO_TOKEN = -1;

  /** The token of the batch of ISR changes from {@link IsrProposalBatcher}. */
  private static final long ISR_BATCH_TOKEN = -2;

  private static final int MAX_PENDING = 10_000;
  private static final long TIMEOUT_NANOS = SECONDS.toNanos(30);
  private static final long RETRY_BACKOFF_NANOS = MILLISECONDS.toNanos(100);
  private static final long ATTEMPT_TIMEOUT_NANOS = SECONDS.toNanos(2);

  private static final ControllerResponse TIMED_OUT =
      new ControllerResponse.Failed(
          ErrorCode.REQUEST_TIMED_OUT,
          "no controller answered in time; it is unknown whether the request was done");

  private static final class PendingRequest {
    private final long token;
    private final ControllerRequest request;

    /**
     * The response to give at the timeout: the last retriable error, or that the outcome is
     * unknown.
     */
    private ControllerResponse timeoutResponse = TIMED_OUT;

    PendingRequest(long token, ControllerRequest request) {
      this.token = token;
      this.request = request;
    }
  }

  private final InFlightRequests<PendingRequest> pending;
  private final IsrProposalBatcher proposals = new IsrProposalBatcher();
  private boolean reachable;

  ControllerRequestForwarder(RequestIdGenerator requestIds) {
    // The extra slot is reserved for the batch of ISR proposals, so that other requests cannot
    // crowd it out.
    this.pending = new InFlightRequests<>(requestIds, MAX_PENDING + 1);
  }

  /**
   * Sends a request to the controller, or rejects it if too many are pending. ISR changes are sent
   * in batches. The response is returned as an effect with the same token.
   */
  void forward(long token, ControllerRequest request, long nowNanos, List<BrokerEffect> effects) {
    if (request instanceof ControllerRequest.AlterPartition proposal) {
      proposals.add(token, proposal, effects);
      sendProposals(nowNanos, effects);
      return;
    }
    PendingRequest forwarded = new PendingRequest(token, request);
    if (pending.size() >= MAX_PENDING) {
      respond(
          forwarded,
          new ControllerResponse.Failed(
              ErrorCode.REQUEST_TIMED_OUT,
              MAX_PENDING + " requests are already waiting for the controller; try again later"),
          MetadataOffsets.NONE,
          effects);
      return;
    }
    sendFirstAttempt(forwarded, nowNanos, effects);
  }

  private void sendProposals(long nowNanos, List<BrokerEffect> effects) {
    proposals
        .nextBatch()
        .ifPresent(
            batch ->
                sendFirstAttempt(new PendingRequest(ISR_BATCH_TOKEN, batch), nowNanos, effects));
  }

  private void sendFirstAttempt(
      PendingRequest forwarded, long nowNanos, List<BrokerEffect> effects) {
    send(pending.add(forwarded, nowNanos + TIMEOUT_NANOS), nowNanos, effects);
  }

  private void send(Entry<PendingRequest> entry, long nowNanos, List<BrokerEffect> effects) {
    long id =
        entry
            .state()
            .beginAttempt(nowNanos + (reachable ? ATTEMPT_TIMEOUT_NANOS : RETRY_BACKOFF_NANOS));
    if (reachable) {
      effects.add(new BrokerEffect.SendToController(id, entry.value().request));
    }
  }

  /**
   * Passes the controller's response to the request's sender, or schedules a retry after a
   * retriable error.
   */
  void handleResponse(
      BrokerInput.ControllerResponded received, long nowNanos, List<BrokerEffect> effects) {
    long requestId = received.requestId();
    ControllerResponse response = received.response();
    Entry<PendingRequest> entry = pending.get(requestId);
    if (entry == null) {
      return;
    }
    ErrorCode error = response.error();
    // Two retriable errors are passed on at once. A topic that the controller does not know will
    // not appear by retrying, and a client must learn of a restore so that it can wait longer.
    boolean isFinal =
        !error.isRetriable()
            || error == ErrorCode.RESTORING
            || error == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (!isFinal) {
      entry.state().retryAt(nowNanos + RETRY_BACKOFF_NANOS);
      // NOT_CONTROLLER leaves the outcome unknown, because that node may have carried out an
      // earlier attempt before it was deposed.
      entry.value().timeoutResponse = error == ErrorCode.NOT_CONTROLLER ? TIMED_OUT : response;
      return;
    }
    pending.remove(requestId);
    respond(entry.value(), response, received.metadataOffset(), effects);
    sendProposals(nowNanos, effects);
  }

  boolean isControllerReachable() {
    return reachable;
  }

  boolean isIdle() {
    return pending.isEmpty();
  }

  /** Sends all waiting requests to the new controller. */
  void handleControllerChange(boolean isReachable, long nowNanos, List<BrokerEffect> effects) {
    reachable = isReachable;
    if (reachable) {
      pending.forEach(entry -> send(entry, nowNanos, effects));
    }
  }

  /** Resends the requests that are due for a retry, and fails those that have timed out. */
  void handleTimePassed(long nowNanos, List<BrokerEffect> effects) {
    pending.retryOrExpire(
        nowNanos,
        entry -> send(entry, nowNanos, effects),
        it -> respond(it, it.timeoutResponse, MetadataOffsets.NONE, effects));
    sendProposals(nowNanos, effects);
  }

  private void respond(
      PendingRequest forwarded,
      ControllerResponse response,
      long metadataOffset,
      List<BrokerEffect> effects) {
    if (forwarded.token == ISR_BATCH_TOKEN) {
      proposals.handleResponse(response, effects);
    } else if (forwarded.token != NO_TOKEN) {
      effects.add(new BrokerEffect.Respond(forwarded.token, response, metadataOffset));
    }
  }
}
