package io.tidemark.internal.kafka;

import io.tidemark.common.Acl;
import io.tidemark.internal.kafka.common.RequestExchange;
import io.tidemark.internal.kafka.common.SilentLogContext;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.security.ClientMemoryLimiter;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.security.ConnectionLimits;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.memory.SimpleMemoryPool;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelState;
import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.Time;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The event loop that reads requests from all Kafka clients of a node and writes the responses. It
 * runs Kafka's own NIO selector, including TLS and SASL, on a single thread, and passes each
 * request to {@link RequestRouter}.
 *
 * <p>For backpressure, the loop stops reading from a connection while too many of its requests are
 * in flight, its {@link ConnectionThrottle} says so, or its next request waits for memory or for a
 * quota.
 *
 * <p>Invariant: the requests of a connection may run concurrently, but their responses are sent in
 * request order.
 */
public final class KafkaConnectionLoop implements Runnable, AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(KafkaConnectionLoop.class);

  /** The size limit of a request, which leaves room for a Produce request with many batches. */
  static final int MAX_REQUEST_BYTES = 32 << 20;

  private static final long MAX_IDLE_MS = TimeUnit.MINUTES.toMillis(10);
  private static final long POLL_TIMEOUT_MS = 1_000;

  /**
   * The poll timeout while a connection waits for authentication, for its quota, or for a partition
   * leader to start.
   */
  private static final long SHORT_POLL_TIMEOUT_MS = 10;

  /** The maximum number of accepted sockets that wait to be registered with the selector. */
  static final int BACKLOG = 1_024;

  private final RequestRouter router;
  private final ConnectionLimits<KafkaConnection> limits;
  private final ClientQuotas quotas;
  private final RateLimitedLogger warnings = new RateLimitedLogger(LOG);
  private final SimpleMemoryPool receivePool;
  private final ClientMemoryLimiter clientMemory;
  private final KafkaRequestMemoryLimiter requestMemory;
  private final MemoryAccount receiveMemory;

  /** The connections whose next request is deferred, in the order in which they began to wait. */
  private final Set<KafkaConnection> deferring = new LinkedHashSet<>();

  private final Selector selector;
  private final Map<String, KafkaConnection> connections = new HashMap<>();
  private final Queue<SocketChannel> acceptedSockets = new LinkedBlockingQueue<>(BACKLOG);
  private final Queue<KafkaConnection> readyToRespond = new ConcurrentLinkedQueue<>();

  private final Set<KafkaConnection> authenticating = new HashSet<>();
  private final Set<KafkaConnection> throttled = new HashSet<>();

  private final RequestsAwaitingLeadership awaitingLeadership = new RequestsAwaitingLeadership();
  private final RequestArrivalGracePeriod gracePeriod = new RequestArrivalGracePeriod();
  private final TlsKeyRotation keyRotation;

  /** Work from other threads. It is bounded, because each task belongs to a request in flight. */
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  /** The thread that runs this loop, or null until the loop has started. */
  private volatile @Nullable Thread thread;

  private long nextConnectionId = 1;
  private volatile boolean closed;

  /**
   * Creates the loop and its selector. Nothing is served until a thread calls {@link #run}.
   *
   * @param channelBuilder adds TLS and SASL to new connections, as configured
   */
  KafkaConnectionLoop(
      RequestRouter router,
      ChannelBuilder channelBuilder,
      ConnectionLimits.Maximum maxConnections,
      ClientQuotas quotas,
      MemoryBudget budget,
      TlsKeyRotation keyRotation) {
    this.router = router;
    this.limits = new ConnectionLimits<>(maxConnections);
    this.quotas = quotas;
    this.keyRotation = keyRotation;
    Metrics metrics = new Metrics();
    this.clientMemory = router.clientMemory;
    this.requestMemory = new KafkaRequestMemoryLimiter(budget);
    this.receiveMemory = budget.open(MemoryCategory.REQUESTS, "kafka-port");
    // The pool is larger than the limit at which clients are disconnected for holding too much
    // memory. Otherwise, incomplete requests could fill the pool and stop all reading.
    long receivePoolBytes = Math.max(MAX_REQUEST_BYTES, receiveMemory.limit()) * 5 / 4;
    this.receivePool =
        new SimpleMemoryPool(
            receivePoolBytes, MAX_REQUEST_BYTES, /* strict= */ false, metrics.sensor("memory"));
    this.selector =
        new Selector(
            MAX_REQUEST_BYTES,
            MAX_IDLE_MS,
            metrics,
            Time.SYSTEM,
            "tidemark",
            Map.of(),
            /* metricsPerConnection= */ false,
            /* recordTimePerConnection= */ true,
            channelBuilder,
            receivePool,
            new SilentLogContext());
  }

  /**
   * Hands a new socket to the loop. Returns false if the loop is closed, or if too many sockets are
   * already waiting to be registered.
   */
  boolean offer(SocketChannel socket) {
    if (closed || !acceptedSockets.offer(socket)) {
      return false;
    }
    selector.wakeup();
    return true;
  }

  /** Signals that a response for the connection is ready. Any thread may call it. */
  void notifyRequestCompleted(KafkaConnection connection) {
    readyToRespond.add(connection);
    if (Thread.currentThread() != thread) {
      selector.wakeup();
    }
  }

  /** Runs the task on the loop's thread. Any thread may call this method. */
  void execute(Runnable task) {
    if (Thread.currentThread() == thread) {
      task.run();
    } else {
      tasks.add(task);
      selector.wakeup();
    }
  }

  @Override
  public void run() {
    thread = Thread.currentThread();
    while (!closed) {
      try {
        // Register only one socket per iteration, so that a flood of new connections cannot starve
        // the established ones.
        if (!acceptedSockets.isEmpty()) {
          register(acceptedSockets.remove());
          selector.wakeup();
        }
        // Tasks that are added meanwhile wait for the next iteration, so that a request with many
        // steps cannot starve other connections.
        for (int remaining = tasks.size(); remaining > 0; remaining--) {
          tasks.remove().run();
        }
        awaitingLeadership.runReadyRequests(System.nanoTime());
        for (KafkaConnection connection = readyToRespond.poll();
            connection != null;
            connection = readyToRespond.poll()) {
          sendNextResponse(connection);
          clientMemory.handleBuffersChanged(connection);
        }
        requestMemory.releaseExpiredReservations(System.nanoTime());
        List.copyOf(throttled).forEach(this::muteOrUnmute);
        List.copyOf(deferring).forEach(this::resumeDeferredRequest);
        receiveMemory.set(receivePool.size() - receivePool.availableMemory());
        if (receivePool.isOutOfMemory()) {
          // The selector allocates a request's buffer as soon as its length arrives, without
          // telling us. Recount every connection to find the clients that fill the pool.
          List.copyOf(connections.values()).forEach(clientMemory::handleBuffersChanged);
        }
        List.copyOf(authenticating).forEach(this::checkAuthentication);

        selector.poll(pollTimeoutMs());
        selector.disconnected().forEach(this::handleDisconnection);
        // Receives come first, so that no request is left in the selector when a response is sent.
        selector.completedReceives().forEach(this::handleCompletedReceive);
        selector.completedSends().forEach(sent -> handleCompletedSend(sent.destinationId()));
      } catch (IOException | RuntimeException | OutOfMemoryError | StackOverflowError e) {
        warnings.warn(
            () -> "The port for Kafka's clients keeps running after an unexpected error: " + e);
      }
    }
    selector.close();
  }

  private long pollTimeoutMs() {
    if (!tasks.isEmpty() || !readyToRespond.isEmpty()) {
      return 0;
    }
    boolean hasWaitingConnections =
        !authenticating.isEmpty() || !throttled.isEmpty() || !awaitingLeadership.isEmpty();
    return hasWaitingConnections ? SHORT_POLL_TIMEOUT_MS : POLL_TIMEOUT_MS;
  }

  /**
   * Registers an accepted socket with the selector, and closes a connection if there are now too
   * many.
   */
  private void register(SocketChannel socket) {
    keyRotation.reloadIfChanged();
    String connectionId = Long.toString(nextConnectionId++);
    try {
      socket.configureBlocking(false);
      socket.socket().setTcpNoDelay(true);
      socket.socket().setKeepAlive(true);
      selector.register(connectionId, socket);
    } catch (IOException | RuntimeException e) {
      LOG.debug("A Kafka client disconnected before it was served", e);
      return;
    }
    KafkaConnection connection =
        new KafkaConnection(
            connectionId,
            new ConnectionNumber(() -> nextConnectionId++),
            socket.socket().getInetAddress(),
            this::notifyRequestCompleted,
            this::partialRequestBytes,
            this::closeWithWarning);
    connections.put(connectionId, connection);
    authenticating.add(connection);
    limits
        .add(connection, connection.clientAddress())
        .ifPresent(
            evicted ->
                closeWithWarning(
                    evicted, "too many connections; see tidemark.kafka.max-connections"));
  }

  /** Checks whether a new connection has authenticated, and closes it if that takes too long. */
  private void checkAuthentication(KafkaConnection connection) {
    KafkaChannel channel = channelOf(connection);
    // The selector hides the bytes of a handshake, but spends time only on a channel that is
    // active.
    BooleanSupplier hasProgressed =
        () -> channel != null && channel.getAndResetNetworkThreadTimeNanos() > 0;
    if (channel != null && channel.ready()) {
      completeAuthentication(connection, channel);
    } else if (connection.isAuthenticationOverdue(System.nanoTime(), hasProgressed)) {
      closeWithWarning(
          connection,
          "it did not authenticate within %s s"
              .formatted(connection.authenticationTimeoutSeconds()));
    }
  }

  /**
   * Applies the user's quota to a connection that has just authenticated. Further calls have no
   * effect.
   */
  private void completeAuthentication(KafkaConnection connection, KafkaChannel channel) {
    if (authenticating.remove(connection)) {
      connection.markAuthenticated(Acl.USER + channel.principal().getName(), quotas);
      muteOrUnmute(connection);
    }
  }

  /**
   * Stops reading from a connection that cannot accept another request or whose user is over quota,
   * and otherwise resumes reading.
   */
  private void muteOrUnmute(KafkaConnection connection) {
    throttled.remove(connection);
    if (channelOf(connection) == null) {
      return;
    }
    long now = System.nanoTime();
    KafkaConnection.DeferredRequest deferred = connection.peekDeferredRequest();
    if (connection.throttle().readDelayNanos(now) > 0
        || (deferred != null && connection.throttle().startDelayNanos(deferred.api(), now) > 0)) {
      throttled.add(connection);
    }
    if (connection.mustPauseReading() || throttled.contains(connection)) {
      selector.mute(connection.id());
    } else {
      selector.unmute(connection.id());
    }
  }

  private void handleDisconnection(String connectionId, ChannelState state) {
    KafkaConnection connection = connections.get(connectionId);
    if (connection != null && state.exception() != null) {
      warnings.warn(
          () ->
              "A Kafka client at %s failed to authenticate: %s"
                  .formatted(connection.clientAddress(), state.exception()));
    }
    // A producer with acks=0 may disconnect right after sending. Its writes keep waiting for a
    // starting leader, and the connection counts against the limits until they have run.
    if (!awaitingLeadership.runAfterQueuedRequests(
        connectionId, () -> tasks.add(() -> removeConnection(connectionId)))) {
      removeConnection(connectionId);
    }
  }

  /**
   * Returns how many bytes of the connection's partly received request count towards its client's
   * memory usage.
   */
  long partialRequestBytes(KafkaConnection connection) {
    KafkaChannel channel = channelOf(connection);
    NetworkReceive receive = channel == null ? null : channel.currentReceive();
    long bytes = receive != null && receive.memoryAllocated() ? receive.payload().capacity() : 0;
    return gracePeriod.chargeableBytes(
        connection.id(), bytes, receivePool.isOutOfMemory(), System.nanoTime());
  }

  void closeWithWarning(KafkaConnection connection, String reason) {
    warnings.warn(
        () ->
            "Closing the connection of a Kafka client at %s: %s"
                .formatted(connection.clientAddress(), reason));
    close(connection);
  }

  private void handleCompletedReceive(NetworkReceive receive) {
    gracePeriod.handleRequestReceived(receive.source());
    KafkaConnection connection = connections.get(receive.source());
    KafkaChannel channel = connection == null ? null : channelOf(connection);
    if (connection == null || channel == null) {
      releaseBuffer(receive);
      return;
    }
    completeAuthentication(connection, channel);
    // A connection is protected from eviction only after its first request. Otherwise, silent
    // connections could occupy all slots of a port that requires no authentication.
    limits.markAuthenticated(connection);

    if (isSaslHandshake(receive.payload())) {
      connection.deferReauthentication(receive);
      sendNextResponse(connection);
      muteOrUnmute(connection);
    } else {
      startOrDeferRequest(connection, channel, receive);
    }
  }

  private static boolean isSaslHandshake(ByteBuffer request) {
    return request.limit() >= Short.BYTES
        && request.limit() <= ConnectionLimits.MAX_HANDSHAKE_BYTES
        && request.getShort(0) == ApiKeys.SASL_HANDSHAKE.id;
  }

  /**
   * Starts SASL re-authentication (KIP-368). Kafka's channel writes those responses itself, so no
   * other response may be pending.
   */
  private void beginReauthentication(
      KafkaConnection connection, KafkaChannel channel, NetworkReceive handshake) {
    try {
      if (channel.maybeBeginServerReauthentication(handshake, System::nanoTime)) {
        releaseBuffer(handshake);
      } else {
        startOrDeferRequest(connection, channel, handshake);
      }
    } catch (IOException | RuntimeException e) {
      releaseBuffer(handshake);
      closeWithWarning(connection, "it cannot log in again: " + e);
    }
  }

  /**
   * Parses a request and starts it, or defers it if the memory or its quota does not allow that. An
   * invalid request closes the connection.
   */
  private void startOrDeferRequest(
      KafkaConnection connection, KafkaChannel channel, NetworkReceive receive) {
    BoundedRequestParser.ParsedRequest parsed;
    try {
      parsed = parse(connection, channel, receive);
    } catch (RuntimeException e) {
      releaseBuffer(receive);
      closeWithWarning(connection, e.toString());
      return;
    }
    ApiKeys api = parsed.request().apiKey();
    if (canStart(connection, api, parsed.heapBytes())) {
      startRequest(connection, channel, receive, parsed);
    } else {
      // Keep only the bytes and parse them again later, because the parsed request is what does not
      // fit.
      connection.defer(new KafkaConnection.DeferredRequest(receive, api, parsed.heapBytes()));
      deferring.add(connection);
      muteOrUnmute(connection);
      clientMemory.handleBuffersChanged(connection);
    }
  }

  private boolean canStart(KafkaConnection connection, ApiKeys api, long heapBytes) {
    return connection.throttle().startDelayNanos(api, System.nanoTime()) == 0
        && requestMemory.canStart(heapBytes, connection.isIdle());
  }

  private BoundedRequestParser.ParsedRequest parse(
      KafkaConnection connection, KafkaChannel channel, NetworkReceive receive) {
    var parsed = router.parse(receive.payload().duplicate(), channel, connection.clientAddress());
    if (parsed.heapBytes() > requestMemory.maxRequestBytes()) {
      throw new IllegalArgumentException(
          "the request needs more than half of tidemark.memory; divide it");
    }
    return parsed;
  }

  /** Starts the connection's deferred request if the memory and its quota allow that now. */
  private void resumeDeferredRequest(KafkaConnection connection) {
    KafkaConnection.DeferredRequest request = connection.peekDeferredRequest();
    KafkaChannel channel = channelOf(connection);
    if (request != null
        && channel != null
        && canStart(connection, request.api(), request.heapBytes())) {
      NetworkReceive receive = connection.removeDeferredRequest();
      deferring.remove(connection);
      startOrDeferRequest(connection, channel, receive);
    }
  }

  /**
   * Reserves memory for a request, and passes it to its handler once the partitions' leaders are
   * ready. If the client's SASL session has expired, closes the connection instead.
   */
  private void startRequest(
      KafkaConnection connection,
      KafkaChannel channel,
      NetworkReceive receive,
      BoundedRequestParser.ParsedRequest parsed) {
    if (channel.serverAuthenticationSessionExpired(System.nanoTime())) {
      releaseBuffer(receive);
      closeWithWarning(connection, "its token has expired, and it did not log in again");
      return;
    }
    Runnable releaseMemory = requestMemory.reserve(parsed.heapBytes(), System.nanoTime());
    RequestExchange exchange = connection.beginRequest(() -> releaseBuffer(receive), releaseMemory);
    try {
      connection.throttle().handleRequest(parsed.request(), receive.size(), System.nanoTime());
      awaitingLeadership.runOrEnqueue(connection.id(), router.route(parsed, connection, exchange));
      muteOrUnmute(connection);
    } catch (RuntimeException e) {
      releaseMemory.run();
      closeWithWarning(connection, e.toString());
    }
  }

  private static void releaseBuffer(NetworkReceive receive) {
    try {
      receive.close();
    } catch (IOException e) {
      throw new IllegalStateException("memory was not given back", e);
    }
  }

  /**
   * Returns the connection's channel, or null if it is gone. A channel that the client has closed
   * is returned while it is still closing, because requests with acks=0 that arrived earlier must
   * still be processed.
   */
  private @Nullable KafkaChannel channelOf(KafkaConnection connection) {
    KafkaChannel openChannel = selector.channel(connection.id());
    return openChannel == null ? selector.closingChannel(connection.id()) : openChannel;
  }

  /** Sends the response to the connection's oldest request, if that response is ready. */
  private void sendNextResponse(KafkaConnection connection) {
    boolean isOpen = selector.channel(connection.id()) != null;
    KafkaChannel channel = channelOf(connection);
    if (channel == null || (isOpen && connection.isSending())) {
      return;
    }
    RequestExchange exchange = connection.pollCompletedRequest();
    while (exchange != null && (exchange.isCompletedWithoutResponse() || !isOpen)) {
      exchange = connection.pollCompletedRequest();
    }
    if (exchange != null && exchange.closesConnection()) {
      close(connection);
      return;
    }
    if (exchange != null) {
      connection
          .number()
          .handleResponse(connection.requestsInFlight(), () -> hasUnreadInput(connection, channel));
      connection.beginSend(exchange.response().size());

      selector.send(new NetworkSend(connection.id(), exchange.response()));
    }
    NetworkReceive handshake = isOpen ? connection.pollReauthentication() : null;
    if (handshake != null) {
      beginReauthentication(connection, channel, handshake);
    }
    muteOrUnmute(connection);
  }

  /** Returns whether any part of a request has reached this machine, but has not been started. */
  private static boolean hasUnreadInput(KafkaConnection connection, KafkaChannel channel) {
    NetworkReceive partial = channel.currentReceive();
    try {
      return connection.peekDeferredRequest() != null
          || (partial != null && partial.bytesRead() > 0)
          || channel.hasBytesBuffered()
          || ((SocketChannel) channel.selectionKey().channel())
                  .socket()
                  .getInputStream()
                  .available()
              > 0;
    } catch (IOException closed) {
      return true;
    }
  }

  private void handleCompletedSend(String connectionId) {
    KafkaConnection connection = connections.get(connectionId);
    if (connection != null) {
      connection.completeSend();
      sendNextResponse(connection);
      clientMemory.handleBuffersChanged(connection);
    }
  }

  private void close(KafkaConnection connection) {
    selector.close(connection.id());
    removeConnection(connection.id());
  }

  /** Removes all state of a closed connection, and releases its buffers. */
  private void removeConnection(String connectionId) {
    KafkaConnection connection = connections.remove(connectionId);
    if (connection != null) {
      limits.remove(connection);
      authenticating.remove(connection);
      throttled.remove(connection);
      awaitingLeadership.handleConnectionClosed(connectionId);
      gracePeriod.handleConnectionClosed(connectionId, System.nanoTime());
      connection.releaseBuffers();
      if (deferring.remove(connection)) {
        releaseBuffer(connection.removeDeferredRequest());
      }
      Optional.ofNullable(connection.pollReauthentication())
          .ifPresent(KafkaConnectionLoop::releaseBuffer);
      clientMemory.handleBuffersChanged(connection);
    }
  }

  @Override
  public void close() {
    closed = true;
    selector.wakeup();
  }
}
