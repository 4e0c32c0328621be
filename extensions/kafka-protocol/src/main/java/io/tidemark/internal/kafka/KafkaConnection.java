package io.tidemark.internal.kafka;

import io.tidemark.internal.kafka.common.RequestExchange;
import io.tidemark.internal.security.ClientMemoryLimiter;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.security.ConnectionLimits;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Holds the state of one Kafka client's connection: its authenticated user, its quota and its
 * requests in flight. Only the thread of {@link KafkaConnectionLoop} uses it.
 *
 * <p>Requests can complete in any order, but Kafka's protocol requires responses in request order.
 * This class therefore queues the requests and only ever hands out the oldest one. It also reports
 * how many bytes are buffered for the client, so that {@link ClientMemoryLimiter} can disconnect a
 * client that holds too much memory.
 */
final class KafkaConnection implements ClientMemoryLimiter.Connection {
  /**
   * The maximum number of requests in flight, which is more than clients normally send at once.
   * Further requests stay unread in the socket.
   */
  private static final int MAX_IN_FLIGHT = 8;

  /** A request that waits for memory or for its quota. Only its bytes are kept. */
  record DeferredRequest(NetworkReceive receive, ApiKeys api, long heapBytes) {}

  private final String id;
  private final ConnectionNumber number;
  private final InetAddress clientAddress;
  private final Consumer<KafkaConnection> onRequestCompleted;
  private final ToLongFunction<KafkaConnection> partialRequestBytes;
  private final BiConsumer<KafkaConnection, String> closeWithWarning;
  private final Deque<RequestExchange> exchanges = new ArrayDeque<>();
  private long handshakePeriodStartNanos = System.nanoTime();
  private int handshakePeriod = 1;
  private String principal = "";

  /** The size of the response that is being sent, or 0 if there is none. */
  private long sendingBytes;

  /** A SASL re-authentication request that waits until all earlier responses are sent, or null. */
  private @Nullable NetworkReceive pendingReauthentication;

  /** The deferred request, or null. No later request is read while it waits. */
  private @Nullable DeferredRequest deferredRequest;

  /** Applies the user's quotas. It is null until the client has authenticated. */
  private @Nullable ConnectionThrottle throttle;

  /**
   * Creates the state of a newly accepted connection.
   *
   * @param onRequestCompleted is called whenever a request of this connection has completed
   * @param partialRequestBytes returns how many bytes of a partly received request count towards
   *     the client's memory usage
   * @param closeWithWarning closes the connection, and logs the given reason
   */
  KafkaConnection(
      String id,
      ConnectionNumber number,
      InetAddress clientAddress,
      Consumer<KafkaConnection> onRequestCompleted,
      ToLongFunction<KafkaConnection> partialRequestBytes,
      BiConsumer<KafkaConnection, String> closeWithWarning) {
    this.id = id;
    this.number = number;
    this.clientAddress = clientAddress;
    this.onRequestCompleted = onRequestCompleted;
    this.partialRequestBytes = partialRequestBytes;
    this.closeWithWarning = closeWithWarning;
  }

  String id() {
    return id;
  }

  ConnectionNumber number() {
    return number;
  }

  InetAddress clientAddress() {
    return clientAddress;
  }

  /**
   * Adds a request to the queue.
   *
   * @param releaseBuffer returns the request's receive buffer to the pool
   * @param onCompleted runs when the handler has completed the request
   */
  RequestExchange beginRequest(Runnable releaseBuffer, Runnable onCompleted) {
    RequestExchange exchange =
        new RequestExchange(
            () -> {
              onCompleted.run();
              onRequestCompleted.accept(this);
            },
            releaseBuffer);
    exchanges.add(exchange);
    return exchange;
  }

  /**
   * Returns whether the client's time for TLS and SASL is over. A client that has sent something
   * during a period gets another one, because either side may be short of CPU time.
   *
   * @param hasProgressed returns whether the client has sent something since it was last called
   */
  boolean isAuthenticationOverdue(long nowNanos, BooleanSupplier hasProgressed) {
    if (nowNanos - handshakePeriodStartNanos <= ConnectionLimits.HANDSHAKE_TIMEOUT_NANOS) {
      return false;
    }
    if (handshakePeriod == ConnectionLimits.MAX_HANDSHAKE_PERIODS
        || !hasProgressed.getAsBoolean()) {
      return true;
    }
    handshakePeriod++;
    handshakePeriodStartNanos = nowNanos;
    return false;
  }

