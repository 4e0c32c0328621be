package io.tidemark.internal.kafka;

import io.tidemark.internal.broker.access.BrokerApi;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Responds to an admin request with REQUEST_TIMED_OUT when the timeout in that request has passed.
 * Without a controller, the client would otherwise get no response for 30 seconds. A timeout of 0
 * or less sets no limit, because some clients send 0 by default and still expect the result.
 *
 * <p>Invariant: the client gets one response. This class is thread-safe.
 */
final class AdminRequestTimeout {
  private final AtomicBoolean isPending = new AtomicBoolean(true);
  private final Consumer<AbstractResponse> respond;
  private volatile boolean hasExpired;
  private volatile Runnable cancelTimer = () -> {};

  private AdminRequestTimeout(Consumer<AbstractResponse> respond) {
    this.respond = respond;
  }

  /** Starts the timer of a request, if the request has a timeout. */
  static AdminRequestTimeout start(
      AbstractRequest request, BrokerApi broker, Consumer<AbstractResponse> respond) {
    var timeout = new AdminRequestTimeout(respond);
    int timeoutMs = timeoutMsOf(request);
    if (timeoutMs > 0) {
      timeout.cancelTimer =
          broker.schedule(Duration.ofMillis(timeoutMs), () -> timeout.expire(request, timeoutMs));
    }
    return timeout;
  }

  private void expire(AbstractRequest request, int timeoutMs) {
    hasExpired = true;
    respond(
        request.getErrorResponse(
            new TimeoutException(
                "there is no result after the request's timeout of %s ms; it may still take effect"
                    .formatted(timeoutMs))));
  }

  private static int timeoutMsOf(AbstractRequest request) {
    return switch (request.data()) {
      case CreateTopicsRequestData data -> data.timeoutMs();
      case DeleteTopicsRequestData data -> data.timeoutMs();
      case CreatePartitionsRequestData data -> data.timeoutMs();
      case DeleteRecordsRequestData data -> data.timeoutMs();
      case ElectLeadersRequestData data -> data.timeoutMs();
      case AlterPartitionReassignmentsRequestData data -> data.timeoutMs();
      case ListPartitionReassignmentsRequestData data -> data.timeoutMs();
      case AddRaftVoterRequestData data -> data.timeoutMs();
      default -> 0;
    };
  }

  /**
   * Returns whether the request has timed out. The client may then repeat its change elsewhere, so
   * no further step of this request may begin.
   */
  boolean hasExpired() {
    return hasExpired;
  }

  /** Passes on the handler's response, unless the request has timed out. */
  void respond(AbstractResponse response) {
    if (isPending.compareAndSet(true, false)) {
      cancelTimer.run();
      respond.accept(response);
    }
  }
}
