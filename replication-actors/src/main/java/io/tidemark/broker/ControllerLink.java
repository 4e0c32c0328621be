package io.tidemark.broker;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerResponse;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Forwards requests to the active controller. It repeats a request when the controller has changed,
 * is not active or cannot handle it yet, until a timeout. The controller accepts repeated requests.
 * A pure core.
 */
final class ControllerLink {
  /** Marks a request whose answer is not needed. */
  static final long NO_TOKEN = -1;

  /** Marks the batch of {@link IsrProposals}. */
  private static final long PROPOSALS = -2;

  private static final int MAX_PENDING = 10_000;
  private static final long TIMEOUT_NANOS = 30_000_000_000L;
  private static final long RETRY_NANOS = 100_000_000;
  private static final long ANSWER_NANOS = 2_000_000_000;

  private static final ControllerResponse UNANSWERED =
      new ControllerResponse.Failed(
          ErrorCode.REQUEST_TIMED_OUT,
          "no controller answered in time; it is unknown whether the request was done");

  private static final class Pending {
    private final long token;
    private final ControllerRequest request;
    private final long expiresAt;
    private long sendAt;

    /** The last answer that may still change after a retry; null before the first one. */
    private ControllerResponse last;

    Pending(long token, ControllerRequest request, long now) {
      this.token = token;
      this.request = request;
      this.expiresAt = now + TIMEOUT_NANOS;
      this.sendAt = now;
    }
  }

  private final LongSupplier ids;
  private final Map<Long, Pending> pending = new LinkedHashMap<>();
  private final IsrProposals proposals = new IsrProposals();
  private boolean reachable;

  /**
   * @param ids creates a new ID for each request
   */
  ControllerLink(LongSupplier ids) {
    this.ids = ids;
  }

  void ask(long token, ControllerRequest request, long now, List<BrokerEffect> out) {
    if (request instanceof ControllerRequest.AlterPartition proposal) {
      proposals.add(token, proposal, out);
      sendProposals(now, out);
      return;
    }
    Pending asked = new Pending(token, request, now);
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
    proposals.nextBatch().ifPresent(batch -> start(new Pending(PROPOSALS, batch, now), now, out));
  }

  private void start(Pending asked, long now, List<BrokerEffect> out) {
    long id = ids.getAsLong();
    pending.put(id, asked);
    send(id, asked, now, out);
  }

  private void send(long id, Pending asked, long now, List<BrokerEffect> out) {
    if (reachable) {
      out.add(new BrokerEffect.AskController(id, asked.request));
    }

    asked.sendAt = now + (reachable ? ANSWER_NANOS : RETRY_NANOS);
  }

  void answered(long requestId, ControllerResponse response, long now, List<BrokerEffect> out) {
    Pending asked = pending.get(requestId);
    if (asked == null) {
      return;
    }
    ErrorCode error = response.error();
    // The controller knows every topic, so a topic that is unknown there will not appear soon.
    boolean isFinal = !error.isRetriable() || error == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (!isFinal) {
      asked.sendAt = now + RETRY_NANOS;
      asked.last = response;
      return;
    }
    pending.remove(requestId);
    answer(asked, response, out);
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
      pending.forEach((id, asked) -> send(id, asked, now, out));
    }
  }

  void timePassed(long now, List<BrokerEffect> out) {
    for (Iterator<Map.Entry<Long, Pending>> all = pending.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<Long, Pending> entry = all.next();
      Pending asked = entry.getValue();
      if (now >= asked.expiresAt) {
        all.remove();
        answer(asked, asked.last != null ? asked.last : UNANSWERED, out);
      } else if (now >= asked.sendAt) {
        send(entry.getKey(), asked, now, out);
      }
    }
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
