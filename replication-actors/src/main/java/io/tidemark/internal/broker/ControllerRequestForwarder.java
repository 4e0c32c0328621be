package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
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
  private static final long PROPOSALS = -2;

  private static final int MAX_PENDING = 10_000;
  private static final long TIMEOUT_NANOS = SECONDS.toNanos(30);
  private static final long RETRY_NANOS = MILLISECONDS.toNanos(100);
  private static final long ANSWER_NANOS = SECONDS.toNanos(2);

  private static final ControllerResponse UNANSWERED =
      new ControllerResponse.Failed(
          ErrorCode.REQUEST_TIMED_OUT,
          "no controller answered in time; it is unknown whether the request was done");

  private static final class Pending {
    private final long token;
    private final ControllerRequest request;

    /**
     * The response to give at the timeout: the last retriable error, or that the outcome is
     * unknown.
     */
    private ControllerResponse last = UNANSWERED;

    Pending(long token, ControllerRequest request) {
      this.token = token;
      this.request = request;
    }
  }

  private final InFlightRequests<Pending> pending;
  private final IsrProposalBatcher proposals = new IsrProposalBatcher();
  private boolean reachable;

  ControllerRequestForwarder(RequestIdGenerator ids) {
    // The extra slot is reserved for the batch of ISR proposals, so that other requests cannot
    // crowd it out.
    this.pending = new InFlightRequests<>(ids, MAX_PENDING + 1);
  }

  /** Sends a request to the controller, or rejects it if too many are pending. ISR changes are sent in batches. The response is returned as an effect with the same token. */
  void ask(long token, ControllerRequest request, long now, List<BrokerEffect> out) {
    if (request instanceof ControllerRequest.AlterPartition proposal) {
      proposals.add(token, proposal, out);
      sendProposals(now, out);
      return;
    }
    Pending asked = new Pending(token, request);
    if (pending.size() >= MAX_PENDING) {
      answer(
          asked,
          new ControllerResponse.Failed(
              ErrorCode.REQUEST_TIMED_OUT,
              MAX_PENDING + " requests are already waiting for the controller; try again later"),
          out);
      return;
    }
    start(asked, now, out);
  }

  private void sendProposals(long now, List<BrokerEffect> out) {
    proposals.nextBatch().ifPresent(batch -> start(new Pending(PROPOSALS, batch), now, out));
  }

  private void start(Pending asked, long now, List<BrokerEffect> out) {
    send(pending.add(asked, now + TIMEOUT_NANOS), now, out);
  }

  private void send(Entry<Pending> call, long now, List<BrokerEffect> out) {
    long id = call.state().send(now + (reachable ? ANSWER_NANOS : RETRY_NANOS));
    if (reachable) {
      out.add(new BrokerEffect.AskController(id, call.value().request));
    }
  }

  /** Passes the controller's response to the request's sender, or schedules a retry after a retriable error. */
  void answered(long requestId, ControllerResponse response, long now, List<BrokerEffect> out) {
    Entry<Pending> call = pending.get(requestId);
    if (call == null) {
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
      call.state().retryAt(now + RETRY_NANOS);
      // NOT_CONTROLLER leaves the outcome unknown, because that node may have carried out an
      // earlier attempt before it was deposed.
      call.value().last = error == ErrorCode.NOT_CONTROLLER ? UNANSWERED : response;
      return;
    }
    pending.remove(requestId);
    answer(call.value(), response, out);
    sendProposals(now, out);
  }

  boolean isReachable() {
    return reachable;
  }

  boolean isIdle() {
    return pending.isEmpty();
  }

  /** Sends all waiting requests to the new controller. */
  void controllerMoved(boolean isReachable, long now, List<BrokerEffect> out) {
    reachable = isReachable;
    if (reachable) {
      pending.forEach(call -> send(call, now, out));
    }
  }

  /** Resends the requests that are due for a retry, and fails those that have timed out. */
  void timePassed(long now, List<BrokerEffect> out) {
    pending.timePassed(now, call -> send(call, now, out), it -> answer(it, it.last, out));
    sendProposals(now, out);
  }

  private void answer(Pending asked, ControllerResponse response, List<BrokerEffect> out) {
    if (asked.token == PROPOSALS) {
      proposals.answered(response, out);
    } else if (asked.token != NO_TOKEN) {
      out.add(new BrokerEffect.Answer(asked.token, response));
    }
  }
}
