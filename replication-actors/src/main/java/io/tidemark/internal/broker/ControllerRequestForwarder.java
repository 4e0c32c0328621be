package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ChangeCall;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;
import io.tidemark.internal.retry.InFlightRequests;
import io.tidemark.internal.retry.InFlightRequests.Entry;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards requests, such as a client's topic creation or a leader's ISR change, from a broker to
 * the active controller, so that their senders need not find the controller or handle its
 * failovers. It performs no I/O itself, and returns the messages to send as effects.
 *
 * <p>A request is sent again if no response arrives, if another node becomes the active controller,
 * or after most retriable errors. The controller may therefore receive a request that it has
 * already carried out, and this class relies on the controller to make that harmless. After 30
 * seconds, the sender gets the last error, or a timeout if the outcome is unknown.
 *
 * <p>A change whose sender knows no tickets, such as a Kafka client or the dashboard, gets its
 * {@link ChangeCall} here. That call takes a ticket only while the sender is still waiting.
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
    private final long deadlineNanos;
    private ControllerRequest request;

    /** The call that this broker makes on the sender's behalf, or null if it only forwards. */
    private @Nullable ChangeCall call;

    private BooleanSupplier isSenderWaiting = () -> true;

    /**
     * The response to give at the timeout: the last retriable error, or that the outcome is
     * unknown.
     */
    private ControllerResponse timeoutResponse = TIMED_OUT;

    PendingRequest(long token, ControllerRequest request, long nowNanos) {
      this.token = token;
      this.request = request;
      this.deadlineNanos = nowNanos + TIMEOUT_NANOS;
    }

    /**
     * Returns whether this is a change without a ticket whose sender has given up. The sender may
     * have completed it through another broker, which the controller could not tell.
     */
    boolean isAbandoned(long nowNanos) {
      return call != null
          && !call.hasTicket()
          && (nowNanos >= deadlineNanos || !isSenderWaiting.getAsBoolean());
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
    sendIfRoom(new PendingRequest(token, request, nowNanos), nowNanos, effects);
  }

  /** Makes a call for a sender that knows no tickets, and responds like {@link #forward}. */
  void forwardChange(
      long token,
      ChangeCall call,
      BooleanSupplier isSenderWaiting,
      long nowNanos,
      List<BrokerEffect> effects) {
    PendingRequest forwarded = new PendingRequest(token, call.request(), nowNanos);
    forwarded.call = call;
    forwarded.isSenderWaiting = isSenderWaiting;
    sendIfRoom(forwarded, nowNanos, effects);
  }

  private void sendIfRoom(PendingRequest forwarded, long nowNanos, List<BrokerEffect> effects) {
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
                sendFirstAttempt(
                    new PendingRequest(ISR_BATCH_TOKEN, batch, nowNanos), nowNanos, effects));
  }

  private void sendFirstAttempt(
      PendingRequest forwarded, long nowNanos, List<BrokerEffect> effects) {
    send(pending.add(forwarded, forwarded.deadlineNanos), nowNanos, effects);
  }

  private void send(Entry<PendingRequest> entry, long nowNanos, List<BrokerEffect> effects) {
    long id =
        entry
            .state()
            .beginAttempt(nowNanos + (reachable ? ATTEMPT_TIMEOUT_NANOS : RETRY_BACKOFF_NANOS));
    if (reachable && !entry.value().isAbandoned(nowNanos)) {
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
    // A client must learn of a restore so that it can wait longer, and of an expired ticket so that
    // it can get another.
    boolean isFinal =
        !response.invitesRetry()
            || error == ErrorCode.RESTORING
            || response instanceof ControllerResponse.TicketExpired;
    if (!isFinal) {
      entry.state().retryAt(nowNanos + RETRY_BACKOFF_NANOS);
      // NOT_CONTROLLER leaves the outcome unknown, because that node may have carried out an
      // earlier attempt before it was deposed.
      entry.value().timeoutResponse = error == ErrorCode.NOT_CONTROLLER ? TIMED_OUT : response;
      return;
    }
    PendingRequest forwarded = entry.value();
    if (forwarded.request instanceof ControllerRequest.ConfirmMetadataOffset
        && forwarded.isAbandoned(nowNanos)) {
      // The ticket may be newer than the sender's attempt at another broker, so it stays unused.
      return;
    }
    pending.remove(requestId);
    ChangeCall call = forwarded.call;
    if (call != null && !call.handleResponse(forwarded.request, response)) {
      // The next step gets a new request ID, so that late responses to this step are ignored.
      forwarded.request = call.request();
      sendFirstAttempt(forwarded, nowNanos, effects);
      return;
    }
    respond(forwarded, response, received.metadataOffset(), effects);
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