  /** Returns how much time the client has been given to authenticate so far. */
  long authenticationTimeoutSeconds() {
    return TimeUnit.NANOSECONDS.toSeconds(
        handshakePeriod * ConnectionLimits.HANDSHAKE_TIMEOUT_NANOS);
  }

  /** Records the user as whom the client has authenticated, and looks up that user's quota. */
  void markAuthenticated(String user, ClientQuotas quotas) {
    principal = user;
    throttle = new ConnectionThrottle(quotas.quotaOf(user));
  }

  /** Returns the connection's throttle. The client must have authenticated. */
  ConnectionThrottle throttle() {
    if (throttle == null) {
      throw new IllegalStateException("a connection has no quota before it has authenticated");
    }
    return throttle;
  }

  /** Keeps a request until the memory and its quota allow it to start. */
  void defer(DeferredRequest request) {
    deferredRequest = request;
  }

  /** Returns the deferred request, or null if there is none. */
  @Nullable DeferredRequest peekDeferredRequest() {
    return deferredRequest;
  }

  /** Removes the deferred request, and returns its receive buffer. */
  NetworkReceive removeDeferredRequest() {
    if (deferredRequest == null) {
      throw new IllegalStateException("no request of the connection is deferred");
    }
    NetworkReceive receive = deferredRequest.receive();
    deferredRequest = null;
    return receive;
  }

  /**
   * Returns whether the next request must stay unread, because too many requests are in flight or
   * an earlier request must not be overtaken.
   */
  boolean mustPauseReading() {
    RequestExchange last = exchanges.peekLast();
    return exchanges.size() >= MAX_IN_FLIGHT
        || pendingReauthentication != null
        || deferredRequest != null
        || (last != null && last.blocksLaterRequests());
  }

  /** Returns whether the connection has no request in flight. */
  boolean isIdle() {
    return exchanges.isEmpty();
  }

  /** Returns the number of requests whose responses have not been handed out. */
  int requestsInFlight() {
    return exchanges.size();
  }

  /** Keeps a SASL re-authentication request until all earlier responses have been sent. */
  void deferReauthentication(NetworkReceive handshake) {
    pendingReauthentication = handshake;
  }

  /**
   * Removes and returns the waiting SASL re-authentication request. Returns null if there is none,
   * or if earlier responses have yet to be sent.
   */
  @Nullable NetworkReceive pollReauthentication() {
    if (!exchanges.isEmpty() || isSending()) {
      return null;
    }
    NetworkReceive handshake = pendingReauthentication;
    pendingReauthentication = null;
    return handshake;
  }

  /**
   * Removes and returns the oldest request, and releases its receive buffer. Returns null if there
   * is no request, or if the oldest has not completed.
   */
  @Nullable RequestExchange pollCompletedRequest() {
    if (exchanges.isEmpty() || !exchanges.peek().isCompleted()) {
      return null;
    }
    RequestExchange exchange = exchanges.poll();
    exchange.releaseReceiveBuffer();
    return exchange;
  }

  boolean isSending() {
    return sendingBytes > 0;
  }

  /** Records that a response of this size is being written to the socket. */
  void beginSend(long bytes) {
    sendingBytes = bytes;
  }

  /** Records that the current response has been written completely. */
  void completeSend() {
    sendingBytes = 0;
  }

  @Override
  public String principal() {
    return principal;
  }

  @Override
  public long bufferedBytes() {
    long bytes = sendingBytes + partialRequestBytes.applyAsLong(this);
    if (deferredRequest != null) {
      bytes += deferredRequest.receive().size();
    }
    for (RequestExchange exchange : exchanges) {
      bytes += exchange.responseBytes();
    }
    return bytes;
  }

  @Override
  public void evict() {
    closeWithWarning.accept(
        this, principal + " holds too much in incomplete requests and unread answers");
  }

  /**
   * Releases the receive buffers of a closed connection, including those of unfinished requests.
   */
  void releaseBuffers() {
    exchanges.forEach(RequestExchange::markConnectionClosed);
    exchanges.forEach(RequestExchange::releaseReceiveBuffer);
    exchanges.clear();
    sendingBytes = 0;
  }
}
