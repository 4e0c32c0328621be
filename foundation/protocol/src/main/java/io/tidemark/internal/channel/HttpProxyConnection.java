package io.tidemark.internal.channel;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.SelectorLoop;
import io.tidemark.internal.security.ConnectionLimits;
import io.tidemark.internal.security.RequestSlots;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Forwards one HTTP request from the management port to the node's HTTP server, and its response
 * back. The port is open to strangers, so the proxy bounds the work that they can cause in total.
 *
 * <p>Invariant: the server works on a request only while that request has a slot. The request keeps
 * the slot until the response begins, even if the client has gone, because closing a connection
 * does not stop the work. It needs no slot while the client is slow to send its headers or to read,
 * so idle clients cannot take the slots. Health checks have slots of their own.
 *
 * <p>Once the headers are complete, only the port's loop uses this object.
 */
final class HttpProxyConnection implements FramedConnection.UnframedHandler {
  private static final int SLOTS = 16;

  /** A request keeps its slot for at least this long, which limits the rate of requests. */
  private static final long MIN_SLOT_NANOS = MILLISECONDS.toNanos(50);

  /** The server keeps a whole response in memory until its client has read it. */
  private static final int MAX_SLOW_READERS = 16;

  private static final long MAX_LIFETIME_SECONDS = 60;

  /** The state that all connections of a port share. */
  static final class Port {
    private final ProxyConnection.Server server;
    private final Set<String> probePaths;
    private final RequestSlots<HttpProxyConnection> probeSlots = new RequestSlots<>(SLOTS);
    private final RequestSlots<HttpProxyConnection> otherSlots = new RequestSlots<>(SLOTS);
    private final ConnectionLimits<FramedConnection> slowReaders =
        new ConnectionLimits<>(new ConnectionLimits.Maximum(MAX_SLOW_READERS, MAX_SLOW_READERS));

    Port(InetSocketAddress server, SelectorLoop loop, Set<String> probePaths) {
      this.server = new ProxyConnection.Server(server, () -> null, loop);
      this.probePaths = probePaths;
    }
  }

  private final FramedConnection inbound;
  private final Port port;
  private final SelectorLoop loop;
  private final HttpRequestBuffer request;

  /** The exchange with the server, or null until the request has been given a slot. */
  private @Nullable Exchange exchange;

  HttpProxyConnection(FramedConnection inbound, Port port) {
    this.inbound = inbound;
    this.port = port;
    this.loop = port.server.loop();
    this.request = new HttpRequestBuffer(port.probePaths);
  }

  @Override
  public void handleBytes(ByteBuffer bytes) {
    if (request.add(bytes)) {
      inbound.open(loop, this, /* maxFrameBytes= */ 0);
      loop.schedule(0, this::requestSlot);
    } else if (exchange != null) {
      exchange.forwardRequest();
    }
  }

  /** A client may shut down its sending side and still wait for the response. */
  @Override
  public boolean staysOpenAfterEndOfInput() {
    return request.hasHeaders();
  }

  private RequestSlots<HttpProxyConnection> slots() {
    return request.isProbe() ? port.probeSlots : port.otherSlots;
  }

  private void requestSlot() {
    if (slots().acquireOrWait(inbound.peerHost(), this)) {
      startExchange();
    }
    inbound.closed().thenRun(() -> loop.schedule(0, this::handleClientClosed));
  }

  private void startExchange() {
    exchange = new Exchange();
    exchange.start();
  }

  private void handleClientClosed() {
    slots().cancel(inbound.peerHost(), this);
    port.slowReaders.remove(inbound);
    if (exchange != null) {
      exchange.closeIfAbandoned();
    }
  }

  /** Handles the connection to the server. */
  private final class Exchange implements FramedConnection.UnframedHandler {
    private final long startedAtNanos = System.nanoTime();
    private final ProxyConnection.ReadBackoff backoff = new ProxyConnection.ReadBackoff();
    private @Nullable FramedConnection outbound;
    private boolean isConnected;
    private boolean hasSlot = true;
    private boolean isSlowReader;

    void start() {
      FramedConnection connection = port.server.connect(inbound, it -> this);
      if (connection == null) {
        releaseSlot();
        return;
      }
      outbound = connection;
      Runnable cancelDeadline =
          loop.schedule(
              SECONDS.toNanos(MAX_LIFETIME_SECONDS),
              () -> connection.fail("the request took more than " + MAX_LIFETIME_SECONDS + " s"));
      connection.closed().thenRun(cancelDeadline);
      connection.closed().thenRun(() -> loop.schedule(0, this::releaseSlot));
      // A connection on the loopback address can be established before this class knows it.
      if (connection.wasConnected()) {
        handleProgress();
      }
    }

    @Override
    public void handleProgress() {
      if (outbound != null && !isConnected) {
        isConnected = true;
        outbound.open(loop, this, /* maxFrameBytes= */ 0);
        forwardRequest();
      }
    }

    void forwardRequest() {
      if (outbound != null && isConnected) {
        ProxyConnection.forward(request.takeUnsent(), outbound);
      }
    }

    @Override
    public long readDelayNanos(long now) {
      boolean isBlocked = inbound.bufferedBytes() > 0;
      if (isBlocked && !isSlowReader) {
        isSlowReader = true;
        port.slowReaders
            .add(inbound, inbound.peerAddress())
            .ifPresent(it -> it.fail("too many clients are slow to read their responses"));
      }
      return backoff.nextDelayNanos(isBlocked);
    }

    @Override
    public void handleBytes(ByteBuffer bytes) {
      if (bytes.hasRemaining()) {
        ProxyConnection.forward(bytes, inbound);
        releaseSlot();
        closeIfAbandoned();
      }
    }

    /** Closes the connection to the server if the client has gone and the server has responded. */
    void closeIfAbandoned() {
      if (outbound != null && !hasSlot && inbound.closed().toCompletableFuture().isDone()) {
        outbound.close("the client has closed its connection");
      }
    }

    private void releaseSlot() {
      if (hasSlot) {
        hasSlot = false;
        loop.schedule(
            startedAtNanos + MIN_SLOT_NANOS - System.nanoTime(),
            () -> slots().release().ifPresent(HttpProxyConnection::startExchange));
      }
    }
  }
}
